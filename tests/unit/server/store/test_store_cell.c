/* A cell gives back exactly the entry that it was made of, and takes the bytes that it should. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "server/store/memory/cell.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

enum { PLAIN_BYTES = 26, WRITER_BYTES = 16, KEY_BYTES = 24, SHARD_BYTES = 100 };

static struct sherd_store_heap heap;
static uint8_t noise[2 * SHERD_SHARD_SMALL_MAX];
static unsigned seed = 1;

static uint64_t draw(void)
{
    uint64_t bits = 0;

    for (int i = 0; i < 3; i++)
        bits = bits << 24 ^ (uint64_t)rand_r(&seed);
    return bits;
}

static bool one_in(unsigned n) { return draw() % n == 0; }

static struct sherd_ballot some_ballot(void)
{
    struct sherd_ballot b;

    b.clock = draw();
    b.client = draw();
    b.epoch = (uint32_t)draw();
    return b;
}

static struct sherd_entry plain_entry(struct sherd_ballot ballot)
{
    return (struct sherd_entry){
        .ballot = ballot,
        .version = ballot,
        .meta = {.checksum = UINT64_MAX - 1, .size = 4 * SHARD_BYTES - 3},
        .has_shard = true,
        .crc = UINT32_MAX - 1,
        .shard = {noise + 1,                  SHARD_BYTES                },
    };
}

static struct sherd_store_cell *make(size_t key_size, const struct sherd_entry *e, bool framed)
{
    struct sherd_store_cell *c = sherd_store_cell_of_entry(
        &heap, SHERD_PARTITIONS - 1, (struct sherd_bytes){noise, key_size}, e, framed);

    assert_non_null(c);
    if (sherd_store_cell_frame(c)) assert_int_equal(sherd_store_cell_copy(c, e->shard), 0);
    return c;
}

static void check_meta(const struct sherd_meta *got, const struct sherd_meta *want)
{
    assert_int_equal(got->checksum, want->checksum);
    assert_int_equal(got->expires_ms, want->expires_ms);
    assert_int_equal(got->uploader, want->uploader);
    assert_int_equal(got->size, want->size);
    assert_int_equal(got->attributes_size, want->attributes_size);
    assert_int_equal(got->flags, want->flags);
    assert_int_equal(got->k, want->k);
    assert_int_equal(got->left_out, want->left_out);
}

static void check(struct sherd_store_cell *c, size_t key_size, const struct sherd_entry *want)
{
    struct sherd_entry got;

    sherd_store_cell_entry(&heap, c, &got);
    assert_int_equal(sherd_store_cell_key(c).size, key_size);
    assert_int_equal(memcmp(sherd_store_cell_key(c).data, noise, key_size), 0);
    assert_true(sherd_ballot_equal(got.ballot, want->ballot));
    assert_true(sherd_ballot_equal(got.version, want->version));
    check_meta(&got.meta, &want->meta);
    assert_int_equal(got.committed, want->committed);
    assert_int_equal(got.shown, want->shown);
    assert_int_equal(got.has_shard, want->has_shard);
    assert_int_equal(got.crc, want->crc);
    assert_int_equal(got.shard.size, want->shard.size);
    assert_int_equal(sherd_store_cell_shard_size(c), want->shard.size);
    if (want->has_shard)
        assert_int_equal(memcmp(got.shard.data, want->shard.data, want->shard.size), 0);
    else
        assert_null(got.shard.data);
}

static int check_that_all_is_free(void **state)
{
    (void)state;
    for (size_t i = 0; i < SHERD_WRITERS_MAX; i++)
        assert_int_equal(heap.writers.at[i].references, 0);
    sherd_slabs_fini(&heap.slabs);
    return 0;
}

/* Sizes lie on both sides of the limit of each field. */
static struct sherd_entry some_entry(void)
{
    static const size_t sizes[] = {
        0, 1, 2, 17, 256, SHERD_SHARD_SMALL_MAX, SHERD_SHARD_SMALL_MAX + 1};
    struct sherd_entry e = plain_entry(some_ballot());

    e.committed = one_in(2);
    e.shown = one_in(2);
    e.has_shard = !one_in(5);
    e.shard.size = e.has_shard ? sizes[draw() % LEN(sizes)] : 0;
    e.meta.size = (uint32_t)(e.shard.size * (draw() % 19));
    e.meta.size -= one_in(2) ? (uint32_t)(draw() % 19) : 0; /* may wrap to the largest sizes */
    if (one_in(4)) e.version = some_ballot();
    if (one_in(4)) e.meta.expires_ms = draw();
    if (one_in(4)) e.meta.flags = (uint8_t)draw();
    if (one_in(4)) e.meta.attributes_size = (uint16_t)(draw() % 20);
    if ((e.meta.flags & SHERD_META_LARGE) && one_in(2)) e.meta.uploader = draw();
    if (one_in(4)) e.meta.flags |= SHERD_META_LENIENT;
    if (one_in(4)) e.meta.k = (uint8_t)(draw() % SHERD_SLOTS_MAX);
    if (one_in(4)) e.meta.left_out = (uint32_t)draw();
    return e;
}

