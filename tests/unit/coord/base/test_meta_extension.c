/* The fields of a meta's extension: their bytes, what is skipped, and what is refused. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "coord/base/meta_extension.h"

#define BYTES(...) \
    (struct sherd_bytes) { (uint8_t[]){__VA_ARGS__}, sizeof((uint8_t[]){__VA_ARGS__}) }

enum reading { KNOWN, SKIPPED, BROKEN };

static enum reading read_extension(struct sherd_bytes bytes, struct sherd_meta *out)
{
    struct sherd_bytes_reader in = sherd_bytes_read(bytes);

    *out = (struct sherd_meta){};

    bool is_known = sherd_meta_take_extension(&in, true, out);

    if (in.broken) return BROKEN;
    assert_int_equal(sherd_bytes_left(&in), 0);
    return is_known ? KNOWN : SKIPPED;
}

static void fields_have_these_bytes(void **)
{
    const struct sherd_bytes want = BYTES(7, 0x80, 12, 1, 1, 1, 2, 1, 2, 3, 4, 0x30, 0, 0, 0x80);
    const struct sherd_meta meta = {
        .attributes_size = 7, .flags = SHERD_META_LENIENT, .k = 2, .left_out = 0x80000030};
    uint8_t bytes[SHERD_META_EXTENSION_BYTES_MAX];
    struct sherd_meta got;

    assert_int_equal(sherd_meta_put_extension(bytes, &meta) - bytes, want.size);
    assert_memory_equal(bytes, want.data, want.size);
    assert_int_equal(sherd_meta_extension_size(&meta), want.size);
    assert_int_equal(sherd_meta_extension_size_at(bytes, meta.flags), want.size);
    assert_int_equal(read_extension(want, &got), KNOWN);
    assert_true(got.attributes_size == 7 && got.flags == meta.flags);
    assert_true(got.k == meta.k && got.left_out == meta.left_out);
}

static void a_plain_value_pays_nothing_for_them(void **)
{
    assert_int_equal(sherd_meta_extension_size(&(struct sherd_meta){.flags = SHERD_META_WHOLE}), 0);
    assert_int_equal(sherd_meta_extension_size(&(struct sherd_meta){.attributes_size = 1}), 2);
}

static void sizes_up_to_a_tebibyte_are_kept(void **)
{
    const uint64_t sizes[] = {1, SHERD_GIB, SHERD_GIB + 1, UINT64_C(1) << 32,
                              SHERD_LARGE_BYTES_MAX};

    for (size_t i = 0; i < sizeof(sizes) / sizeof(*sizes); i++) {
        struct sherd_meta meta = {.attributes_size = 1}, got;
        uint8_t bytes[SHERD_META_EXTENSION_BYTES_MAX];

        sherd_meta_set_value_size(&meta, sizes[i]);
        assert_int_equal(sherd_meta_has_fields(&meta), sizes[i] > SHERD_GIB);

        size_t size = (size_t)(sherd_meta_put_extension(bytes, &meta) - bytes);

        assert_int_equal(size, sherd_meta_extension_size(&meta));
        assert_int_equal(read_extension((struct sherd_bytes){bytes, size}, &got), KNOWN);
        got.size = meta.size;
        assert_int_equal(sherd_meta_value_size(&got), sizes[i]);
    }
}

static void an_unknown_tag_is_skipped(void **)
{
    struct sherd_meta got;

    assert_int_equal(read_extension(BYTES(0, 0x80, 9, 2, 1, 3, 50, 0, 99, 2, 'x', 'y'), &got),
                     SKIPPED);
    assert_true(got.k == 3 && got.left_out == 0 && got.flags == 0);
}

static void malformed_fields_are_refused(void **)
{
    const struct sherd_bytes malformed[] = {
        BYTES(0, 0x80, 0),                        /* none */
        BYTES(0, 0x80, 4, 2, 1, 3),               /* beyond the input */
        BYTES(0, 0x80, 3, 9, 2, 3),               /* beyond the fields */
        BYTES(0, 0x80, 3, 2, 1, 0),               /* a zero, which is left out */
        BYTES(0, 0x80, 3, 2, 1, SHERD_SLOTS_MAX), /* no k is so large */
        BYTES(0, 0x80, 4, 2, 2, 3, 0),            /* of another size */
        BYTES(0, 0x80, 3, 0, 1, 3),               /* tag 0 */
        BYTES(0, 0x80, 6, 2, 1, 3, 2, 1, 3),      /* twice */
        BYTES(0, 0x80, 6, 2, 1, 3, 1, 1, 1),      /* out of order */
    };
    struct sherd_meta got;

    for (size_t i = 0; i < sizeof(malformed) / sizeof(*malformed); i++)
        if (read_extension(malformed[i], &got) != BROKEN) fail_msg("row %zu is accepted", i);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(fields_have_these_bytes),
        cmocka_unit_test(a_plain_value_pays_nothing_for_them),
        cmocka_unit_test(sizes_up_to_a_tebibyte_are_kept),
        cmocka_unit_test(an_unknown_tag_is_skipped),
        cmocka_unit_test(malformed_fields_are_refused),
    };

    return cmocka_run_group_tests_name("meta_extension", tests, nullptr, nullptr);
}
