/* The scrub: what it finds, and how fast it goes; and all else that looks through a slow disk. The
 * clock moves only where a test moves it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/unit/server/service/upkeep.h"

/* A committed value "k", whose shard fits its CRC or not. */
static void scrub_once(struct rig *rig) { sherd_scrub_tick(&rig->scrub); }

static void scan_once(struct rig *rig) { sherd_scan_step(&rig->scan); }

static void hold(bool rotten)
{
    struct sherd_request r = request_of(SHERD_PREPARE, 0);

    serve(r);
    r.kind = SHERD_COMMIT;
    serve(r);
    if (rotten) rot();
}

static void scrub_finds_what_has_rotted(void **state)
{
    (void)state;
    sherd_scrub_set_rate(&s->scrub, 1 << 20);
    hold(true);
    sherd_scrub_tick(&s->scrub);
    assert_int_equal(s->node.records.damage.shards, 1);
    assert_memory_equal(s->node.records.damage.keys.key[0], "k",
                        s->node.records.damage.keys.size[0]);
    assert_int_equal(s->node.queues.repair.count, 1);
    assert_false(held().entries[0].has_shard); /* so that a good one is taken in its place */
    s->scrub.memory_again_ms = 0;
    sherd_scrub_tick(&s->scrub);
    assert_int_equal(s->node.records.damage.shards, 1);
}

static void scrub_leaves_what_is_whole(void **state)
{
    (void)state;
    sherd_scrub_set_rate(&s->scrub, 1 << 20);
    hold(false);
    sherd_scrub_tick(&s->scrub);
    assert_int_equal(s->scrub.rounds, 1);
    assert_int_equal(s->node.records.damage.shards, 0);
    assert_int_equal(s->node.queues.repair.count, 0);
    assert_true(held().entries[0].has_shard);
}

static void scrub_keeps_to_its_rate(void **state)
{
    static uint8_t shard[64 << 10];
    char name[2] = "a";

    (void)state;
    sherd_scrub_set_rate(&s->scrub, sizeof(shard));
    for (; name[0] < 'k'; name[0]++) {
        struct sherd_request r = request_of(SHERD_PREPARE, 0);
        r.key = (struct sherd_bytes){name, 1};
        r.shard = (struct sherd_bytes){shard, sizeof(shard)};
        serve(r);
    }
    for (unsigned second = 1; second <= 5; second++) {
        for (unsigned i = 0; i < 10; i++) {
            sherd_scrub_tick(&s->scrub);
            s->node.clock.now_ms += 100;
        }
        assert_in_range(s->scrub.bytes / sizeof(shard), second - 1, second + 1);
    }
}

/* A disk that takes `disk_us` for each record; no other time passes. */
static uint64_t clock_us = 1, disk_us, records_read;
static const struct sherd_store_ops *quick_ops;

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker makes this name */
uint64_t __wrap_sherd_clock_now_us(void);
uint64_t __wrap_sherd_clock_now_us(void) { return clock_us; }
/* NOLINTEND(bugprone-reserved-identifier) */

static int slow_next(struct sherd_store *store, uint16_t partition,
                     const struct sherd_store_key *cursor, bool with_shards,
                     struct sherd_store_key *key, struct sherd_record *out)
{
    int rc = quick_ops->next(store, partition, cursor, with_shards, key, out);

    clock_us += disk_us;
    records_read += rc == 1;
    return rc;
}

static uint64_t read_by(void (*work)(struct rig *s), uint64_t each_us)
{
    struct sherd_store_ops slow_ops = *s->node.stores.main->ops;
    uint64_t before = records_read;

    quick_ops = s->node.stores.main->ops;
    slow_ops.next = slow_next;
    slow_ops.has_shards_at_hand = false;
    disk_us = each_us;
    s->node.stores.main->ops = &slow_ops;
    work(s);
    s->node.stores.main->ops = quick_ops;
    s->node.clock.now_ms += SHERD_TICK_MS;
    return records_read - before;
}

static uint64_t scrubbed_in_a_tick(uint64_t each_us) { return read_by(scrub_once, each_us); }

enum { KEYS = 50 };

static void hold_many(void)
{
    for (unsigned i = 0; i < KEYS; i++) {
        struct sherd_request r = request_of(SHERD_PREPARE, 0);
        char name = (char)('A' + i);
        r.key = (struct sherd_bytes){&name, 1};
        serve(r);
    }
}