static void every_entry_comes_back(void **state)
{
    static const size_t key_sizes[] = {1, 24, 25, 255, 256, SHERD_KEY_BYTES_MAX};

    (void)state;
    for (int i = 0; i < 20000; i++) {
        struct sherd_entry e = some_entry();
        size_t key_size = key_sizes[draw() % LEN(key_sizes)];
        struct sherd_store_cell *c = make(key_size, &e, one_in(8));

        check(c, key_size, &e);
        sherd_store_cell_free(&heap, c);
    }
}

static uint64_t bytes_beside(struct sherd_store_cell *c)
{
    return sherd_store_cell_bytes(c) - KEY_BYTES - sherd_store_cell_shard_size(c);
}

static uint64_t cost_of(struct sherd_entry e)
{
    struct sherd_store_cell *c = make(KEY_BYTES, &e, false);
    uint64_t bytes = bytes_beside(c);

    sherd_store_cell_free(&heap, c);
    sherd_slabs_fini(&heap.slabs); /* so that the next one takes no larger hole */
    return bytes - PLAIN_BYTES;
}

/* docs/storage.md has these figures. */
static void each_part_costs_its_own_bytes(void **state)
{
    const struct sherd_entry plain = plain_entry(some_ballot());
    struct sherd_entry e[] = {plain, plain, plain, plain, plain};

    (void)state;
    e[0].meta.expires_ms = 1;
    e[1].meta.flags = SHERD_META_CONDITIONAL;
    e[2].meta.attributes_size = 2;
    e[3].meta.flags = SHERD_META_PACKED;
    e[3].meta.size = 9999;
    e[4].version.clock++;
    assert_int_equal(cost_of(plain), 0);
    assert_int_equal(cost_of(e[0]), 8);
    assert_int_equal(cost_of(e[1]), 2);
    assert_int_equal(cost_of(e[2]), 2);
    assert_int_equal(cost_of(e[3]), 6);
    assert_int_equal(cost_of(e[4]), 22);
}

static void more_writers_than_places_keep_their_ballots(void **state)
{
    enum { COUNT = 3 * SHERD_WRITERS_MAX, FEW = 1000 };
    static struct sherd_store_cell *cells[COUNT];
    static struct sherd_ballot ballots[COUNT];
    size_t shared = 0;

    (void)state;
    for (uint32_t i = 0; i < COUNT; i++) {
        /* Many differ in one member only. */
        ballots[i] = (struct sherd_ballot){(uint64_t)(i % 16) << SHERD_WRITER_CLOCK_BITS | i,
                                           i / 256, i / 16 % 16};

        struct sherd_entry e = plain_entry(ballots[i]);

        cells[i] = make(KEY_BYTES, &e, false);
    }
    for (size_t i = 0; i < COUNT; i++) {
        struct sherd_entry e = plain_entry(ballots[i]);
        bool is_shared = bytes_beside(cells[i]) == PLAIN_BYTES;

        check(cells[i], KEY_BYTES, &e);
        assert_true(is_shared || i >= FEW);
        assert_true(is_shared || bytes_beside(cells[i]) == PLAIN_BYTES + WRITER_BYTES);
        shared += is_shared;
        sherd_store_cell_free(&heap, cells[i]);
    }
    assert_in_range(shared, SHERD_WRITERS_MAX * 9 / 10, SHERD_WRITERS_MAX - 1);
    assert_int_equal(cost_of(plain_entry(some_ballot())), 0); /* the places are free again */
}

static void move(void *context, uint16_t partition, void *from, void *to)
{
    struct sherd_store_cell **cell = context;

    assert_int_equal(partition, SHERD_PARTITIONS - 1);
    assert_ptr_equal(from, *cell);
    sherd_store_cell_move(from, to);
    *cell = to;
}

static void a_frame_stays_aligned_wherever_its_cell_moves(void **state)
{
    const struct sherd_entry e = plain_entry(some_ballot());

    (void)state;
    for (size_t key_size = 1; key_size <= 16; key_size++) {
        struct sherd_store_cell *first = make(key_size, &e, true), *c = make(key_size, &e, true);

        sherd_store_cell_free(&heap, first);
        sherd_slabs_compact(&heap.slabs, UINT64_MAX, move, (void *)&c);
        assert_ptr_equal(c, first);
        assert_int_equal((uintptr_t)sherd_store_cell_frame(c) % alignof(zmq_msg_t), 0);
        check(c, key_size, &e);
        sherd_store_cell_free(&heap, c);
        sherd_slabs_fini(&heap.slabs);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(every_entry_comes_back, check_that_all_is_free),
        cmocka_unit_test_teardown(each_part_costs_its_own_bytes, check_that_all_is_free),
        cmocka_unit_test_teardown(more_writers_than_places_keep_their_ballots,
                                  check_that_all_is_free),
        cmocka_unit_test_teardown(a_frame_stays_aligned_wherever_its_cell_moves,
                                  check_that_all_is_free),
    };

    for (size_t i = 0; i < sizeof(noise); i++)
        noise[i] = (uint8_t)draw();
    return cmocka_run_group_tests_name("store_cell", tests, NULL, NULL);
}
