/* The record of a transaction: its key, and the keys that it names. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "coord/base/limits.h"
#include "coord/map/decision.h"

static const struct sherd_ballot id = {.clock = 0x1234567890, .client = 77, .epoch = 5};

static void a_key_says_whose_record_it_is(void **state)
{
    uint8_t bytes[SHERD_DECISION_KEY_BYTES];
    struct sherd_bytes key = sherd_decision_key(id, bytes);
    struct sherd_ballot found;

    (void)state;
    assert_true(sherd_decision_parse(key, &found));
    assert_int_equal(found.clock, id.clock);
    assert_int_equal(found.client, id.client);
    assert_int_equal(found.epoch, 0); /* keys have epochs of their own */
}

static void other_keys_are_none(void **state)
{
    uint8_t bytes[SHERD_DECISION_KEY_BYTES + 1];
    struct sherd_bytes key = sherd_decision_key(id, bytes);
    struct sherd_ballot found;

    (void)state;
    key.size--;
    assert_false(sherd_decision_parse(key, &found));
    key.size += 2;
    assert_false(sherd_decision_parse(key, &found));
    key.size--;
    bytes[1]--;
    assert_false(sherd_decision_parse(key, &found));
    bytes[0] = 'k';
    assert_false(sherd_decision_parse(key, &found));
}

static void it_names_keys(void **state)
{
    static const struct sherd_bytes keys[] = {
        {"one",            3 },
        {"\0\2\1\0second", 10}
    };
    struct sherd_bytes_reader in;
    uint8_t room[64], *at = room;
    struct sherd_bytes key;

    (void)state;
    for (size_t i = 0; i < 2; i++)
        at = sherd_decision_put(at, keys[i]);
    in = sherd_bytes_read((struct sherd_bytes){room, (size_t)(at - room)});
    for (size_t i = 0; i < 2; i++) {
        assert_true(sherd_decision_next(&in, &key));
        assert_int_equal(key.size, keys[i].size);
        assert_memory_equal(key.data, keys[i].data, key.size);
    }
    assert_false(sherd_decision_next(&in, &key));
    assert_false(in.broken);
}

static void broken_values_are_noticed(void **state)
{
    static const uint8_t none[] = {0, 0}, beyond[] = {5, 0, 'k'}, half[] = {1};
    static const uint8_t too_long[SHERD_KEY_BYTES_MAX + 3] = {(SHERD_KEY_BYTES_MAX + 1) & 0xff,
                                                              (SHERD_KEY_BYTES_MAX + 1) >> 8};
    const struct sherd_bytes values[] = {
        {none,     sizeof(none)    },
        {beyond,   sizeof(beyond)  },
        {half,     sizeof(half)    },
        {too_long, sizeof(too_long)}
    };

    (void)state;
    for (size_t i = 0; i < sizeof(values) / sizeof(values[0]); i++) {
        struct sherd_bytes_reader in = sherd_bytes_read(values[i]);
        struct sherd_bytes key;
        assert_false(sherd_decision_next(&in, &key));
        assert_true(in.broken);
        assert_false(sherd_decision_next(&in, &key));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_key_says_whose_record_it_is),
        cmocka_unit_test(other_keys_are_none),
        cmocka_unit_test(it_names_keys),
        cmocka_unit_test(broken_values_are_noticed),
    };

    return cmocka_run_group_tests_name("decision", tests, NULL, NULL);
}
