/* fuzz_credential - the text of a credential file: it is refused with one clean line, or gives a
 * user and keys that belong together. */
#include <ctype.h>
#include <errno.h>
#include <sodium.h>
#include <stdlib.h>

#include "client/access/credential.h"
#include "tests/fuzz/fuzz.h"

static void check_pair(const uint8_t *public_key, const uint8_t *secret_key)
{
    uint8_t derived[SHERD_CURVE_KEY_SIZE];

    SHERD_ASSERT(crypto_scalarmult_base(derived, secret_key) == 0);
    SHERD_ASSERT(memcmp(derived, public_key, sizeof(derived)) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = calloc(1, size + 1), error[256] = "";
    struct sherd_credential c;
    int rc;

    SHERD_ASSERT(text != NULL);
    if (size != 0) memcpy(text, data, size);
    rc = sherd_credential_parse(text, size, "file", &c, error, sizeof(error));
    free(text);
    if (rc < 0) {
        SHERD_ASSERT(rc == -EINVAL && error[0] != '\0' && !c.seeds && !c.users);
        for (const char *at = error; *at != '\0'; at++)
            SHERD_ASSERT(isprint((unsigned char)*at));
        return 0;
    }
    SHERD_ASSERT(c.user[0] != '\0' && strnlen(c.user, sizeof(c.user)) < sizeof(c.user));
    SHERD_ASSERT(c.users_size <= size);
    check_pair(c.keys.public_key, c.keys.secret_key);
    if (c.is_node) check_pair(c.keys.cluster_key, c.cluster_secret);
    sherd_credential_fini(&c);
    return 0;
}
