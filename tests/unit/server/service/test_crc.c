/* What a node does about shards that do not fit their CRC. The scrub: test_scrub.c. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <sherd/ecc.h>

#include "tests/unit/server/service/upkeep.h"

static void serve_damaged(struct sherd_request r)
{
    r.crc = sherd_crc32c(r.shard.data, r.shard.size) + 1;
    serve_as_it_is(r);
}

static struct sherd_request insert(void)
{
    struct sherd_request r = request_of(SHERD_INSERT, 0);

    r.flags = SHERD_COMMITTED;
    return r;
}

static void a_damaged_prepare_is_refused_for_good(void **state)
{
    (void)state;
    serve_damaged(request_of(SHERD_PREPARE, 0));
    assert_int_equal(s->node.counters.damaged, 1);
    serve(request_of(SHERD_PREPARE, 0));
    assert_int_equal(held().count, 0);
}

static void so_is_an_empty_one(void **state)
{
    struct sherd_request r = request_of(SHERD_PREPARE, 0);

    (void)state;
    r.meta.size = 0;
    r.shard.size = 0;
    serve_damaged(r);
    assert_int_equal(held().count, 0);
}

static void a_damaged_insert_replaces_nothing(void **state)
{
    (void)state;
    serve(request_of(SHERD_PREPARE, 1));
    serve_damaged(insert());
    assert_int_equal(s->node.counters.damaged, 1);
    assert_int_equal(held().count, 1);
    assert_false(held().entries[0].committed);
}

/* What it passes over may only go where the proposal takes its place. */
static void a_damaged_proposal_drops_nothing(void **state)
{
    struct sherd_request proposal = request_of(SHERD_PREPARE, 0);

    (void)state;
    serve(request_of(SHERD_PREPARE, 1));
    proposal.flags = SHERD_ONE_SHOT | SHERD_WITH_EXPECT;
    serve_damaged(proposal);
    assert_int_equal(s->node.counters.damaged, 1);
    assert_int_equal(held().count, 1);
}

static void hold_what_has_rotted(void)
{
    serve(insert());
    rot();
}

/* Once found, it is replaced by an INSERT. */
static void is_found_by(enum sherd_message_kind kind, uint8_t flags)
{
    struct sherd_request r = request_of(kind, 0);

    hold_what_has_rotted();
    r.flags = flags;
    r.ballot.clock++;
    serve(r);
    assert_int_equal(s->node.records.damage.shards, 1);
    assert_int_equal(s->node.queues.repair.count, 1);
    serve(insert());
    assert_memory_equal(held().entries[0].shard.data, "x", 1);
}

static void a_check_finds_what_has_rotted(void **state)
{
    (void)state;
    is_found_by(SHERD_READ, SHERD_CHECK | SHERD_UNNOTICED);
}

static void a_promise_finds_what_has_rotted(void **state)
{
    (void)state;
    is_found_by(SHERD_PROMISE, SHERD_WITH_SHARD);
}

/* Its reader will: twice would only be slower. */
static void a_read_from_memory_checks_nothing(void **state)
{
    struct sherd_request r = request_of(SHERD_READ, 0);

    (void)state;
    hold_what_has_rotted();
    r.flags = SHERD_WITH_SHARD;
    serve(r);
    assert_int_equal(s->node.records.damage.shards, 0);
}

static void a_disk_is_not_read_for_a_repairs_check(void **state)
{
    static struct sherd_store_ops as_a_disk;
    struct sherd_request r = request_of(SHERD_READ, 0);

    (void)state;
    as_a_disk = *s->node.stores.main->ops;
    as_a_disk.has_shards_at_hand = false;
    s->node.stores.main->ops = &as_a_disk;
    hold_what_has_rotted();
    r.flags = SHERD_CHECK | SHERD_UNNOTICED;
    serve(r);
    assert_int_equal(s->node.records.damage.shards, 0);
    r.flags = SHERD_CHECK;
    serve(r);
    assert_int_equal(s->node.records.damage.shards, 1);
}

static void one_message_has_only_so_much_checked(void **state)
{
    enum { SIZE = 256 << 10, CHECKED = SHERD_REPLY_FULL_BYTES / SIZE + 1, REFUSED = 3 };
    static const uint8_t shard[SIZE];
    struct sherd_router_reply reply = {0};
    struct sherd_request r = insert();

    (void)state;
    r.shard = (struct sherd_bytes){shard, SIZE};
    serve(r);
    r = request_of(SHERD_READ, 0);
    r.flags = SHERD_CHECK;
    sherd_key_requests_locate(&s->keys, &r, 1);
    for (unsigned i = 0; i < CHECKED + REFUSED; i++)
        sherd_requests_serve(&s->requests, &r, &sherd_all_rights, false, NULL, &reply);
    assert_int_equal(s->node.counters.reply_full, REFUSED);
    sherd_router_reply_fini(&reply);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_damaged_prepare_is_refused_for_good),  TEST(so_is_an_empty_one),
        TEST(a_damaged_insert_replaces_nothing),      TEST(a_damaged_proposal_drops_nothing),
        TEST(a_check_finds_what_has_rotted),          TEST(a_promise_finds_what_has_rotted),
        TEST(a_read_from_memory_checks_nothing),      TEST(one_message_has_only_so_much_checked),
        TEST(a_disk_is_not_read_for_a_repairs_check),
    };

    return cmocka_run_group_tests_name("crc", tests, NULL, NULL);
}