static void scrub_holds_requests_up_only_briefly(void **state)
{
    (void)state;
    sherd_scrub_set_rate(&s->scrub, 1 << 20);
    hold_many();
    assert_int_equal(scrubbed_in_a_tick(1000), 5); /* a client has just written */
    s->node.clock.now_ms += MINUTE_MS;
    assert_int_equal(scrubbed_in_a_tick(1000), 20);
    assert_int_equal(scrubbed_in_a_tick(50000), 1); /* it goes on, however slow the disk */
    assert_int_equal(scrubbed_in_a_tick(0), KEYS - 5 - 20 - 1);
    assert_int_equal(s->scrub.rounds, 1);
}

static void so_does_the_walk(void **state)
{
    (void)state;
    hold_many();
    assert_int_equal(read_by(scan_once, 1000), 20);
    assert_int_equal(read_by(scan_once, 50000), 1);
    assert_int_equal(read_by(scan_once, 0), KEYS - 20 - 1);
}

static void list_a_page(struct rig *service)
{
    unsigned keys = 0;

    (void)service;
    assert_false(list(0, &keys).flags & SHERD_ANSWER_END);
}

static void so_do_all_pages_of_a_turn(void **state)
{
    (void)state;
    hold_many();
    for (int i = 0; i < 5; i++)
        assert_int_equal(read_by(list_a_page, 1000), 20);
    assert_int_equal(read_by(list_a_page, 1000), 1);
}

static void list_undecided(struct rig *service)
{
    const struct sherd_request r = {.kind = SHERD_LIST, .what = SHERD_LIST_UNDECIDED};
    struct sherd_answer a = {.kind = SHERD_PAGE};

    sherd_listing_answer(&service->listing, &r, &sherd_all_rights, &(struct sherd_writer_buffer){0},
                         &a);
    assert_false(a.flags & SHERD_ANSWER_END);
}

static void so_does_a_page_for_the_sweep(void **state)
{
    (void)state;
    hold_many();
    s->node.clock.now_ms += MINUTE_MS;
    assert_in_range(read_by(list_undecided, 10000), 1, 3);
}

static void digest_a_part(struct rig *service)
{
    const struct sherd_request r = {.kind = SHERD_LIST, .what = SHERD_LIST_DIGEST, .epoch = EPOCH};
    struct sherd_answer a = {.kind = SHERD_PAGE};
    struct sherd_digest digest = {0};

    sherd_listing_answer(&service->listing, &r, &sherd_all_rights, &(struct sherd_writer_buffer){0},
                         &a);
    assert_true(sherd_digest_decode(a.body, &digest));
    assert_true(digest.records > 0 && digest.last != UINT64_MAX);
}

static void so_does_a_digest(void **state)
{
    (void)state;
    hold_many();
    assert_int_equal(read_by(digest_a_part, 1000), 20);
    assert_int_equal(read_by(digest_a_part, 50000), 2);
}

static void scrubs_begin_anywhere_and_see_everything(void **state)
{
    enum { PARTITIONS = 4 };
    const struct sherd_scrub fresh = s->scrub;
    unsigned begun = 0;

    (void)state;
    hold(false);
    s->node.partitions.count = PARTITIONS;
    for (unsigned start = 0; start < PARTITIONS; start++) {
        s->scrub = fresh;
        s->node.clock.now_ms++;
        sherd_scrub_begin(&s->scrub, 1 << 20);
        begun |= 1u << s->scrub.at.partition;
        assert_int_equal(scrubbed_in_a_tick(0), 1);
        assert_int_equal(s->scrub.rounds, 1);
    }
    assert_int_equal(begun, (1u << PARTITIONS) - 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(scrub_finds_what_has_rotted),
        TEST(scrub_leaves_what_is_whole),
        TEST(scrub_keeps_to_its_rate),
        TEST(scrub_holds_requests_up_only_briefly),
        TEST(so_does_the_walk),
        TEST(so_do_all_pages_of_a_turn),
        TEST(so_does_a_page_for_the_sweep),
        TEST(so_does_a_digest),
        TEST(scrubs_begin_anywhere_and_see_everything),
    };

    return cmocka_run_group_tests_name("scrub", tests, NULL, NULL);
}
