/* The keys of chunks: what they say, and what is none. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "coord/operation/large/chunk.h"

static void a_key_says_what_it_is_of(void **state)
{
    char owner[1024];
    struct sherd_chunk chunk = {.stamp = UINT64_C(0x123456789abcdef0), .client = 7, .index = 255};
    struct sherd_chunk got;
    uint8_t key[SHERD_KEY_BYTES_MAX];

    (void)state;
    memset(owner, 'o', sizeof(owner));
    for (size_t size = 1; size <= sizeof(owner); size += 341) {
        chunk.owner = (struct sherd_bytes){owner, size};
        size_t key_size = sherd_chunk_key(&chunk, key);
        assert_true(key_size <= sizeof(key));
        assert_int_equal(key[0], 0);
        assert_true(sherd_chunk_parse((struct sherd_bytes){key, key_size}, &got));
        assert_int_equal(got.stamp, chunk.stamp);
        assert_int_equal(got.client, chunk.client);
        assert_int_equal(got.index, chunk.index);
        assert_int_equal(got.owner.size, size);
        assert_memory_equal(got.owner.data, owner, size);
    }
    assert_int_equal(sherd_chunk_count(chunk.stamp, (8 << 20) + 1), 3);
    assert_int_equal(sherd_chunk_count(chunk.stamp | SHERD_STAMP_CHECKED, (8 << 20) + 1), 5);
}

static void other_keys_are_none(void **state)
{
    uint8_t key[SHERD_KEY_BYTES_MAX] = {0, 1};
    struct sherd_chunk got;

    (void)state;
    assert_true(sherd_chunk_parse((struct sherd_bytes){key, 23}, &got));
    assert_false(sherd_chunk_parse((struct sherd_bytes){key, 22}, &got)); /* of nobody */
    assert_false(sherd_chunk_parse((struct sherd_bytes){key, 0}, &got));
    key[1] = 2;
    assert_false(sherd_chunk_parse((struct sherd_bytes){key, 23}, &got));
    key[0] = 'k', key[1] = 1;
    assert_false(sherd_chunk_parse((struct sherd_bytes){key, 23}, &got));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_key_says_what_it_is_of),
        cmocka_unit_test(other_keys_are_none),
    };

    return cmocka_run_group_tests_name("chunk", tests, NULL, NULL);
}
