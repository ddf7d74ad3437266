/* Pieces that come and go at random keep their bytes when they move, and slabs follow them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "server/store/memory/slabs.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

static struct sherd_slabs slabs;
static struct piece {
    uint8_t *at;
    size_t size;
} pieces[10000]; /* by their tags */

static void move(void *context, uint16_t tag, void *from, void *to)
{
    (void)context;
    assert_ptr_equal(from, pieces[tag].at);
    pieces[tag].at = memcpy(to, from, pieces[tag].size);
}

static void make(uint16_t tag, size_t size)
{
    pieces[tag] = (struct piece){sherd_slabs_alloc(&slabs, size, tag), size};
    assert_non_null(pieces[tag].at);
    memset(pieces[tag].at, (uint8_t)tag, size);
}

static void drop(uint16_t tag)
{
    struct piece *p = &pieces[tag];

    if (!p->at) return;
    assert_int_equal(p->at[0], (uint8_t)tag);
    assert_int_equal(memcmp(p->at, p->at + 1, p->size - 1), 0);
    sherd_slabs_free(&slabs, p->at, p->size);
    p->at = NULL;
}

static int drop_all(void **state)
{
    (void)state;
    for (uint16_t tag = 0; tag < LEN(pieces); tag++)
        drop(tag);
    sherd_slabs_fini(&slabs);
    return 0;
}

static size_t slab_bytes(void)
{
    size_t bytes = 0;

    for (size_t i = 0; i < SHERD_SLABS_CLASSES; i++)
        bytes += slabs.classes[i].bytes;
    return bytes;
}

static void a_tenth_that_stays_takes_a_tenth(void **state)
{
    (void)state;
    for (uint16_t tag = 0; tag < LEN(pieces); tag++)
        make(tag, 318);
    assert_in_range(slab_bytes(), 3200000, 3400000);
    for (uint16_t tag = 0; tag < LEN(pieces); tag++)
        if (tag % 10 != 0) drop(tag);
    sherd_slabs_compact(&slabs, 320000, move, NULL);
    assert_int_equal(slabs.hole_bytes, 8 * 320000);
    sherd_slabs_compact(&slabs, UINT64_MAX, move, NULL);
    assert_in_range(slab_bytes(), 320000, 340000);
}

static void pieces_of_all_sizes_keep_their_bytes(void **state)
{
    static const size_t sizes[] = {
        16, 27, 30, 31, 32, 33, 36, 1000, SHERD_SLABS_SIZE_MAX - 5, SHERD_SLABS_SIZE_MAX};
    unsigned seed = 1;

    (void)state;
    for (int i = 0; i < 100000; i++) {
        uint16_t tag = (uint16_t)(rand_r(&seed) % 1000);
        drop(tag);
        if (rand_r(&seed) % 3 != 0) make(tag, sizes[(size_t)rand_r(&seed) % LEN(sizes)]);
        if (i % 100 == 0) sherd_slabs_compact(&slabs, (uint64_t)i, move, NULL);
    }
}

static void a_piece_takes_a_slightly_larger_hole(void **state)
{
    (void)state;
    make(0, 106);

    const uint8_t *hole = pieces[0].at;

    drop(0);
    make(1, 98);
    make(2, 108);
    assert_int_equal(slabs.hole_bytes, 108);
    make(3, 99);
    assert_ptr_equal(pieces[3].at, hole);
    assert_int_equal(sherd_slabs_bytes(hole, 99), 108);
    drop(3);
    assert_int_equal(slabs.hole_bytes, 108);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_tenth_that_stays_takes_a_tenth, drop_all),
        cmocka_unit_test_teardown(a_piece_takes_a_slightly_larger_hole, drop_all),
        cmocka_unit_test_teardown(pieces_of_all_sizes_keep_their_bytes, drop_all),
    };

    return cmocka_run_group_tests_name("store_slabs", tests, NULL, NULL);
}
