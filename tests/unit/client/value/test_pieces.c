/* Values to shards, over the wire's entries, and back: each row is a code and a size; every loss of
 * up to m shards. */
#include <errno.h>
#include <malloc.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "client/value/packed.h"
#include "client/value/pieces.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

static const struct sherd_ballot version = {.clock = 77, .client = 5, .epoch = 1};
static const struct sherd_ballot other_version = {.clock = 78, .client = 5, .epoch = 1};

static const struct row {
    const char *name;
    unsigned k, m;
    size_t size;
} rows[] = {
    {"empty",              4, 2, 0                             },
    {"one byte",           4, 2, 1                             },
    {"fewer bytes than k", 4, 2, 3                             },
    {"even",               4, 2, 1024                          },
    {"padded",             4, 2, 1021                          },
    {"largest inline",     4, 2, 4 * SHERD_SHARD_INLINE_MAX    },
    {"framed and padded",  4, 2, 4 * SHERD_SHARD_INLINE_MAX + 1},
    {"framed",             4, 2, 8 * SHERD_SHARD_INLINE_MAX    },
    {"copies",             1, 2, 5000                          },
    {"large copies",       1, 2, 300000                        },
    {"no parity",          3, 0, 5000                          },
    {"large, no parity",   3, 0, 300001                        },
    {"two parities short", 2, 2, 7                             },
};

struct fixture {
    struct sherd_ecc *ecc;
    struct sherd_shards shards;
    struct sherd_pieces pieces;
    struct sherd_joined out;
    struct sherd_meta meta;
    uint8_t *value, *joined;
    unsigned n;
};

static void set_up(struct fixture *f, const struct row *row)
{
    memset(f, 0, sizeof(*f));
    f->n = row->k + row->m;
    assert_int_equal(sherd_ecc_new(row->k, row->m, &f->ecc), 0);
    f->value = malloc(row->size + 1);
    f->joined = malloc(row->size + 1);
    for (size_t i = 0; i < row->size; i++)
        f->value[i] = (uint8_t)(i * 131 + i / 251);
    f->meta.size = (uint32_t)row->size;
    f->meta.checksum = sherd_checksum(f->value, row->size);
    assert_int_equal(
        sherd_shards_encode(&f->shards, f->ecc, (struct sherd_bytes){f->value, row->size}), 0);
}

static void tear_down(struct fixture *f)
{
    sherd_shards_fini(&f->shards);
    sherd_pieces_fini(&f->pieces);
    sherd_ecc_free(f->ecc);
    free(f->value);
    free(f->joined);
}

/* As it would come from a node: through a frame when it is shared. */
static struct sherd_entry entry_of(struct fixture *f, uint8_t slot, zmq_msg_t *frame, bool *framed)
{
    struct sherd_request r = {.meta = f->meta};
    struct sherd_entry e = {.ballot = version, .version = version, .meta = f->meta};

    *framed = sherd_shards_fill(&f->shards, slot, &r, frame);
    e.has_shard = true;
    e.crc = r.crc;
    e.shard = r.shard;
    if (*framed) {
        assert_int_equal(zmq_msg_size(frame), r.shard.size);
        e.shard.data = zmq_msg_data(frame);
    }
    return e;
}

static void add(struct fixture *f, uint8_t slot, struct sherd_ballot as_version)
{
    zmq_msg_t frame;
    bool framed;
    struct sherd_entry e = entry_of(f, slot, &frame, &framed);

    e.version = as_version;
    assert_true(sherd_piece_is_intact(&e, sherd_ecc_k(f->ecc)));
    assert_int_equal(sherd_pieces_add(&f->pieces, slot, &e, framed ? &frame : NULL), 0);
    if (framed) zmq_msg_close(&frame);
}

static int join(struct fixture *f)
{
    f->out.value = f->joined;
    memset(f->joined, 0xaa, f->meta.size + 1);
    return sherd_pieces_join(&f->pieces, f->ecc, version, &f->meta, &f->out);
}

/* Whoever encodes a value again must come to the same shards. */
static void check_padding(const struct fixture *f, const struct row *row)
{
    size_t size = f->shards.size;

    for (size_t at = row->size; at < row->k * size; at++)
        assert_int_equal(((const uint8_t *)f->shards.data[at / size])[at % size], 0);
}

