/* What a node counts and refuses, seen through its requests. It has one of the three shards. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "coord/ledger/price.h"
#include "tests/unit/server/service/upkeep.h"

enum {
    TENANT = 7,
    A_WRITE = SHERD_METER_PARTS / 3,
    A_READ = SHERD_METER_PARTS / 2,
    SHARD_BYTES = 100,
    ACCEPTED = SHERD_REASON_NONE,
    WAITS = SHERD_REASON_SEALING,
    REFUSED = SHERD_REASON_NO_CREDIT,
};

static const struct sherd_rights user = {.role = SHERD_ROLE_WRITER};
static struct sherd_meter_result result; /* the last one */
static struct sherd_meter_reading *const reading = result.readings;

/* Returns the reason of the answer. */
static uint8_t ask_as(const struct sherd_rights *rights, struct sherd_request r)
{
    struct sherd_router_reply reply = {0};
    struct sherd_wire_reader in;
    struct sherd_envelope envelope;
    struct sherd_answer a;

    r.id = 1;
    r.crc = sherd_crc32c(r.shard.data, r.shard.size);
    assert_true(sherd_replies_begin(&s->replies, &reply, 1, 0));
    sherd_key_requests_locate(&s->keys, &r, 1);
    sherd_requests_serve(&s->requests, &r, rights, false, NULL, &reply);
    sherd_wire_set_count(reply.buffer.data, reply.count);

    const struct sherd_bytes frame = {reply.buffer.data, reply.buffer.size};

    assert_int_equal(sherd_wire_open(&in, &frame, 1, &envelope), 0);
    assert_int_equal(sherd_wire_next_answer(&in, &a), 0);
    if (a.kind == SHERD_RESULT) assert_int_equal(sherd_meter_result_decode(a.body, &result), 0);
    sherd_router_reply_fini(&reply);
    return a.reason;
}

static uint8_t ask(struct sherd_request r) { return ask_as(&user, r); }

static uint8_t send_meter(struct sherd_bytes body)
{
    return ask_as(&sherd_all_rights, (struct sherd_request){.kind = SHERD_METER, .body = body});
}

static void meter(const struct sherd_meter_request *request)
{
    uint8_t body[SHERD_METER_REQUEST_BYTES_MAX];
    size_t size = sherd_meter_request_encode(request, body);

    assert_int_equal(send_meter((struct sherd_bytes){body, size}), ACCEPTED);
}

static void read_meter(void) { meter(&(struct sherd_meter_request){.mode = SHERD_METER_READ}); }

/* A write costs 10, and a byte-millisecond 1. */
static void grant_after(uint64_t basis, uint64_t credit, uint64_t share)
{
    meter(&(struct sherd_meter_request){
        .mode = SHERD_METER_BUDGET,
        .start = result.start,
        .basis = basis,
        .count = 1,
        .budgets = {{TENANT, credit, share, SHERD_MIB_HOUR_BYTE_MS, 0, 10}}});
}

static void grant(uint64_t credit)
{
    read_meter();
    grant_after(result.number, credit, credit);
}

static void assign(uint16_t tenant)
{
    s->node.partitions.namespaces.list[0].tenant = tenant;
    s->node.partitions.live = ++s->node.partitions.version;
}

static void pass(uint64_t ms)
{
    s->node.clock.now_ms += ms;
    s->node.clock.wall_ms += ms;
}

static int set_up_tenant(void **state)
{
    if (set_up(state) < 0) return -1;
    assign(TENANT);
    sherd_meter_tick(&s->meter);
    return 0;
}

static struct sherd_request value(const char *key, uint64_t ttl_ms)
{
    static const uint8_t shard[SHARD_BYTES];
    static uint16_t count;
    struct sherd_request r = request_of(SHERD_PREPARE, 0);

    r.key = (struct sherd_bytes){key, strlen(key)};
    r.ballot.clock = r.version.clock = s->node.clock.wall_ms << 16 | ++count;
    r.shard = (struct sherd_bytes){shard, sizeof(shard)};
    r.meta.expires_ms = ttl_ms != 0 ? s->node.clock.wall_ms + ttl_ms : 0;
    return r;
}

static struct sherd_request tombstone(const char *key)
{
    struct sherd_request r = value(key, 0);

    r.meta = (struct sherd_meta){.flags = SHERD_META_TOMBSTONE};
    r.shard = (struct sherd_bytes){NULL, 0};
    return r;
}

static struct sherd_request as(enum sherd_message_kind kind, uint8_t flags, struct sherd_request r)
{
    r.kind = (uint8_t)kind;
    r.flags = flags;
    return r;
}

