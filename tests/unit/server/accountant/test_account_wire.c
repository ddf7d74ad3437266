/* The body of an ACCOUNT request. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "coord/wire/account.h"

static const struct sherd_account_request sample = {
    .action = SHERD_ACCOUNT_CREATE,
    .lists = SHERD_ACCOUNT_USERS | SHERD_ACCOUNT_NODES,
    .id = 9,
    .price_read = SHERD_ACCOUNT_NO_PRICE,
    .nodes = {[3] = true,  [SHERD_NODES_MAX - 1] = true},
    .tenant = {"acme",      4                           },
    .users = {"alice,bob", 9                           },
};

static int send_and_decode(const struct sherd_account_request *request, size_t size,
                           struct sherd_account_request *out)
{
    static uint8_t body[256];

    sherd_account_request_encode(request, body);
    return sherd_account_request_decode((struct sherd_bytes){body, size}, out);
}

static void only_the_whole_body_is_a_request(void **state)
{
    size_t whole = sherd_account_request_bytes(&sample);
    struct sherd_account_request got;

    (void)state;
    for (size_t size = 0; size <= whole + 1; size++)
        assert_int_equal(send_and_decode(&sample, size, &got), size == whole ? 0 : -EBADMSG);
    assert_int_equal(send_and_decode(&sample, whole, &got), 0);
    assert_int_equal(got.lists, sample.lists);
    assert_int_equal(got.price_read, SHERD_ACCOUNT_NO_PRICE);
    assert_memory_equal(got.nodes, sample.nodes, sizeof(got.nodes));
    assert_int_equal(got.users.size, sample.users.size);
    assert_memory_equal(got.users.data, sample.users.data, sample.users.size);
}

static void unknown_actions_and_lists_and_commands_without_an_id_are_refused(void **state)
{
    const struct sherd_account_request bad[] = {
        {.action = SHERD_ACCOUNT_ACTIONS, .id = 1},
        {.action = SHERD_ACCOUNT_SET, .id = 1, .lists = 8},
        {.action = SHERD_ACCOUNT_CREDIT},
    };
    struct sherd_account_request got;

    (void)state;
    for (size_t i = 0; i < sizeof(bad) / sizeof(*bad); i++)
        assert_int_equal(send_and_decode(&bad[i], sherd_account_request_bytes(&bad[i]), &got),
                         -EBADMSG);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_whole_body_is_a_request),
        cmocka_unit_test(unknown_actions_and_lists_and_commands_without_an_id_are_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