static void run_row(void **state)
{
    const struct row *row = *state;
    struct fixture f;

    set_up(&f, row);
    check_padding(&f, row);
    for (uint32_t lost = 0; lost < UINT32_C(1) << f.n; lost++) {
        sherd_pieces_reset(&f.pieces);
        for (uint8_t slot = 0; slot < f.n; slot++)
            add(&f, slot, lost >> slot & 1 ? other_version : version);
        if ((unsigned)__builtin_popcount(lost) > row->m) {
            assert_int_equal(join(&f), -ENODATA);
            continue;
        }
        assert_int_equal(join(&f), 0);
        assert_memory_equal(f.joined, f.value, row->size);
        assert_int_equal(f.joined[row->size], 0xaa);
    }
    tear_down(&f);
}

static void test_broken_entries(void **state)
{
    const struct row row = {"", 4, 2, 1000};
    struct fixture f;
    zmq_msg_t frame;
    bool framed;

    (void)state;
    set_up(&f, &row);
    struct sherd_entry good = entry_of(&f, 1, &frame, &framed), e = good;
    assert_true(sherd_piece_is_intact(&e, 4));
    e.crc ^= 1;
    assert_false(sherd_piece_is_intact(&e, 4));
    e = good;
    e.shard.size--;
    assert_false(sherd_piece_is_intact(&e, 4));
    e = good;
    e.meta.size = 2000; /* the shard would be too short for it */
    assert_false(sherd_piece_is_intact(&e, 4));
    e = good;
    e.has_shard = false;
    assert_false(sherd_piece_is_intact(&e, 4));
    e = good;
    e.shard.data = NULL;
    assert_false(sherd_piece_is_intact(&e, 4));
    tear_down(&f);
}

/* Shards that are right one by one, but of two values: only the value's checksum tells. */
static void test_mixed_values(void **state)
{
    const struct row row = {"", 4, 2, 1000};
    struct fixture f, g;

    (void)state;
    set_up(&f, &row);
    set_up(&g, &row);
    g.value[999] ^= 1; /* in the last data shard */
    g.meta.checksum = sherd_checksum(g.value, 1000);
    assert_int_equal(sherd_shards_encode(&g.shards, g.ecc, (struct sherd_bytes){g.value, 1000}), 0);
    for (uint8_t slot = 0; slot < 4; slot++) {
        zmq_msg_t frame;
        bool framed;
        struct sherd_entry e = entry_of(slot == 3 ? &g : &f, slot, &frame, &framed);
        assert_int_equal(sherd_pieces_add(&f.pieces, slot, &e, NULL), 0);
    }
    assert_int_equal(join(&f), -EBADMSG);
    tear_down(&f);
    tear_down(&g);
}

static void add_wrong(struct fixture *f, uint8_t slot)
{
    uint8_t bytes[250];
    struct sherd_entry e = {
        .version = version, .shard = {bytes, sizeof(bytes)}
    };

    assert_int_equal(f->shards.size, sizeof(bytes));
    memcpy(bytes, f->shards.data[slot], sizeof(bytes));
    bytes[7] ^= 1;
    assert_int_equal(sherd_pieces_add(&f->pieces, slot, &e, NULL), 0);
}

static void test_one_wrong_shard_of_five_is_left_out(void **state)
{
    const struct row row = {"", 4, 2, 1000};
    struct fixture f;

    (void)state;
    set_up(&f, &row);
    for (uint8_t absent = 0; absent < f.n; absent++) {
        for (uint8_t wrong = 0; wrong < f.n; wrong++) {
            sherd_pieces_reset(&f.pieces);
            if (wrong != absent) add_wrong(&f, wrong); /* the first piece stays */
            for (uint8_t slot = 0; slot < f.n; slot++)
                if (slot != absent) add(&f, slot, version);
            assert_int_equal(join(&f), 0);
            assert_memory_equal(f.joined, f.value, row.size);
            /* It is among the lowest k at hand. */
            bool was_needed = wrong != absent && wrong < row.k + (absent < row.k);
            assert_int_equal(f.out.left_out, was_needed ? 1U << wrong : 0);
        }
    }
    tear_down(&f);
}

