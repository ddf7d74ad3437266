/* The set of keys in memory, against a plain array. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "server/node/index/key_tree.h"

enum { KEYS = 600, ROUNDS = 12 };

static struct sherd_key_position keys[KEYS]; /* ascending; some are equal */
static bool is_in[KEYS];
static unsigned seed = 1;

static unsigned draw(unsigned below) { return (unsigned)rand_r(&seed) % below; }

static struct sherd_bytes key_of(size_t i) { return sherd_key_position_view(&keys[i]); }

static int compare(const void *a, const void *b)
{
    return sherd_store_compare_keys(sherd_key_position_view(a), sherd_key_position_view(b));
}

/* Keys share long beginnings, and end or differ at a few places. */
static int make_keys(void **state)
{
    static const size_t places[] = {0, 1, 2, 3, 488, 489, 490, 491, 978, 979, 980, 981, 1063};
    static const uint8_t bytes[] = {0, 1, 255};
    const unsigned count = sizeof(places) / sizeof(*places);

    (void)state;
    for (size_t i = 0; i < KEYS; i++) {
        keys[i].size = places[draw(count)] + 1;
        for (unsigned changes = draw(5); changes > 0; changes--)
            keys[i].bytes[places[draw(count)]] = bytes[draw(3)];
    }
    qsort(keys, KEYS, sizeof(*keys), compare);
    return 0;
}

static void mark(size_t key, bool value)
{
    for (size_t i = 0; i < KEYS; i++)
        if (compare(&keys[i], &keys[key]) == 0) is_in[i] = value;
}

static void check_seek(struct sherd_key_tree *tree, const struct sherd_key_position *from,
                       size_t near)
{
    struct sherd_bytes found;
    size_t i = near;

    while (i > 0 && compare(&keys[i - 1], from) >= 0)
        i--;
    while (i < KEYS && (!is_in[i] || compare(&keys[i], from) < 0))
        i++;
    assert_int_equal(sherd_key_tree_seek(tree, sherd_key_position_view(from), &found), i < KEYS);
    if (i == KEYS) return;
    assert_int_equal(sherd_store_compare_keys(found, key_of(i)), 0);
}

static void change_some(struct sherd_key_tree *tree, bool adds, bool takes_all)
{
    for (size_t i = 0; i < KEYS; i++) {
        if (!takes_all && draw(2)) continue;
        mark(i, adds);
        if (adds)
            assert_int_equal(sherd_key_tree_add(tree, key_of(i)), 0);
        else
            sherd_key_tree_remove(tree, key_of(i));
    }
}

static void a_tree_finds_what_an_array_finds(void **state)
{
    struct sherd_key_tree tree = {0};

    (void)state;
    for (unsigned round = 1; round <= ROUNDS; round++) {
        change_some(&tree, round % 3 == 1, round == ROUNDS);
        check_seek(&tree, &(struct sherd_key_position){0}, 0);
        for (size_t i = 0; i < KEYS; i++) {
            struct sherd_key_position from = keys[i];

            check_seek(&tree, &from, i);
            sherd_key_position_pass(&from);
            check_seek(&tree, &from, i);
        }
    }
    assert_int_equal(tree.bytes, 0);
}

static void a_tree_shrinks_with_its_keys(void **state)
{
    enum { COUNT = 20000 };
    struct sherd_key_tree tree = {0};

    (void)state;
    for (uint64_t i = 0; i < COUNT; i++)
        assert_int_equal(sherd_key_tree_add(&tree, (struct sherd_bytes){&i, sizeof(i)}), 0);
    assert_in_range(tree.bytes, 8 * COUNT, 14 * COUNT);
    for (uint64_t i = 0; i < COUNT; i++)
        if (i % 21 != 0) sherd_key_tree_remove(&tree, (struct sherd_bytes){&i, sizeof(i)});
    assert_int_equal(tree.count, COUNT / 21 + 1);
    assert_in_range(tree.bytes, 1, 50 * tree.count);
    sherd_key_tree_clear(&tree);
}

enum { NUMBERED = 6000, STRIDE = 2731 /* has no factor in common with it */ };

