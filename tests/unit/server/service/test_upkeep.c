/* What a service does without being asked: what one request makes it look at later, and the walk
 * over its store. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include <sherd/ecc.h>

#include "coord/operation/large/chunk.h"
#include "server/common/dead_page.h"
#include "tests/unit/server/service/upkeep.h"

#define LEN(a) (sizeof(a) / sizeof((a)[0]))

enum { GRACE_MS = 70000 };

static void an_undecided_entry_is_swept_by_the_slots_in_turn(void **state)
{
    struct sherd_queue_item item;
    uint64_t due_ms = s->node.clock.now_ms + SHERD_SWEEP_AFTER_MS + SLOT * SHERD_SWEEP_PER_SLOT_MS;

    (void)state;
    serve(request_of(SHERD_PREPARE, 0));
    assert_int_equal(s->node.queues.undecided.count, 1);
    assert_false(sherd_queue_pop_due(&s->node.queues.undecided, due_ms - 1, &item));
    assert_true(sherd_queue_pop_due(&s->node.queues.undecided, due_ms, &item));
    assert_int_equal(s->node.queues.repair.count, 0);
}

/* The undecided entries that are queued, taken off when they are due. Returns how many. */
static size_t take_undecided(uint64_t *hash)
{
    struct sherd_queue_item item;
    size_t count = 0;

    while (sherd_queue_pop_due(&s->node.queues.undecided, UINT64_MAX, &item)) {
        *hash = item.hash;
        count++;
    }
    return count;
}

static void serve_key(enum sherd_message_kind kind, const char *name)
{
    struct sherd_request r = request_of(kind, 0);

    r.key = (struct sherd_bytes){name, strlen(name)};
    serve(r);
}

static void what_the_queue_of_the_sweep_lost_is_found_at_once(void **state)
{
    const char *const names[] = {"a", "b", "c", "d", "e", "f", "g", "h"};
    uint64_t hash = 0;

    (void)state;
    sherd_scan_step(&s->scan); /* over nothing: the next one is due only after a pause */
    for (size_t i = 0; i < LEN(names); i++)
        serve_key(SHERD_PREPARE, names[i]);
    serve_key(SHERD_PREPARE, "lost");
    assert_int_equal(s->node.queues.undecided.count, LEN(names));
    for (size_t i = 0; i < LEN(names); i++)
        serve_key(SHERD_COMMIT, names[i]);
    sherd_scan_step(&s->scan);
    assert_int_equal(take_undecided(&hash), 1);
    assert_true(hash == sherd_hash_key(CLUSTER, "lost", 4));
}

static void what_is_queued_is_not_queued_twice(void **state)
{
    uint64_t hash = 0;

    (void)state;
    serve_key(SHERD_PREPARE, "a");
    for (unsigned i = 0; i < 3; i++) {
        s->node.queues.undecided_lost = true;
        s->node.clock.now_ms += MINUTE_MS;
        sherd_scan_step(&s->scan);
        s->node.clock.now_ms += MINUTE_MS;
        sherd_scan_step(&s->scan);
    }
    assert_int_equal(take_undecided(&hash), 1);
}

/* Else nothing would ever be, where there are always more than the queue has room for. */
static void what_was_found_is_listed_before_it_is_looked_for_again(void **state)
{
    struct sherd_queue_item item;

    (void)state;
    s->node.queues.undecided.count_max = 1;
    serve_key(SHERD_PREPARE, "a");
    serve_key(SHERD_PREPARE, "b");
    s->node.states[0].slot = SHERD_SLOTS_MAX - 1; /* the last in turn to finish what is found */
    for (unsigned waited_ms = 0;
         !sherd_queue_pop_due(&s->node.queues.undecided, s->node.clock.now_ms, &item);) {
        sherd_scan_step(&s->scan);
        s->node.clock.now_ms += SHERD_TICK_MS;
        waited_ms += SHERD_TICK_MS;
        assert_true(waited_ms < MINUTE_MS);
    }
}

static void a_commit_of_what_is_not_here_is_repaired(void **state)
{
    (void)state;
    serve(request_of(SHERD_COMMIT, 0));
    assert_int_equal(s->node.queues.repair.count, 1);
}

static void commit_with_mask(uint32_t acked)
{
    struct sherd_request r = request_of(SHERD_COMMIT, 0);

    serve(request_of(SHERD_PREPARE, 0));
    r.acked = acked;
    serve(r);
}