static uint8_t store(struct sherd_request r)
{
    uint8_t reason = ask(r);

    return reason == ACCEPTED ? ask(as(SHERD_COMMIT, 0, r)) : reason;
}

static void a_write_waits_for_the_first_budget(void **state)
{
    (void)state;
    assert_int_equal(store(value("k", 0)), WAITS);
    read_meter();
    assert_int_equal(store(value("k", 0)), WAITS);
    assert_int_equal(held().count, 0);
    assert_int_equal(store(tombstone("k")), ACCEPTED);
    grant(10);
    assert_int_equal(store(value("k", 0)), ACCEPTED);
    meter(&(struct sherd_meter_request){.mode = SHERD_METER_BUDGET});
    assert_int_equal(store(value("k", 0)), WAITS);
    meter(&(struct sherd_meter_request){.mode = SHERD_METER_OFF});
    assert_int_equal(store(value("k", 0)), ACCEPTED);
}

static void a_refused_write_leaves_nothing_and_costs_nothing(void **state)
{
    (void)state;
    grant(0);
    assert_int_equal(store(value("k", 0)), REFUSED);

    struct sherd_record record = held();

    assert_true(record.count == 0 && !sherd_record_has_bounds(&record));
    read_meter();
    assert_true(reading->writes == 0 && reading->bytes == 0);
}

static void reads_deletes_and_repairs_need_no_credit(void **state)
{
    (void)state;
    grant(0);
    assert_int_equal(ask_as(&sherd_all_rights, as(SHERD_INSERT, SHERD_COMMITTED, value("k", 0))),
                     ACCEPTED);
    assert_int_equal(ask(as(SHERD_READ, SHERD_WITH_SHARD, value("k", 0))), ACCEPTED);
    read_meter();
    assert_int_equal(reading->bytes, SHARD_BYTES);
    assert_int_equal(store(tombstone("k")), ACCEPTED);
    read_meter();
    assert_true(reading->writes == 0 && reading->reads == A_READ && reading->deletes == A_WRITE);
    assert_int_equal(reading->bytes, 0);
}

static void the_whole_price_must_be_covered_but_no_more(void **state)
{
    const uint64_t price = 10 + (3 * SHARD_BYTES * 1000);

    (void)state;
    grant(price - 1);
    assert_int_equal(store(value("k", 1000)), REFUSED);
    grant_after(result.number, price, 1);
    assert_int_equal(store(value("k", 1000)), ACCEPTED);
    assert_int_equal(store(value("other", 0)), REFUSED);
    grant(SHERD_CREDITS_MAX);
    assert_int_equal(store(value("other", UINT64_MAX - s->node.clock.wall_ms)), REFUSED);
}

static void beyond_its_share_a_node_waits(void **state)
{
    (void)state;
    read_meter();
    grant_after(result.number, 1000, 5);
    assert_int_equal(store(value("k", 0)), ACCEPTED);
    assert_int_equal(store(value("k", 0)), ACCEPTED);
    assert_int_equal(store(value("k", 0)), WAITS);
}

static void a_late_budget_does_not_give_the_credit_again(void **state)
{
    (void)state;
    grant(20);

    uint64_t basis = result.number;

    assert_int_equal(store(value("a", 0)), ACCEPTED);
    grant_after(basis, 20, 20);
    assert_int_equal(store(value("b", 0)), ACCEPTED);
    grant_after(basis, 20, 20);
    assert_int_equal(store(value("c", 0)), REFUSED);
    result.start++; /* of the node's life before */
    grant_after(result.number, 20, 20);
    assert_int_equal(store(value("c", 0)), REFUSED);
    grant_after(result.number, 10, 10);
    assert_int_equal(store(value("c", 0)), ACCEPTED);
}

static void an_aborted_write_is_taken_back(void **state)
{
    struct sherd_request first = value("k", 1000);
    struct sherd_request second = value("k", 1000);

    (void)state;
    grant(10 + (3 * SHARD_BYTES * 1000));
    assert_int_equal(ask(first), ACCEPTED);
    assert_int_equal(ask(as(SHERD_ABORT, 0, first)), ACCEPTED);
    assert_int_equal(ask(second), ACCEPTED);
    assert_int_equal(ask(second), ACCEPTED);
    read_meter();
    assert_int_equal(reading->writes, A_WRITE);
    assert_int_equal(ask(as(SHERD_ABORT, 0, second)), ACCEPTED);
    read_meter();
    assert_true(reading->writes == A_WRITE && reading->future == 0);
    assert_int_equal(store(value("k", 0)), ACCEPTED);
    read_meter();
    assert_int_equal(reading->writes, A_WRITE);
}

