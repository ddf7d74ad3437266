/* Records that are coded against those before them: only the shortest form is accepted, a batch is
 * as small as the manual says, and the longest form fits the room that writers ask for. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "coord/wire/wire.h"
#include "tests/support/wire_messages.h"

#define LEN(a)            (sizeof(a) / sizeof((a)[0]))
#define BYTES(...)        {__VA_ARGS__}, sizeof((uint8_t[]){__VA_ARGS__})
#define NINE_MORE         0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff
#define READ_AB           SHERD_READ, 0, 64, 4, 0, 'a', 'b'
#define READ_UNSHARED     SHERD_READ, 0, 0, 0, 'a', 'c'
#define ABORT_A           SHERD_ABORT, 0, 64, 2, 0, 'a'
#define PING_WITH_OPTIONS SHERD_PING, 0, 16, 0x80, 0x80, 4

enum { GOOD = -ENODATA, BAD = -EBADMSG, BATCH = 64, SHARD_BYTES = 256, KEY_BYTES = 24 };

/* clang-format off */
static struct row {
    const char *name;
    uint32_t count;
    uint8_t bytes[24];
    uint32_t size;
    int rc;
} rows[] = {
    {"nothing differs", 1, BYTES(SHERD_PING, 0, 0), GOOD},
    {"a difference of one", 1, BYTES(SHERD_PING, 0, 1, 2), GOOD},
    {"a difference of zero", 1, BYTES(SHERD_PING, 0, 1, 0), BAD},
    {"a padded varint", 1, BYTES(SHERD_PING, 0, 1, 0x82, 0), BAD},
    {"below zero", 1, BYTES(SHERD_PING, 0, 1, 1), BAD},
    {"up, and down again", 2, BYTES(SHERD_PING, 0, 1, 2, SHERD_PING, 0, 1, 1), GOOD},
    {"a part of 65535", 1, BYTES(SHERD_PING, 0, 1, 0xfe, 0xff, 7), GOOD},
    {"a part of 65536", 1, BYTES(SHERD_PING, 0, 1, 0x80, 0x80, 8), BAD},
    {"all flags", 1, BYTES(SHERD_PING, 0, 16, 0xfe, 0xff, 3), GOOD},
    {"flag 65536", 1, BYTES(SHERD_PING, 0, 16, 0x80, 0x80, 8), BAD},
    {"options", 1, BYTES(PING_WITH_OPTIONS, 2, 0, 'x', 'y'), GOOD},
    {"options, and a record after them", 2, BYTES(PING_WITH_OPTIONS, 1, 0, 'x', SHERD_PING, 0, 0, 0, 0), GOOD},
    {"options beyond the frame", 1, BYTES(PING_WITH_OPTIONS, 2, 0, 'x'), BAD},
    {"options without a size", 1, BYTES(PING_WITH_OPTIONS), BAD},
    {"a number that the kind lacks", 1, BYTES(SHERD_PING, 0, 8), BAD},
    {"the unused bit", 1, BYTES(SHERD_PING, 0, 128), BAD},
    {"a varint of 64 bits", 1, BYTES(ABORT_A, 2, NINE_MORE, 1), GOOD},
    {"a varint of 65 bits", 1, BYTES(ABORT_A, 2, NINE_MORE, 2), BAD},
    {"a varint of 11 bytes", 1, BYTES(ABORT_A, 2, NINE_MORE, 0x81, 1), BAD},
    {"a ballot with a size", 1, BYTES(ABORT_A, 16), BAD},
    {"a prefix of no key", 1, BYTES(SHERD_READ, 0, 64, 4, 1, 'b'), BAD},
    {"the same key", 2, BYTES(READ_AB, SHERD_READ, 0, 0, 2), GOOD},
    {"a shared byte", 2, BYTES(READ_AB, SHERD_READ, 0, 0, 1, 'c'), GOOD},
    {"a byte that is not shared", 2, BYTES(READ_AB, READ_UNSHARED), BAD},
    {"a prefix beyond the key", 2, BYTES(READ_AB, SHERD_READ, 0, 64, 1, 2), BAD},
    {"a prefix beyond the last key", 2, BYTES(READ_AB, SHERD_READ, 0, 64, 2, 3), BAD},
};
/* clang-format on */

static struct wire_message message_of(const struct row *row)
{
    struct wire_message m;

    wire_begin(&m, SHERD_REQUESTS, row->count);
    memcpy(m.out.data + m.out.size, row->bytes, row->size);
    m.frames[0] = (struct sherd_bytes){m.out.data, m.out.size + row->size};
    return m;
}

static void row_holds(void **state)
{
    const struct row *row = *state;
    struct wire_message m = message_of(row);

    assert_int_equal(wire_read_all(m.frames, 1), row->rc);
}

/* The first attempt has remembered the key, against which the same bytes would be right. */
static void a_refused_record_stays_refused(void **state)
{
    const struct row row = {"", 2, BYTES(READ_AB, READ_UNSHARED), BAD};
    struct wire_message m = message_of(&row);
    struct sherd_wire_reader in;
    struct sherd_request r;

    (void)state;
    wire_open(&in, &m);
    assert_int_equal(sherd_wire_next_request(&in, &r), 0);
    for (int i = 0; i < 3; i++)
        assert_int_equal(sherd_wire_next_request(&in, &r), BAD);
}