/* How many bytes of keys a page of those to be repaired has. `arrived`: pages, so far. */
static size_t list_repair(uint64_t arrived)
{
    struct sherd_request r = {.kind = SHERD_LIST, .what = SHERD_LIST_REPAIR, .since = arrived};
    struct sherd_answer a = {0};

    sherd_listing_answer(&s->listing, &r, &sherd_all_rights, NULL, &a);
    return a.body.size;
}

static void sweep_after(uint64_t ms)
{
    struct sherd_request r = {.kind = SHERD_LIST, .what = SHERD_LIST_UNDECIDED};
    struct sherd_answer a = {0};

    s->node.clock.now_ms += ms;
    sherd_listing_answer(&s->listing, &r, &sherd_all_rights, NULL, &a);
}

static void an_entry_is_overdue_from_its_sweep_until_it_is_decided(void **state)
{
    (void)state;
    serve_key(SHERD_PREPARE, "left");
    sweep_after(SHERD_SWEEP_AFTER_MS / 2);
    assert_false(sherd_work_queues_has_overdue(&s->node.queues));
    for (int i = 0; i < 10; i++) {
        sweep_after(i == 0 ? SHERD_SWEEP_AFTER_MS : 1000);
        assert_true(sherd_work_queues_has_overdue(&s->node.queues));
    }
    serve_key(SHERD_COMMIT, "left");
    sweep_after(MINUTE_MS);
    serve_key(SHERD_PREPARE, "new");
    assert_false(sherd_work_queues_has_overdue(&s->node.queues));
    s->node.clock.now_ms += MINUTE_MS; /* and nobody sweeps */
    assert_true(sherd_work_queues_has_overdue(&s->node.queues));
}

/* As after a restart, with more keys than two turns of the walk look at. */
static void what_the_queue_lost_is_overdue_only_until_it_is_decided(void **state)
{
    struct sherd_request old = request_of(SHERD_PREPARE, 5000);
    char key[16];

    (void)state;
    for (unsigned i = 0; i < 2000; i++) {
        snprintf(key, sizeof(key), "%u", i);
        serve_key(SHERD_PREPARE, key);
        serve_key(SHERD_COMMIT, key);
    }
    serve(old);
    s->node.queues.undecided_lost = true;
    sherd_scan_step(&s->scan);
    assert_true(sherd_work_queues_has_overdue(&s->node.queues));
    serve_key(SHERD_PREPARE, "new");
    serve(request_of(SHERD_COMMIT, 5000));
    sherd_scan_step(&s->scan);
    assert_false(sherd_work_queues_has_overdue(&s->node.queues));
}

static void a_page_of_repairs_is_sent_until_it_has_arrived(void **state)
{
    (void)state;
    commit_with_mask(6);
    assert_int_equal(s->node.queues.repair.count, 1);
    s->node.clock.now_ms += MINUTE_MS;
    assert_true(list_repair(0) > 0);
    assert_int_equal(s->node.queues.repair.count, 0);
    assert_true(list_repair(0) > 0);
    assert_int_equal(list_repair(1), 0);
}

static void the_lowest_holder_repairs_who_is_not_in_the_mask(void **state)
{
    (void)state;
    commit_with_mask(6); /* slots 1 and 2 */
    assert_int_equal(s->node.queues.repair.count, 1);
}

static void the_others_leave_it_to_it(void **state)
{
    (void)state;
    commit_with_mask(3); /* slots 0 and 1 */
    assert_int_equal(s->node.queues.repair.count, 0);
}