static void a_user_finishes_for_free_only_what_is_held(void **state)
{
    struct sherd_request first = value("k", 1000);
    struct sherd_request again = as(SHERD_PREPARE, SHERD_ONE_SHOT, value("k", 2000));
    struct sherd_request unknown = as(SHERD_PREPARE, SHERD_ONE_SHOT, value("other", 0));

    (void)state;
    grant(SHERD_CREDITS_MAX);
    assert_int_equal(ask(first), ACCEPTED);
    grant(0);
    again.version = first.version;
    assert_int_equal(ask(again), REFUSED);
    again.meta = first.meta;
    assert_int_equal(ask(again), ACCEPTED);
    assert_int_equal(ask(unknown), REFUSED);
    assert_int_equal(ask_as(&sherd_all_rights, unknown), ACCEPTED);
    read_meter();
    assert_int_equal(reading->writes, A_WRITE);
}

static void every_way_of_a_user_to_a_value_is_a_read(void **state)
{
    const struct sherd_request page = {
        .kind = SHERD_LIST, .flags = SHERD_WITH_SHARD, .slot = SLOT, .epoch = EPOCH, .limit = 4096};
    const struct sherd_request quiet = as(SHERD_READ, SHERD_UNNOTICED, value("k", 0));

    (void)state;
    grant(10);
    assert_int_equal(store(value("k", 0)), ACCEPTED);
    ask_as(&sherd_all_rights, quiet);
    ask_as(&sherd_all_rights, page);
    read_meter();
    assert_int_equal(reading->reads, 0);
    ask(quiet);
    ask(page);
    ask(as(SHERD_PROMISE, SHERD_WITH_SHARD, value("k", 0)));
    read_meter();
    assert_int_equal(reading->reads, A_READ + (2 * A_WRITE));
}

static void hedges_are_free_but_not_for_a_client_that_sends_nothing_else(void **state)
{
    const struct sherd_request hedge = as(SHERD_READ, SHERD_FURTHER, value("k", 0));
    const uint64_t many = 1000;

    (void)state;
    grant(10);
    sherd_meter_tick(&s->meter);
    ask(hedge);
    read_meter();
    assert_int_equal(reading->reads, 0);
    for (uint64_t i = 0; i < many; i++) {
        ask(as(SHERD_READ, 0, value("k", 0)));
        ask(hedge);
    }
    read_meter();
    assert_int_equal(reading->reads, many * A_READ);
    for (uint64_t i = 0; i < many; i++)
        ask(hedge);
    read_meter();
    assert_in_range(reading->reads, many * A_READ * 14 / 10, many * A_READ * 15 / 10);
}

static void byte_time_ends_at_the_expiry_or_the_delete(void **state)
{
    (void)state;
    grant(SHERD_CREDITS_MAX);
    assert_int_equal(store(value("lasts", 0)), ACCEPTED);
    assert_int_equal(store(value("expires", 1000)), ACCEPTED);
    assert_int_equal(store(value("deleted", 1000)), ACCEPTED);
    pass(400);
    read_meter();
    assert_int_equal((uint64_t)reading->held_ttl, 2 * 400 * SHARD_BYTES);
    assert_int_equal((uint64_t)reading->future, 2 * 600 * SHARD_BYTES);
    assert_int_equal(store(tombstone("deleted")), ACCEPTED);
    pass(5000);
    read_meter();
    assert_int_equal((uint64_t)reading->held, 5400 * SHARD_BYTES);
    assert_int_equal((uint64_t)reading->held_ttl, 1400 * SHARD_BYTES);
    assert_int_equal((uint64_t)reading->future, 0);
}

static void the_chunks_of_a_large_value_count_towards_the_future(void **state)
{
    struct sherd_request r = value("k", 1000);

    (void)state;
    r.shard = (struct sherd_bytes){NULL, 0};
    r.meta.flags = SHERD_META_LARGE;
    r.meta.size = 10 << 20;
    r.meta.checksum = (WALL_MS + MINUTE_MS) << 16;
    grant(1000000);
    assert_int_equal(store(r), REFUSED);
    grant(SHERD_CREDITS_MAX);
    assert_int_equal(store(r), ACCEPTED);
    pass(400);
    read_meter();
    assert_true(reading->future == UINT64_C(600) * (5 << 20) && reading->held_ttl == 0);
}

static void what_was_there_before_the_tenant_is_counted(void **state)
{
    (void)state;
    assign(0);
    assert_int_equal(store(value("k", 1000)), ACCEPTED);
    read_meter();
    pass(100);
    read_meter();
    assert_true(reading->writes == 0 && reading->future == 0);
    assert_int_equal((uint64_t)reading->held, 100 * SHARD_BYTES);
    assign(TENANT);
    read_meter();
    assert_true(reading->is_counting);
    sherd_meter_tick(&s->meter);
    read_meter();
    assert_false(reading->is_counting);
    assert_int_equal((uint64_t)reading->future, 900 * SHARD_BYTES);
}

