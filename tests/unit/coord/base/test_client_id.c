/* Client ids belong to the key that they were made with, and hardly ever to another. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "coord/base/client_id.h"

static void an_id_belongs_to_its_key_alone(void **state)
{
    const uint8_t own[SHERD_CLIENT_KEY_BYTES] = {1};
    const uint8_t other[SHERD_CLIENT_KEY_BYTES] = {1, [SHERD_CLIENT_KEY_BYTES - 1] = 1};

    (void)state;
    for (uint64_t i = 0; i < 1000; i++) {
        uint64_t random = i * UINT64_C(0x9e3779b97f4a7c15), id = sherd_client_id_make(own, random);

        assert_int_equal(id >> 24, random >> 24);
        assert_true(sherd_client_id_belongs_to(id, own));
        assert_false(sherd_client_id_belongs_to(id, other));
        assert_false(sherd_client_id_belongs_to(id ^ UINT64_C(1) << i % 64, own));
    }
}

static void without_a_key_all_bits_are_random(void **state)
{
    (void)state;
    assert_int_equal(sherd_client_id_make(NULL, UINT64_MAX), UINT64_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_id_belongs_to_its_key_alone),
        cmocka_unit_test(without_a_key_all_bits_are_random),
    };

    return cmocka_run_group_tests_name("client_id", tests, NULL, NULL);
}