/* The walk, over one entry. */
enum what {
    VALUE,
    TOMBSTONE,
    EXPIRING,
    REPAIRED /* when it had expired */,
    SHED, /* at the others, when it was rebuilt */
    UNDECIDED,
    UNDECIDED_TOMBSTONE
};
enum { UNCLEAN = 1, FOLLOWS = 2 };
/* clang-format off */
static struct row {
    const char *name;
    enum what what;
    uint64_t age_ms, expired_ms; /* since its ballot, since its expiry */
    unsigned flags;
    const char *then; /* s: it has its shard; f: a round begins, after which it may be forgotten */
} rows[] = {
    {"a value stays",                        VALUE,       10 * MINUTE_MS, 0,             0, "s"},
    {"an old tombstone may go",              TOMBSTONE,   3 * MINUTE_MS,  0,             0, "f"},
    {"... not one that is in its round",     TOMBSTONE,   1000,           0,             0, "" },
    {"... nor while the epoch is not clean", TOMBSTONE,   3 * MINUTE_MS,  0,       UNCLEAN, "" },
    {"... nor where another slot leads",     TOMBSTONE,   3 * MINUTE_MS,  0,       FOLLOWS, "" },
    {"... nor an undecided one",    UNDECIDED_TOMBSTONE,  3 * MINUTE_MS,  0,             0, "" },
    {"an expired value's shard is freed",    EXPIRING,    3 * MINUTE_MS,  GRACE_MS,      0, "f"},
    {"... after a while, not before",        EXPIRING,    3 * MINUTE_MS,  GRACE_MS - 1,  0, "sf"},
    {"... and it is collected after a second", EXPIRING,  3 * MINUTE_MS,  999,           0, "s"},
    {"... nor at the end of time",           EXPIRING,    3 * MINUTE_MS,  WALL_MS + 1,   0, "s"},
    {"a repair of it brings no shard",       REPAIRED,    3 * MINUTE_MS,  GRACE_MS,      0, "f"},
    {"... and it stays as long as with one", REPAIRED,    3 * MINUTE_MS,  999,           0, "" },
    {"nor does a rebuild of what is shed",   SHED,        3 * MINUTE_MS,  0,             0, "" },
    {"what is undecided does not expire",    UNDECIDED,   3 * MINUTE_MS,  GRACE_MS,      0, "s"},
};
/* clang-format on */

static void put(const struct row *row)
{
    struct sherd_request r = request_of(SHERD_PREPARE, row->age_ms);

    if (row->what == TOMBSTONE || row->what == UNDECIDED_TOMBSTONE) {
        r.meta = (struct sherd_meta){.flags = SHERD_META_TOMBSTONE};
        r.shard = (struct sherd_bytes){NULL, 0};
    }
    if (row->what == EXPIRING || row->what == REPAIRED || row->what == UNDECIDED)
        r.meta.expires_ms = WALL_MS - row->expired_ms;
    if (row->what == REPAIRED || row->what == SHED) {
        r.kind = SHERD_INSERT;
        r.shard = (struct sherd_bytes){NULL, 0};
    }
    serve_then(r);
    r.kind = SHERD_COMMIT;
    if (row->what != UNDECIDED && row->what != UNDECIDED_TOMBSTONE) serve_then(r);
}

static void run_row(void **state)
{
    const struct row *row = *state;
    struct sherd_record record;
    char then[4] = "";

    assert_int_equal(set_up(NULL), 0);
    put(row);
    s->node.states[0].clean = !(row->flags & UNCLEAN);
    s->node.states[0].holders = row->flags & FOLLOWS ? 7 : 6;
    sherd_scan_step(&s->scan);
    record = held();
    assert_int_equal(record.count, 1); /* the walk alone lets nothing go */
    if (record.entries[0].has_shard) strcat(then, "s");
    if (s->node.queues.dead.count != 0) strcat(then, "f");
    assert_string_equal(then, row->then);
    tear_down(NULL);
}

static bool has_no_room(const struct sherd_store *store, size_t key_size, size_t shard_size,
                        bool use_reserve)
{
    (void)store, (void)key_size, (void)shard_size, (void)use_reserve;
    return false;
}

/* A turn that does not fit is undone, and would be tried again for ever. */
static void a_full_disk_frees_one_expired_shard_a_turn(void **state)
{
    const struct sherd_store_ops *memory = s->node.stores.main->ops;
    struct sherd_store_ops full_disk = *memory;
    struct sherd_store_stats stats;

    (void)state;
    for (const char *key = "abc"; *key; key++) {
        struct sherd_request r = request_of(SHERD_PREPARE, 3 * MINUTE_MS);
        r.key = (struct sherd_bytes){key, 1};
        r.meta.expires_ms = WALL_MS - GRACE_MS;
        serve_then(r);
        r.kind = SHERD_COMMIT;
        serve_then(r);
    }
    full_disk.has_room = has_no_room;
    full_disk.limit = NULL;
    for (unsigned left = 3; left-- > 0;) {
        s->node.stores.main->ops = &full_disk;
        sherd_scan_step(&s->scan);
        s->node.stores.main->ops = memory;
        memory->stats(s->node.stores.main, &stats);
        assert_int_equal(stats.shards, left);
    }
}