static void join_packed_with_a_short_piece(const struct row *row, uint8_t short_slot)
{
    uint8_t *packed = NULL;
    struct fixture f;
    size_t size = 0;

    set_up(&f, row);
    assert_int_equal(sherd_pack((struct sherd_bytes){f.value, row->size}, &packed, &size), 1);
    assert_int_equal(sherd_shards_encode(&f.shards, f.ecc, (struct sherd_bytes){packed, size}), 0);
    f.meta.flags = SHERD_META_PACKED;
    for (uint8_t slot = 0; slot < f.n; slot++) {
        struct sherd_entry e = {.version = version, .meta = f.meta, .has_shard = true};

        e.shard = (struct sherd_bytes){f.shards.data[row->k > 1 ? slot : 0],
                                       f.shards.size - (slot == short_slot)};
        assert_int_equal(sherd_pieces_add(&f.pieces, slot, &e, NULL), 0);
    }
    assert_int_equal(join(&f), 0);
    assert_memory_equal(f.joined, f.value, row->size);
    free(f.out.packed);
    tear_down(&f);
    free(packed);
}

static void test_a_packed_piece_of_another_size_is_left_out(void **state)
{
    (void)state;
    for (uint8_t slot = 0; slot < 3; slot++) {
        join_packed_with_a_short_piece(&(struct row){"", 4, 2, 10000}, slot);
        join_packed_with_a_short_piece(&(struct row){"", 1, 2, 10000}, slot);
    }
}

static void test_what_is_packed_takes_little_memory(void **state)
{
    static const uint8_t zeros[1 << 20];
    uint8_t *packed = NULL;
    size_t size = 0;

    (void)state;
    assert_int_equal(sherd_pack((struct sherd_bytes){zeros, sizeof(zeros)}, &packed, &size), 1);
    assert_true(malloc_usable_size(packed) < sizeof(zeros) / 8); /* a page may have 64 KiB */
    free(packed);
}

static void test_first_piece_stays(void **state)
{
    const struct row row = {"", 4, 2, 1000};
    struct fixture f;

    (void)state;
    set_up(&f, &row);
    for (uint8_t slot = 0; slot < 6; slot++)
        for (int i = 0; i < 100; i++)
            add(&f, slot, version);
    assert_int_equal(f.pieces.count, 6);
    assert_int_equal(join(&f), 0);
    tear_down(&f);
}

/* More versions than honest nodes have: refused, not kept. */
static void test_limit(void **state)
{
    const struct row row = {"", 4, 2, 8};
    struct fixture f;
    zmq_msg_t frame;
    bool framed;
    int rc = 0;

    (void)state;
    set_up(&f, &row);
    struct sherd_entry e = entry_of(&f, 0, &frame, &framed);
    for (uint64_t i = 0; rc == 0 && i < 100000; i++) {
        e.version.clock = i;
        rc = sherd_pieces_add(&f.pieces, 0, &e, NULL);
    }
    assert_int_equal(rc, -ENOMEM);
    assert_int_equal(f.pieces.count, SHERD_PIECES_MAX);
    tear_down(&f);
}

/* An expired value is handed on with nothing encoded: not with what an earlier one has left. */
static void test_no_shards_after_a_reset(void **state)
{
    const struct row row = {"", 4, 2, 8};
    struct sherd_request r = {0};
    struct fixture f;

    (void)state;
    set_up(&f, &row);
    sherd_shards_reset(&f.shards);
    assert_false(sherd_shards_fill(&f.shards, 1, &r, NULL));
    assert_null(r.shard.data);
    tear_down(&f);
}

int main(void)
{
    struct CMUnitTest tests[LEN(rows) + 8] = {
        cmocka_unit_test(test_broken_entries),
        cmocka_unit_test(test_mixed_values),
        cmocka_unit_test(test_first_piece_stays),
        cmocka_unit_test(test_limit),
        cmocka_unit_test(test_a_packed_piece_of_another_size_is_left_out),
        cmocka_unit_test(test_what_is_packed_takes_little_memory),
        cmocka_unit_test(test_no_shards_after_a_reset),
        cmocka_unit_test(test_one_wrong_shard_of_five_is_left_out)};

    for (size_t i = 0; i < LEN(rows); i++)
        tests[i + 8] = (struct CMUnitTest){.name = rows[i].name,
                                           .test_func = run_row,
                                           .initial_state = (void *)(uintptr_t)&rows[i]};
    return cmocka_run_group_tests_name("pieces", tests, NULL, NULL);
}