static void a_dropped_partition_is_counted_no_more(void **state)
{
    (void)state;
    grant(SHERD_CREDITS_MAX);
    assert_int_equal(store(value("k", 1000)), ACCEPTED);
    s->node.stores.main->ops->drop_partition(s->node.stores.main, 0);
    s->node.states[0].incarnation++;
    sherd_meter_tick(&s->meter);
    read_meter();
    assert_true(reading->future == 0 && reading->bytes == 0 && reading->writes == A_WRITE);
}

static void changes_during_a_count_are_counted_once(void **state)
{
    enum { KEYS = 200 };
    struct sherd_inventory *inventory = &s->meter.list[0].inventory;
    char key[16];
    unsigned steps = 0;

    (void)state;
    grant(SHERD_CREDITS_MAX);
    for (unsigned i = 0; i < KEYS; i++) {
        snprintf(key, sizeof(key), "%u", i);
        assert_int_equal(store(value(key, 1000)), ACCEPTED);
    }
    s->node.states[0].incarnation++;
    do {
        sherd_inventory_step(inventory, &s->node.records, s->node.partitions.namespaces.list, 0);
        snprintf(key, sizeof(key), "%u", steps++);
        assert_int_equal(store(value(key, 500)), ACCEPTED);
    } while (inventory->is_counting);
    assert_in_range(steps, 10, KEYS);
    read_meter();
    assert_int_equal((uint64_t)reading->future, ((KEYS * 1000) - (steps * 500)) * SHARD_BYTES);
}

static void malformed_bodies_are_refused(void **state)
{
    const struct sherd_meter_request request = {.mode = SHERD_METER_OFF, .count = 2};
    static struct sherd_meter_result decoded;
    uint8_t body[SHERD_METER_RESULT_BYTES_MAX] = {0};
    size_t size = sherd_meter_request_encode(&request, body);

    (void)state;
    for (size_t cut = 0; cut <= size + 1; cut++)
        if (cut != size)
            assert_int_equal(send_meter((struct sherd_bytes){body, cut}), SHERD_REASON_BAD);
    body[0] = SHERD_METER_OFF + 1;
    assert_int_equal(send_meter((struct sherd_bytes){body, size}), SHERD_REASON_BAD);
    assert_int_equal(store(value("k", 0)), WAITS);
    read_meter();
    size = sherd_meter_result_encode(&result, body);
    for (size_t cut = 0; cut <= size + 1; cut++)
        assert_int_equal(sherd_meter_result_decode((struct sherd_bytes){body, cut}, &decoded),
                         cut == size ? 0 : -EBADMSG);
}

static void the_largest_bodies_fill_their_buffers(void **state)
{
    static const struct sherd_meter_request request = {.count = SHERD_METER_BUDGETS_MAX};
    static const struct sherd_meter_result all = {.count = SHERD_NAMESPACES_MAX};
    uint8_t body[SHERD_METER_RESULT_BYTES_MAX];

    (void)state;
    assert_int_equal(sherd_meter_request_encode(&request, body), SHERD_METER_REQUEST_BYTES_MAX);
    assert_int_equal(sherd_meter_result_encode(&all, body), SHERD_METER_RESULT_BYTES_MAX);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up_tenant, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_write_waits_for_the_first_budget),
        TEST(a_refused_write_leaves_nothing_and_costs_nothing),
        TEST(reads_deletes_and_repairs_need_no_credit),
        TEST(the_whole_price_must_be_covered_but_no_more),
        TEST(beyond_its_share_a_node_waits),
        TEST(a_late_budget_does_not_give_the_credit_again),
        TEST(an_aborted_write_is_taken_back),
        TEST(a_user_finishes_for_free_only_what_is_held),
        TEST(hedges_are_free_but_not_for_a_client_that_sends_nothing_else),
        TEST(every_way_of_a_user_to_a_value_is_a_read),
        TEST(byte_time_ends_at_the_expiry_or_the_delete),
        TEST(the_chunks_of_a_large_value_count_towards_the_future),
        TEST(what_was_there_before_the_tenant_is_counted),
        TEST(a_dropped_partition_is_counted_no_more),
        TEST(changes_during_a_count_are_counted_once),
        TEST(malformed_bodies_are_refused),
        TEST(the_largest_bodies_fill_their_buffers),
    };

    return cmocka_run_group_tests_name("metering", tests, NULL, NULL);
}