static void many_tombstones_are_found_fast(void **state)
{
    enum { MANY = 2000 };
    char name[16];

    (void)state;
    s->node.queues.dead.count_max = MANY;
    for (unsigned i = 0; i < MANY; i++) {
        struct sherd_request r = request_of(SHERD_PREPARE, 3 * MINUTE_MS);
        r.key = (struct sherd_bytes){name, (size_t)snprintf(name, sizeof(name), "%u", i)};
        r.meta = (struct sherd_meta){.flags = SHERD_META_TOMBSTONE};
        r.shard = (struct sherd_bytes){NULL, 0};
        serve_then(r);
        r.kind = SHERD_COMMIT;
        serve_then(r);
    }
    s->node.states[0].holders = 6;
    for (int i = 0; i < 2; i++) /* the first one sees how many there are */
        sherd_scan_step(&s->scan);
    assert_int_equal(s->node.queues.dead.count, MANY);
}

/* How many chunks the next walk lists, when the upload of the one there is could last until
 * `ended_ms` ago. */
static size_t chunks_due(int64_t ended_ms, bool all, uint32_t holders)
{
    uint64_t stamp = (WALL_MS - SHERD_CLOCK_AHEAD_MAX_MS - (uint64_t)ended_ms) << 16;
    struct sherd_chunk chunk = {
        .stamp = stamp, .client = 1, .owner = {"k", 1}
    };
    struct sherd_request r = request_of(SHERD_PREPARE, MINUTE_MS);
    uint8_t key[SHERD_KEY_BYTES_MAX];
    size_t count = 0;

    assert_int_equal(set_up(NULL), 0);
    r.key = (struct sherd_bytes){key, sherd_chunk_key(&chunk, key)};
    serve(r);
    r.kind = SHERD_COMMIT;
    serve(r);
    s->scan.main.all_chunks = all;
    s->scan.main.previous_ms = WALL_MS - 1000;
    s->node.states[0].holders = holders;
    sherd_scan_step(&s->scan);
    count = s->node.queues.chunks.count;
    tear_down(NULL);
    return count;
}

static void chunks_are_looked_after_when_their_upload_has_ended(void **state)
{
    (void)state;
    assert_int_equal(chunks_due(-MINUTE_MS, true, 6), 0);     /* it may go on */
    assert_int_equal(chunks_due(1, false, 6), 1);             /* it must have ended */
    assert_int_equal(chunks_due(1, false, 7), 0);             /* another holder leads */
    assert_int_equal(chunks_due(3 * MINUTE_MS, false, 6), 0); /* long ago: now and then */
    assert_int_equal(chunks_due(3 * MINUTE_MS, true, 6), 1);
}

static void delete_key(void)
{
    struct sherd_request r = request_of(SHERD_PREPARE, 1);

    r.meta = (struct sherd_meta){.flags = SHERD_META_TOMBSTONE};
    r.shard = (struct sherd_bytes){NULL, 0};
    serve(r);
    r.kind = SHERD_COMMIT;
    serve(r);
}

/* Does what the background thread does with the one batch of LIST DEAD. */
static void collect(void)
{
    struct sherd_request r = {.kind = SHERD_LIST, .what = SHERD_LIST_DEAD};
    struct sherd_answer a = {0};
    struct sherd_dead_batch batch;

    sherd_listing_answer(&s->listing, &r, &sherd_all_rights, NULL, &a);

    struct sherd_bytes_reader page = sherd_bytes_read(a.body);
    assert_true(sherd_dead_take(&page, &batch));
    r = (struct sherd_request){
        .slot = SLOT, .epoch = batch.epoch, .since = batch.number, .body = batch.items};
    r.kind = SHERD_CONFIRM;
    serve(r);
    assert_false(held().entries[0].has_shard);
    r.kind = SHERD_FORGET;
    serve(r);
    assert_int_equal(held().count, 0);
}

/* Its clock is an hour ahead when it forgets a tombstone, and is then set right. */
static void a_clock_that_was_ahead_refuses_no_writes(void **state)
{
    (void)state;
    s->node.states[0].holders = 6;
    delete_key();
    s->node.clock.wall_ms += 60 * MINUTE_MS;
    collect();
    /* Above it, not at it: an ABORT that comes late must not hear that nothing has happened. */
    assert_true(sherd_ballot_compare(s->node.states[0].floor, request_of(SHERD_ABORT, 1).ballot) >
                0);
    s->node.clock.wall_ms = WALL_MS;
    serve(request_of(SHERD_PREPARE, 0));
    assert_int_equal(held().count, 1);
}

static void a_write_below_the_floor_is_refused_and_lengthens_the_pause(void **state)
{
    (void)state;
    s->node.states[0].holders = 6;
    delete_key();
    collect();
    serve(request_of(SHERD_PREPARE, 2));
    assert_int_equal(held().count, 0);
    assert_true(sherd_work_queues_pause_ms(&s->node.queues, 0) > SHERD_COLLECT_PAUSE_MS);
}

