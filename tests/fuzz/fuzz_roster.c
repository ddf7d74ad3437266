/* fuzz_roster - an encoded roster from anywhere is refused, or yields valid records in order that
 * encode to an equal roster. The input has no checksum: one is appended, so that it gets far. */
#include <sherd/ecc.h>

#include "client/access/roster.h"
#include "tests/fuzz/fuzz.h"

static void check(struct sherd_roster *roster)
{
    struct sherd_roster copy = {0};
    void *encoded = NULL;
    size_t size = 0;

    SHERD_ASSERT(sherd_roster_encode(roster->users, roster->count, &encoded, &size) == 0);
    SHERD_ASSERT(sherd_roster_merge(roster, (struct sherd_bytes){encoded, size}) == 0);
    SHERD_ASSERT(sherd_roster_merge(&copy, (struct sherd_bytes){encoded, size}) == 1);
    SHERD_ASSERT(copy.count == roster->count);
    for (size_t i = 0; i < copy.count; i++) {
        const struct sherd_user *user = &roster->users[i];

        SHERD_ASSERT(sherd_user_fault(user) == NULL);
        SHERD_ASSERT(sherd_roster_find(roster, user->name) == user);
        SHERD_ASSERT(sherd_roster_compare(user, &copy.users[i]) == 0);
    }
    sherd_roster_fini(&copy);
    free(encoded);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct sherd_user known = {.name = "bob", .role = SHERD_ROLE_READER};
    struct sherd_roster roster = {0};
    uint8_t *whole = malloc(size + sizeof(uint32_t));

    SHERD_ASSERT(whole != NULL && sherd_roster_put(&roster, &known) == 1);

    uint8_t *end = sherd_bytes_put(whole, (struct sherd_bytes){data, size});
    sherd_bytes_put_u32(end, sherd_crc32c(whole, size));
    if (sherd_roster_merge(&roster, (struct sherd_bytes){whole, size + sizeof(uint32_t)}) <= 0)
        SHERD_ASSERT(roster.count == 1 && sherd_roster_compare(roster.users, &known) == 0);
    check(&roster);
    sherd_roster_fini(&roster);
    free(whole);
    return 0;
}