static void reasons_end_at_the_last(void **state)
{
    (void)state;
    for (uint8_t over = 0; over < 2; over++) {
        const struct sherd_answer a = {.kind = SHERD_NACK, .reason = SHERD_REASON_NO_CREDIT + over};
        struct wire_message m;

        wire_begin(&m, SHERD_ANSWERS, 1);
        wire_send_answer(&m, &a);
        assert_int_equal(wire_read_all(m.frames, 1), over ? BAD : GOOD);
    }
}

/* An operation's id, as a client makes it (client/net/call_ids.h). */
static uint64_t some_id(void)
{
    return (uint64_t)(1000 + wire_below(50)) << 32 | wire_below(256) << 16 | 1;
}

static struct sherd_ballot ballot_at(uint64_t offset)
{
    return (struct sherd_ballot){(UINT64_C(1800000000000) << 16) + offset, 0x9e3779b97f4a7c15, 7};
}

static void send_writes(struct wire_message *m, uint8_t kind)
{
    for (uint32_t i = 0; i < BATCH; i++) {
        char key[KEY_BYTES + 1];
        struct sherd_request r = {.kind = kind, .epoch = 7, .ballot = ballot_at(i), .acked = 63};

        snprintf(key, sizeof(key), "user:%019u", wire_below(1000000));
        r.key = (struct sherd_bytes){key, KEY_BYTES};
        r.slot = (uint8_t)wire_below(6);
        if (kind == SHERD_PREPARE) {
            r.id = some_id();
            r.version = r.ballot;
            r.meta = (struct sherd_meta){.checksum = wire_random(), .size = 4 * SHARD_BYTES};
            r.shard = wire_random_bytes(SHARD_BYTES);
        }
        wire_send_request(m, &r);
    }
}

static void a_batched_set_takes_42_bytes_beside_its_shard(void **state)
{
    struct wire_message m;

    (void)state;
    wire_begin(&m, SHERD_REQUESTS, 2 * BATCH);
    send_writes(&m, SHERD_COMMIT);
    send_writes(&m, SHERD_PREPARE);
    assert_int_equal(wire_read_all(m.frames, 1), GOOD);
    assert_in_range(m.out.size / BATCH - SHARD_BYTES, 12, 42);
}

static void a_batched_get_takes_27_bytes_beside_its_shard(void **state)
{
    struct sherd_answer a = {.kind = SHERD_STATE, .epoch = 7, .entry_count = 1};
    struct sherd_entry *e = &a.entries[0];
    struct wire_message m;

    (void)state;
    wire_begin(&m, SHERD_ANSWERS, BATCH);
    for (uint32_t i = 0; i < BATCH; i++) {
        a.id = some_id();
        *e = (struct sherd_entry){.committed = true, .has_shard = true};
        e->ballot = e->version = ballot_at((uint64_t)wire_below(3600 * 1000) << 16);
        e->meta = (struct sherd_meta){.checksum = wire_random(), .size = 4 * SHARD_BYTES};
        e->shard = wire_random_bytes(SHARD_BYTES);
        wire_send_answer(&m, &a);
    }
    assert_int_equal(wire_read_all(m.frames, 1), GOOD);
    assert_in_range(m.out.size / BATCH - SHARD_BYTES, 12, 27);
}

/* wire_send_request() and wire_send_answer() check the size against the room that was asked for. */
static void the_longest_forms_fit(void **state)
{
    const uint64_t far = UINT64_C(1) << 63;
    const struct sherd_ballot ballot = {far, far, UINT32_MAX};
    const struct sherd_meta meta = {.checksum = 1,
                                    .expires_ms = far,
                                    .uploader = far,
                                    .size = SHERD_GIB,
                                    .gibs = 1023,
                                    .left_out = UINT32_MAX,
                                    .attributes_size = SHERD_ATTRIBUTES_BYTES_MAX,
                                    .flags = UINT16_MAX,
                                    .k = SHERD_SLOTS_MAX - 1};
    const struct sherd_bytes shard = {wire_pool, SHERD_SHARD_INLINE_MAX + 1};
    const struct sherd_entry e = {.ballot = ballot, .meta = meta, .shard = shard};
    struct sherd_request r = {.id = UINT64_MAX, .flags = INT16_MAX, .epoch = UINT32_MAX};
    struct sherd_answer a = {.id = UINT64_MAX, .epoch = UINT32_MAX};

    (void)state;
    r.key = wire_random_bytes(SHERD_WIRE_SHORT_KEY_MAX);
    r.ballot = e.ballot;
    r.meta = e.meta;
    r.shard = e.shard;
    a.entries[0] = e;
    a.fence = (struct sherd_fence){UINT32_MAX, UINT32_MAX};
    a.reason = SHERD_REASON_NO_CREDIT;
    for (size_t i = 0; i < 2UL * WIRE_KINDS; i++) {
        struct wire_message m;

        r.kind = a.kind = wire_kind(i / 2);
        a.entry_count = i % 2;
        wire_begin(&m, wire_is_request(r.kind) ? SHERD_REQUESTS : SHERD_ANSWERS, 1);
        if (wire_is_request(r.kind))
            wire_send_request(&m, &r);
        else
            wire_send_answer(&m, &a);
    }
}