static void an_expired_value_is_collected_like_a_tombstone(void **state)
{
    (void)state;
    put(&(struct row){.what = EXPIRING, .age_ms = 5000, .expired_ms = 1000});
    s->node.states[0].holders = 6;
    sherd_scan_step(&s->scan);
    collect();
}

static void a_lone_promise_goes_after_the_pause(void **state)
{
    (void)state;
    s->node.queues.bounds.count_max = 8;
    serve(request_of(SHERD_PROMISE, 0));
    sherd_scan_step(&s->scan);
    assert_false(sherd_ballot_is_zero(held().promised));
    s->node.clock.now_ms += SHERD_COLLECT_PAUSE_MS;
    sherd_scan_step(&s->scan);
    assert_true(sherd_ballot_is_zero(held().promised));
    serve(request_of(SHERD_PREPARE, 1));
    assert_int_equal(held().count, 0);
}

static struct sherd_digest digest_in(uint64_t first, const struct sherd_digest_range *range)
{
    struct sherd_request r = {
        .kind = SHERD_LIST, .what = SHERD_LIST_DIGEST, .since = first, .partition = 0};
    struct sherd_answer a = {0};
    struct sherd_digest out;
    uint8_t body[SHERD_DIGEST_RANGE_BYTES];

    if (range) r.body = (struct sherd_bytes){body, sherd_digest_range_encode(range, body)};
    sherd_listing_answer(&s->listing, &r, &sherd_all_rights, NULL, &a);
    assert_true(sherd_digest_decode(a.body, &out));
    return out;
}

static struct sherd_digest digest_of(uint64_t first, const uint64_t *last)
{
    return digest_in(first, last ? &(struct sherd_digest_range){*last, UINT64_MAX} : NULL);
}

static void a_digest_tells_versions_and_shards(void **state)
{
    uint64_t hash = sherd_hash_key(CLUSTER, "k", 1), before = hash - 1;
    struct sherd_digest digest;

    (void)state;
    assert_int_equal(digest_of(0, NULL).count, 0);
    serve(request_of(SHERD_PREPARE, 0));
    assert_int_equal(digest_of(0, NULL).count, 0); /* what is undecided does not count */
    serve(request_of(SHERD_COMMIT, 0));
    digest = digest_of(0, NULL);
    assert_int_equal(digest.count, 1);
    assert_true(digest.last == UINT64_MAX);
    assert_int_equal(digest_of(hash, &hash).count, 1); /* both ends are in */
    assert_int_equal(digest_of(0, &before).count, 0);
    assert_true(digest_of(0, &before).last == before);
    assert_int_equal(digest_of(hash + 1, NULL).count, 0);

    struct sherd_record record = held();
    struct sherd_store_key key = {
        0, hash, {"k", 1}
    };
    s->node.stores.main->ops->strip(s->node.stores.main, &key, record.entries[0].handle);
    assert_true(digest_of(0, NULL).sum != digest.sum);
}

static void a_digest_has_what_is_without_shards_unless_it_is_deleted(void **state)
{
    static const uint8_t flags[] = {SHERD_META_LOST, SHERD_META_TOMBSTONE};

    (void)state;
    for (size_t i = 0; i < LEN(flags); i++) {
        struct sherd_request r = request_of(SHERD_PREPARE, LEN(flags) - i);

        r.meta = (struct sherd_meta){.flags = flags[i]};
        r.shard = (struct sherd_bytes){NULL, 0};
        serve(r);
        serve(request_of(SHERD_COMMIT, LEN(flags) - i));
        assert_int_equal(digest_of(0, NULL).count, flags[i] != SHERD_META_TOMBSTONE);
    }
}

static void digests_of_many_keys_are_cut_and_miss_none(void **state)
{
    enum { MORE = 10 };
    struct sherd_digest first, rest;
    char name[16];

    (void)state;
    for (unsigned i = 0; i < SHERD_DIGEST_RECORDS + MORE; i++) {
        snprintf(name, sizeof(name), "%u", i);
        serve_key(SHERD_PREPARE, name);
        serve_key(SHERD_COMMIT, name);
    }
    first = digest_of(0, NULL);
    assert_int_equal(first.count, SHERD_DIGEST_RECORDS);
    rest = digest_of(first.last + 1, NULL);
    assert_int_equal(rest.count, MORE);
    assert_true(rest.last == UINT64_MAX);
    /* Another node, with fewer records, has chosen all as one range. */
    assert_int_equal(digest_of(0, &rest.last).count, SHERD_DIGEST_RECORDS + MORE);
}