/* They ascend with their numbers, in groups whose prefixes differ in length. */
static struct sherd_bytes numbered_key(unsigned number, unsigned group_size, char *text)
{
    unsigned group = number / group_size;
    int size = sprintf(text, "%04u/%0*u", group, group % 4 == 3 ? 900 : 19, number);

    return (struct sherd_bytes){text, (size_t)size};
}

static void check_numbered(struct sherd_key_tree *tree, unsigned group_size, unsigned every)
{
    struct sherd_key_position at = {0};
    struct sherd_bytes found;
    char text[SHERD_KEY_BYTES_MAX];

    for (unsigned i = 0; i < NUMBERED; i += every) {
        assert_true(sherd_key_tree_seek(tree, sherd_key_position_view(&at), &found));
        assert_int_equal(sherd_store_compare_keys(found, numbered_key(i, group_size, text)), 0);
        sherd_key_position_set(&at, found);
        sherd_key_position_pass(&at);
    }
    assert_false(sherd_key_tree_seek(tree, sherd_key_position_view(&at), &found));
}

/* Returns the bytes for each key of the full tree. */
static uint64_t fill_and_thin_out(unsigned group_size, unsigned stride)
{
    struct sherd_key_tree tree = {0};
    char text[SHERD_KEY_BYTES_MAX];

    for (unsigned i = 0; i < NUMBERED; i++)
        assert_int_equal(
            sherd_key_tree_add(&tree, numbered_key(i * stride % NUMBERED, group_size, text)), 0);
    check_numbered(&tree, group_size, 1);

    uint64_t bytes = tree.bytes / NUMBERED;

    for (unsigned i = 0; i < NUMBERED; i++) {
        unsigned number = i * stride % NUMBERED;

        if (number % 7 != 0) sherd_key_tree_remove(&tree, numbered_key(number, group_size, text));
    }
    check_numbered(&tree, group_size, 7);
    sherd_key_tree_clear(&tree);
    return bytes;
}

static void a_common_prefix_is_kept_once_in_any_order(void **state)
{
    static const unsigned strides[] = {1, NUMBERED - 1, STRIDE};

    (void)state;
    for (size_t i = 0; i < sizeof(strides) / sizeof(*strides); i++) {
        assert_in_range(fill_and_thin_out(NUMBERED, strides[i]), 3, 9); /* of 24 */
        assert_in_range(fill_and_thin_out(500, strides[i]), 3, 60);     /* of 244 on average */
        assert_in_range(fill_and_thin_out(3, strides[i]), 3, 2 * 246);
    }
}

static void expect_next(struct sherd_key_tree *tree, const char *last, const char *next)
{
    struct sherd_bytes found;

    assert_true(sherd_key_tree_seek(tree, (struct sherd_bytes){last, 2}, &found)); /* with its 0 */
    assert_int_equal(sherd_store_compare_keys(found, (struct sherd_bytes){next, 1}), 0);
}

static void a_walk_sees_the_changes_between_its_steps(void **state)
{
    struct sherd_key_tree tree = {0};
    struct sherd_bytes found;

    (void)state;
    for (const char *key = "cdef"; *key; key++)
        assert_int_equal(sherd_key_tree_add(&tree, (struct sherd_bytes){key, 1}), 0);
    expect_next(&tree, "b", "c");
    assert_int_equal(sherd_key_tree_add(&tree, (struct sherd_bytes){"a", 1}), 0);
    expect_next(&tree, "c", "d");
    sherd_key_tree_remove(&tree, (struct sherd_bytes){"d", 1});
    expect_next(&tree, "d", "e");
    sherd_key_tree_clear(&tree);
    assert_false(sherd_key_tree_seek(&tree, (struct sherd_bytes){"e", 2}, &found));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_tree_finds_what_an_array_finds),
        cmocka_unit_test(a_tree_shrinks_with_its_keys),
        cmocka_unit_test(a_walk_sees_the_changes_between_its_steps),
        cmocka_unit_test(a_common_prefix_is_kept_once_in_any_order),
    };

    return cmocka_run_group_tests(tests, make_keys, NULL);
}