/* A server writes a page where it will be sent from, and may have no byte to spare. */
static void a_page_stays_in_its_place(void **state)
{
    uint8_t bytes[SHERD_WIRE_PAGE_HEAD_BYTES + 3] = {[SHERD_WIRE_PAGE_HEAD_BYTES] = 1, 2, 3};
    struct sherd_writer_buffer out = {bytes, 0, sizeof(bytes)};
    struct sherd_answer a = wire_random_answer(SHERD_PAGE, true);
    struct sherd_wire_history history = {0};

    (void)state;
    a.body = (struct sherd_bytes){bytes + SHERD_WIRE_PAGE_HEAD_BYTES, 3};
    assert_int_equal(sherd_wire_put_answer(&out, &history, &a), 0);
    assert_int_equal(out.size, sizeof(bytes));
    assert_memory_equal(a.body.data, "\1\2\3", 3);
}

/* So a node can answer that it does not know one, and read on. */
static void requests_of_later_releases_can_be_read(void **)
{
    for (unsigned kind = SHERD_KEY_KINDS; kind <= UINT8_MAX; kind++) {
        struct sherd_request sent = {.id = 9, .kind = (uint8_t)kind, .epoch = 7, .since = 5}, got;
        bool has_key = kind < SHERD_NODE_KINDS;
        struct sherd_wire_reader in;
        struct wire_message m;

        sent.body = (struct sherd_bytes){"body", 4};
        if (has_key) sent.key = (struct sherd_bytes){"k", 1};
        if (has_key) sent.ballot = ballot_at(1);
        wire_begin(&m, SHERD_REQUESTS, 1);
        wire_send_request(&m, &sent);
        wire_open(&in, &m);
        assert_int_equal(sherd_wire_next_request(&in, &got), 0);
        assert_true(got.kind == kind && got.id == 9 && got.epoch == 7 && got.since == 5);
        assert_true(got.body.size == 4 && got.key.size == sent.key.size);
        assert_true(sherd_ballot_equal(got.ballot, sent.ballot));
        assert_int_equal(sherd_message_is_for_keys(kind), has_key);
        assert_int_equal(sherd_wire_next_request(&in, &got), GOOD);
    }
}

static void options_leave_no_trace_in_a_request(void **)
{
    const struct row row = {"", 1, BYTES(PING_WITH_OPTIONS, 1, 0, 'x'), GOOD};
    struct wire_message m = message_of(&row);
    struct sherd_wire_reader in;
    struct sherd_request r;

    wire_open(&in, &m);
    assert_int_equal(sherd_wire_next_request(&in, &r), 0);
    assert_true(r.flags == 0 && in.has_skipped);
}

static void nor_in_an_answer(void **)
{
    struct sherd_answer a = {.kind = SHERD_ACK, .flags = 0x80 | SHERD_ANSWER_VOTE};
    struct sherd_wire_reader in;
    struct wire_message m;

    wire_begin(&m, SHERD_ANSWERS, 1);
    wire_send_answer(&m, &a);
    memcpy(m.out.data + m.out.size, "\1\0x", 3);
    m.frames[0].size += 3;
    wire_open(&in, &m);
    assert_int_equal(sherd_wire_next_answer(&in, &a), 0);
    assert_true(a.flags == SHERD_ANSWER_VOTE && in.has_skipped);
    assert_int_equal(sherd_wire_next_answer(&in, &a), GOOD);
}

int main(void)
{
    static const struct CMUnitTest others[] = {
        cmocka_unit_test(a_refused_record_stays_refused),
        cmocka_unit_test(reasons_end_at_the_last),
        cmocka_unit_test(requests_of_later_releases_can_be_read),
        cmocka_unit_test(options_leave_no_trace_in_a_request),
        cmocka_unit_test(nor_in_an_answer),
        cmocka_unit_test_setup(a_batched_set_takes_42_bytes_beside_its_shard, wire_start_over),
        cmocka_unit_test_setup(a_batched_get_takes_27_bytes_beside_its_shard, wire_start_over),
        cmocka_unit_test_setup(the_longest_forms_fit, wire_start_over),
        cmocka_unit_test_setup(a_page_stays_in_its_place, wire_start_over),
    };
    struct CMUnitTest tests[LEN(rows) + LEN(others)] = {0};

    for (size_t i = 0; i < LEN(rows); i++)
        tests[i] = (struct CMUnitTest){
            .name = rows[i].name, .test_func = row_holds, .initial_state = &rows[i]};
    memcpy(tests + LEN(rows), others, sizeof(others));
    return cmocka_run_group_tests_name("wire_deltas", tests, NULL, NULL);
}