static void a_digest_leaves_out_a_key_that_is_being_written(void **state)
{
    struct sherd_digest_range range = {UINT64_MAX, (WALL_MS - 1000) << 16};

    (void)state;
    serve(request_of(SHERD_PREPARE, 2000));
    serve(request_of(SHERD_COMMIT, 2000));
    assert_int_equal(digest_in(0, &range).count, 1);
    serve(request_of(SHERD_PREPARE, 0)); /* others may have its COMMIT already */
    assert_int_equal(digest_in(0, &range).count, 0);
    serve(request_of(SHERD_COMMIT, 0));
    assert_int_equal(digest_in(0, &range).sum, 0);
    assert_int_equal(digest_in(0, &range).records, 1);
}

/* JSON can say a zero byte, and most readers refuse it. */
static void stats_name_a_damaged_key_with_a_zero_byte_in_hexadecimal(void **state)
{
    char *text = NULL;

    (void)state;
    memcpy(s->node.records.damage.keys.key[0], "a\0b", 3);
    s->node.records.damage.keys.size[0] = 3;
    text = sherd_node_stats_json(&s->stats, &sherd_all_rights);
    assert_non_null(strstr(text, "\"0x610062\""));
    free(text);
}

static void a_suspected_shard_is_named_and_kept(void **state)
{
    struct sherd_request r = request_of(SHERD_PREPARE, 0);
    char *text = NULL;

    (void)state;
    serve(request_of(SHERD_PREPARE, 1000));
    r.flags = SHERD_ONE_SHOT; /* the same bit */
    serve(r);
    r.kind = SHERD_READ;
    r.flags = SHERD_SUSPECT;
    serve(r);
    serve(r);
    r.key = (struct sherd_bytes){"none", 4};
    serve(r);
    text = sherd_node_stats_json(&s->stats, &sherd_all_rights);
    assert_non_null(strstr(text, "\"suspect\":{\"reports\":2,\"keys\":[\"k\"]}"));
    free(text);
    assert_true(held().entries[0].has_shard);
}

int main(void)
{
#define ALONE(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)
    const struct CMUnitTest alone[] = {
        ALONE(an_undecided_entry_is_swept_by_the_slots_in_turn),
        ALONE(what_the_queue_of_the_sweep_lost_is_found_at_once),
        ALONE(what_is_queued_is_not_queued_twice),
        ALONE(what_was_found_is_listed_before_it_is_looked_for_again),
        ALONE(a_commit_of_what_is_not_here_is_repaired),
        ALONE(an_entry_is_overdue_from_its_sweep_until_it_is_decided),
        ALONE(what_the_queue_lost_is_overdue_only_until_it_is_decided),
        ALONE(a_page_of_repairs_is_sent_until_it_has_arrived),
        ALONE(the_lowest_holder_repairs_who_is_not_in_the_mask),
        ALONE(the_others_leave_it_to_it),
        ALONE(a_full_disk_frees_one_expired_shard_a_turn),
        ALONE(many_tombstones_are_found_fast),
        ALONE(a_clock_that_was_ahead_refuses_no_writes),
        cmocka_unit_test(chunks_are_looked_after_when_their_upload_has_ended),
        ALONE(a_suspected_shard_is_named_and_kept),
        ALONE(stats_name_a_damaged_key_with_a_zero_byte_in_hexadecimal),
        ALONE(an_expired_value_is_collected_like_a_tombstone),
        ALONE(a_lone_promise_goes_after_the_pause),
        ALONE(a_write_below_the_floor_is_refused_and_lengthens_the_pause),
        ALONE(a_digest_tells_versions_and_shards),
        ALONE(a_digest_has_what_is_without_shards_unless_it_is_deleted),
        ALONE(digests_of_many_keys_are_cut_and_miss_none),
        ALONE(a_digest_leaves_out_a_key_that_is_being_written),
    };
    struct CMUnitTest tests[LEN(rows) + LEN(alone)] = {0};

    for (size_t i = 0; i < LEN(rows); i++)
        tests[i] = (struct CMUnitTest){
            .name = rows[i].name, .test_func = run_row, .initial_state = &rows[i]};
    memcpy(&tests[LEN(rows)], alone, sizeof(alone));
    return cmocka_run_group_tests_name("upkeep", tests, NULL, NULL);
}
