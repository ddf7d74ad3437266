/* What a service with a store on disk knows again after a restart, and after a sync that failed. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include <sherd/ecc.h>

#include "client/base/clock.h"
#include "coord/membership/map_codec.h"
#include "coord/membership/newcomer.h"
#include "server/node/rollback.h"
#include "server/store/disk/engine.h"
#include "tests/support/fake_map.h"
#include "tests/support/folder.h"
#include "tests/unit/server/service/rig.h"

enum { PARTITIONS = 2, NODES = 3, LIFE = 77 };

static struct rig *s;
static struct sherd_conf conf;
static struct sherd_signals signals;
static char folder[64];
static struct sherd_map *map; /* partition i's slot n is held by node (i + n) % 3; this is node 0 */

/* The process begins: nothing is known but what the store has. */
static int begin(uint64_t incarnation)
{
    memset(&signals, 0, sizeof(signals));
    s = rig_new(&conf, incarnation, &signals);
    assert_non_null(s);
    s->node.clock.now_ms = 100000;
    s->node.clock.wall_ms = UINT64_C(1700000000000);
    sherd_budget_set(&s->budget, conf.max_memory_bytes);
    return sherd_local_node_open(&s->node, &conf, NULL, s->budget.bytes);
}

static void end(void) { rig_free(s); }

static void again(uint64_t incarnation)
{
    end();
    assert_int_equal(begin(incarnation), 0);
}

static int set_up(void **state)
{
    (void)state;
    snprintf(folder, sizeof(folder), "%s/sherd-notes-XXXXXX",
             access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp");
    if (!mkdtemp(folder)) return -1;
    conf = (struct sherd_conf){.store = "lmdb", .self = 0, .partitions = PARTITIONS};
    snprintf(conf.state_dir, sizeof(conf.state_dir), "%s", folder);
    map = fake_map(PARTITIONS, NODES);
    map->nodes[0].incarnation = LIFE;
    return begin(LIFE);
}

static int tear_down(void **state)
{
    (void)state;
    end();
    free(map);
    return folder_remove(folder);
}

static void serve(struct sherd_request r, bool is_local)
{
    struct sherd_router_reply reply = {0};

    r.shard_frame = -1;
    sherd_key_requests_locate(&s->keys, &r, 1);
    sherd_requests_serve(&s->requests, &r, &sherd_all_rights, is_local, NULL, &reply);
    sherd_router_reply_fini(&reply);
}

static void seal(void)
{
    uint8_t *bytes = NULL;
    struct sherd_request r = {.kind = SHERD_SEAL, .body = fake_encode(map, &bytes)};

    serve(r, true);
    free(bytes);
}

static void seal_next_epoch(uint16_t partition)
{
    map->version++;
    map->partitions[partition].epoch++;
    map->partitions[partition].open[0].epoch++;
    map->predecessor = s->node.partitions.hash;
    seal();
}

static void a_memory_keeps_its_name(void **state)
{
    (void)state;
    assert_false(s->node.metadata.kept);
    assert_int_equal(s->node.partitions.incarnation, LIFE);
    again(LIFE + 1);
    assert_true(s->node.metadata.kept);
    assert_int_equal(s->node.partitions.incarnation, LIFE);
    assert_true(s->node.queues.undecided_lost); /* what was to be swept is looked for */
}

static void the_map_that_was_sealed_is_there_again(void **state)
{
    size_t size;

    (void)state;
    seal();
    size = s->node.metadata.map_size;
    assert_true(size > 0);
    assert_int_equal(sherd_metadata_sync(&s->node.metadata), 0);
    again(LIFE + 1);
    assert_int_equal(s->node.metadata.map_size, size);
    assert_int_equal(s->node.partitions.version, map->version);
    assert_int_equal(s->node.partitions.live, map->live);
    assert_int_equal(s->node.states[0].incarnation, map->partitions[0].incarnation[0]);
    assert_true(s->node.states[0].voter);
    assert_int_equal(sherd_partitions_check(&s->node.partitions, 0, map->partitions[0].epoch, 0),
                     SHERD_REASON_NONE);
}

static void a_map_is_written_once(void **state)
{
    (void)state;
    seal();
    assert_int_equal(sherd_metadata_sync(&s->node.metadata), 0);
    seal();
    assert_false(s->node.metadata.map_unsaved);
}

static void a_seal_that_was_not_synced_is_none(void **state)
{
    (void)state;
    seal();
    again(LIFE + 1);
    assert_int_equal(s->node.partitions.version, 0);
    assert_int_equal(s->node.metadata.map_size, 0);
}

/* Of partition 1, as a round of garbage collection does. */
static void raise_floor(struct rig *rig, struct sherd_ballot to)
{
    rig->node.states[1].floor = to;
    rig->node.states[1].collection.fence = (struct sherd_fence){.confirmed = 3, .collected = 2};
    sherd_metadata_keep_floor(&rig->node.metadata, 1);
}

static void a_floor_never_sinks(void **state)
{
    struct sherd_ballot floor = {.clock = 1, .epoch = 1};

    (void)state;
    seal();
    floor.epoch = s->node.states[1].epoch;
    raise_floor(s, floor);
    assert_int_equal(sherd_metadata_sync(&s->node.metadata), 0);
    again(LIFE + 1);
    assert_true(sherd_ballot_equal(s->node.states[1].floor, floor));
    assert_int_equal(s->node.states[1].collection.fence.confirmed, 3);
    assert_int_equal(s->node.states[1].collection.fence.collected, 2);
    assert_int_equal(s->node.states[0].floor.clock, 0);
}

static void what_was_forgotten_stays_forgotten(void **state)
{
    uint32_t incarnation;

    (void)state;
    seal();
    incarnation = s->node.states[0].incarnation;
    sherd_records_forget(&s->node.records, 0);
    assert_int_equal(signals.forgotten_slots[0], 0); /* the keeper may not hear of it yet */
    assert_int_equal(sherd_metadata_sync(&s->node.metadata), 0);
    assert_int_equal(signals.forgotten_slots[0], incarnation);
    again(LIFE + 1);
    assert_int_equal(s->node.states[0].incarnation, 0);
    assert_int_equal(signals.forgotten_slots[0], incarnation);
    assert_int_equal(sherd_partitions_check(&s->node.partitions, 0, map->partitions[0].epoch, 0),
                     SHERD_REASON_STRANGER);
    assert_true(s->node.states[1].incarnation != 0);
}

static void end_rebuild(uint16_t i)
{
    sherd_signals_set_rebuilt(&signals, i, s->node.states[i].epoch, s->node.states[i].incarnation);
}

static bool was_rebuilt(uint16_t i)
{
    return sherd_signals_was_rebuilt(&signals, i, s->node.states[i].epoch,
                                     s->node.states[i].incarnation);
}

static void a_rebuild_is_saved_in_the_next_turn(void **state)
{
    (void)state;
    assert_false(was_rebuilt(0)); /* no slot yet */
    seal();
    assert_int_equal(sherd_metadata_sync(&s->node.metadata), 0);
    end_rebuild(1);
    assert_int_equal(sherd_metadata_sync(&s->node.metadata), 0);
    for (int starts = 0; starts < 2; starts++) {
        again(LIFE + 1);
        assert_false(was_rebuilt(0));
        assert_true(was_rebuilt(1));
    }
}

/* The background may not have heard of the newer map yet. */
static void a_rebuild_is_not_saved_for_the_next_epoch(void **state)
{
    (void)state;
    seal();
    end_rebuild(0);
    end_rebuild(1);
    assert_int_equal(sherd_metadata_sync(&s->node.metadata), 0);
    seal_next_epoch(0);
    assert_int_equal(sherd_metadata_sync(&s->node.metadata), 0);
    again(LIFE + 1);
    assert_false(was_rebuilt(0));
    assert_true(was_rebuilt(1));
}

static void a_rebuild_that_was_forgotten_is_none(void **state)
{
    uint32_t incarnation;

    (void)state;
    seal();
    end_rebuild(0);
    incarnation = s->node.states[0].incarnation;
    sherd_records_forget(&s->node.records, 0);
    assert_int_equal(sherd_metadata_sync(&s->node.metadata), 0);
    again(LIFE + 1);
    assert_false(sherd_signals_was_rebuilt(&signals, 0, s->node.states[0].epoch, incarnation));
    assert_false(was_rebuilt(0));
}

/* As after a sync that failed: memory and store are what they were before the turn. */
static void what_was_undone_is_forgotten_in_memory_too(void **state)
{
    uint64_t version;

    (void)state;
    seal();
    assert_int_equal(sherd_metadata_sync(&s->node.metadata), 0);
    version = s->node.partitions.version;
    seal_next_epoch(0);
    raise_floor(s, (struct sherd_ballot){.clock = 1, .epoch = s->node.states[1].epoch});
    assert_int_equal(s->node.partitions.version, version + 1);
    assert_int_equal(sherd_metadata_restore(&s->node.metadata), 0);
    assert_int_equal(s->node.partitions.version, version);
    assert_int_equal(s->node.states[0].epoch, version);
    assert_int_equal(s->node.states[1].floor.clock, 0);
    assert_false(s->node.metadata.unsaved || s->node.metadata.map_unsaved);
}

static const struct sherd_store_ops *disk_ops;

/* A disk on which a small write succeeds, so that the store has no fault. */
static int save_no_map(struct sherd_store *store, enum sherd_store_note note,
                       struct sherd_bytes bytes)
{
    return note == SHERD_NOTE_MAP ? -EDQUOT : disk_ops->save(store, note, bytes);
}

static void who_could_not_keep_a_map_says_so_until_it_keeps_one(void **state)
{
    static struct sherd_store_ops ops;

    (void)state;
    disk_ops = s->node.stores.main->ops;
    ops = *disk_ops;
    ops.save = save_no_map;
    s->node.stores.main->ops = &ops;
    assert_int_equal(sherd_metadata_refusal(&s->node.metadata), 0);
    seal();
    assert_int_equal(sherd_metadata_sync(&s->node.metadata), -EDQUOT);
    assert_int_equal(sherd_metadata_restore(&s->node.metadata), 0);
    assert_int_equal(sherd_metadata_sync(&s->node.metadata), 0);
    assert_int_equal(sherd_metadata_refusal(&s->node.metadata), -EDQUOT);
    s->node.stores.main->ops = disk_ops;
    seal();
    assert_int_equal(sherd_metadata_sync(&s->node.metadata), 0);
    assert_int_equal(s->node.partitions.version, map->version);
    assert_int_equal(sherd_metadata_refusal(&s->node.metadata), 0);
}

static void what_is_live_stays_live(void **state)
{
    (void)state;
    map->live = 0;
    seal();
    assert_int_equal(sherd_metadata_sync(&s->node.metadata), 0);
    serve((struct sherd_request){.kind = SHERD_LIVE, .since = map->version}, true);
    assert_int_equal(s->node.partitions.live, map->version);
    assert_int_equal(sherd_metadata_restore(&s->node.metadata),
                     0); /* as after a sync that failed */
    assert_int_equal(s->node.partitions.live, map->version);
    /* The next turn, which may store a write of that epoch. */
    assert_int_equal(sherd_metadata_sync(&s->node.metadata), 0);
    again(LIFE + 1);
    assert_int_equal(s->node.partitions.live, map->version);
}

static uint64_t seen_after_restart(void)
{
    s->node.metadata.unsaved = true;
    assert_int_equal(sherd_metadata_sync(&s->node.metadata), 0);
    again(LIFE + 1);
    return signals.seen;
}

static void who_had_repairs_to_do_looks_at_everything(void **state)
{
    struct sherd_store_key key = {
        0, 7, {"k", 1}
    };

    (void)state;
    signals.seen = 1234;
    assert_int_equal(seen_after_restart(), 1234);
    signals.seen = 2345;
    sherd_work_queues_repair_later(&s->node.queues, &key, 0);
    assert_int_equal(seen_after_restart(), 0);
    signals.seen = 3456;
    signals.backlog = 1;
    assert_int_equal(seen_after_restart(), 0);
    signals.seen = 4567;
    signals.rescan_asked[3] = 1;
    assert_int_equal(seen_after_restart(), 0);
    signals.seen = 5678;
    assert_int_equal(seen_after_restart(), 5678);
}

static void whose_clock_was_ahead_looks_at_everything(void **state)
{
    (void)state;
    signals.seen = (sherd_clock_wall_ms_now() + 3600000) << 16;
    assert_int_equal(seen_after_restart(), 0);
}

static void an_idle_node_says_now_and_then_that_it_missed_nothing(void **state)
{
    (void)state;
    signals.seen = 1;
    assert_int_equal(sherd_metadata_sync(&s->node.metadata), 0);
    signals.seen = 2;
    assert_int_equal(sherd_metadata_sync(&s->node.metadata), 0); /* too early for that alone */
    s->node.clock.now_ms += 10000;
    signals.seen = 3;
    assert_int_equal(sherd_metadata_sync(&s->node.metadata), 0);
    signals.seen = 4;
    assert_int_equal(sherd_metadata_sync(&s->node.metadata), 0);
    again(LIFE + 1);
    assert_int_equal(signals.seen, 3);
}

static void another_nodes_store_is_refused(void **state)
{
    char mine[96], theirs[96];

    (void)state;
    end();
    snprintf(mine, sizeof(mine), "%s/store-0", folder);
    snprintf(theirs, sizeof(theirs), "%s/store-1", folder);
    assert_int_equal(rename(mine, theirs), 0);
    conf.self = 1;
    s = NULL;
    assert_int_equal(begin(LIFE + 1), -EPROTO); /* node 0, says who calls */
}

static void what_is_damaged_is_set_aside(void **state)
{
    char path[96];

    (void)state;
    snprintf(path, sizeof(path), "%s/store-0/data", folder);
    for (uint64_t life = LIFE + 1; life <= LIFE + 2; life++) {
        end();
        assert_int_equal(truncate(path, 50), 0);
        assert_int_equal(begin(life), 0);
        assert_false(s->node.metadata.kept);
        assert_int_equal(s->node.partitions.incarnation, life);
    }
    snprintf(path, sizeof(path), "%s/store-0.damaged/data", folder);
    assert_int_equal(access(path, F_OK), 0);
    snprintf(path, sizeof(path), "%s/store-0.damaged.2/data", folder);
    assert_int_equal(access(path, F_OK), 0);
}

/* The node's own note is whole, the map's is not: nothing of it counts. */
static void a_memory_without_its_map_is_another_one(void **state)
{
    (void)state;
    seal();
    assert_int_equal(sherd_metadata_sync(&s->node.metadata), 0);
    assert_int_equal(s->node.stores.main->ops->save(s->node.stores.main, SHERD_NOTE_MAP,
                                                    (struct sherd_bytes){"no map", 6}),
                     0);
    assert_int_equal(s->node.stores.main->ops->sync(s->node.stores.main), 0);
    again(LIFE + 1);
    assert_false(s->node.metadata.kept);
    assert_int_equal(s->node.partitions.incarnation, LIFE + 1);
    assert_int_equal(s->node.partitions.version, 0);
}

static void shards_that_are_gone_are_missed_at_the_start(void **state)
{
    static const uint8_t shard[1000];
    const struct sherd_store_key key = {
        .partition = 1, .hash = 5, .key = {"k", 1}
    };
    struct sherd_record record = {.count = 1};
    char path[128];

    (void)state;
    seal();
    record.entries[0].ballot.clock = record.entries[0].version.clock = 1;
    record.entries[0].has_shard = true;
    record.entries[0].shard = (struct sherd_bytes){shard, sizeof(shard)};
    assert_int_equal(s->node.stores.main->ops->apply(s->node.stores.main, &key, &record,
                                                     &(struct sherd_change){.put = true}, NULL),
                     0);
    assert_int_equal(sherd_metadata_sync(&s->node.metadata), 0);
    end();
    snprintf(path, sizeof(path), "%s/store-0/segment-0000000000000001", folder);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(begin(LIFE + 1), 0);
    while (sherd_scrub_step(&s->scrub)) {
    }
    assert_int_equal(s->node.records.damage.partitions, 0);
    assert_int_equal(s->node.queues.repair.count, 1);
    assert_int_equal(sherd_records_load(&s->node.records, &key, false, &record), 0);
    assert_false(record.entries[0].has_shard);
}

/* Serials */

static void change_a_record(void)
{
    struct sherd_request r = {
        .kind = SHERD_PROMISE, .key = {"k", 1},
             .epoch = s->node.states[0].epoch
    };

    r.ballot =
        (struct sherd_ballot){.clock = sherd_hlc_next(&s->node.clock.hlc, s->node.clock.wall_ms),
                              .client = 1,
                              .epoch = r.epoch};
    for (r.slot = 0; r.slot < NODES; r.slot++) /* one is right */
        serve(r, true);
}

/* A turn, so much later, after the keeper has named `heard`. Returns what the node reports. */
static uint64_t serial_after(uint64_t ms, uint64_t heard)
{
    s->node.clock.now_ms += ms;
    signals.serial_heard = heard;
    signals.is_confirmed = heard != 0;
    assert_int_equal(sherd_rollback_check(&s->node.metadata, conf.state_dir), 0);
    assert_int_equal(sherd_metadata_sync(&s->node.metadata), 0);
    return signals.serial;
}

static void the_serial_follows_changes_once_a_second(void **state)
{
    (void)state;
    seal();
    assert_int_equal(serial_after(0, 1), 2);
    assert_int_equal(serial_after(1000, 2), 2);
    change_a_record();
    assert_int_equal(serial_after(0, 2), 3);
    change_a_record();
    assert_int_equal(serial_after(999, 3), 3);
    assert_int_equal(serial_after(1, 3), 4);
    assert_int_equal(serial_after(1000, 4), 4);
}

static void the_serial_grows_after_a_restart(void **state)
{
    (void)state;
    again(LIFE + 1);
    assert_int_equal(serial_after(0, 1), 2);
}

static void a_copy_does_not_catch_up_by_running(void **state)
{
    (void)state;
    assert_int_equal(serial_after(10000, 0), 1);
    again(LIFE + 1);
    assert_int_equal(serial_after(10000, 0), 1);
    signals.serial_heard = 2;
    signals.is_confirmed = true; /* by the same answer */
    assert_int_equal(sherd_rollback_check(&s->node.metadata, conf.state_dir), -EPERM);
    assert_true(s->node.metadata.serial.is_unconfirmed);
    end();
    assert_int_equal(begin(LIFE + 1), -EPERM);
}

static int save_nothing(struct sherd_store *store, enum sherd_store_note note,
                        struct sherd_bytes bytes)
{
    (void)store;
    (void)note;
    (void)bytes;
    return -EDQUOT;
}

/* After a restart the store would be taken for an old copy. */
static void a_serial_that_is_not_durable_is_not_told(void **state)
{
    static struct sherd_store_ops ops;

    (void)state;
    disk_ops = s->node.stores.main->ops;
    ops = *disk_ops;
    ops.save = save_nothing;
    s->node.stores.main->ops = &ops;
    s->node.metadata.unsaved = true;
    signals.serial_heard = 1;
    assert_int_equal(sherd_rollback_check(&s->node.metadata, conf.state_dir), 0);
    assert_int_equal(sherd_metadata_sync(&s->node.metadata), -EDQUOT);
    assert_int_equal(signals.serial, 1);
    assert_int_equal(sherd_metadata_restore(&s->node.metadata), 0);
    assert_int_equal(serial_after(0, 1), 1);
}

/* The original may have reached 51 unheard, and is to be refused. */
static void an_accepted_copy_passes_the_original(void **state)
{
    (void)state;
    conf.accepts_old_store = true;
    again(LIFE + 1);
    assert_int_equal(serial_after(0, 50), 52);
    conf.accepts_old_store = false;
    again(LIFE + 1);
    assert_int_equal(serial_after(0, 50), 52);
}

static void a_late_witness_exposes_a_copy_that_has_grown(void **state)
{
    (void)state;
    again(LIFE + 1);
    assert_int_equal(serial_after(0, 1), 2);
    sherd_signals_hear_serial(&signals, 2, 1);
    assert_int_equal(sherd_rollback_check(&s->node.metadata, conf.state_dir), -EPERM);
}

static void what_was_witnessed_is_saved_without_growing(void **state)
{
    struct sherd_report report = {.node = 1,
                                  .cluster = map->cluster,
                                  .incarnation = map->nodes[1].incarnation,
                                  .endpoint = sherd_newcomer_hash(map->nodes[1].endpoint),
                                  .serial = 9};
    uint64_t highest = 0;

    (void)state;
    seal();
    assert_int_equal(serial_after(0, 1), 2);
    assert_true(sherd_witness_hear(&s->node.metadata.witness, &report, &highest));
    assert_int_equal(serial_after(1000, 2), 2);
    again(LIFE + 1);
    report.serial = 3;
    assert_true(sherd_witness_hear(&s->node.metadata.witness, &report, &highest));
    assert_int_equal(highest, 9);
    report.incarnation++;
    assert_false(sherd_witness_hear(&s->node.metadata.witness, &report, &highest));
}

/* The memory tier */

static void seal_memory_tier(void)
{
    map->namespaces.list[0].tier = SHERD_TIER_MEMORY;
    seal();
    assert_int_equal(sherd_metadata_sync(&s->node.metadata), 0);
}

static void a_restart_forgets_the_memory_tier(void **state)
{
    (void)state;
    seal_memory_tier();
    assert_true(s->node.states[0].voter);
    again(LIFE + 1);
    assert_false(s->node.states[0].voter);
    assert_int_equal(signals.forgotten_slots[0], map->partitions[0].incarnation[0]);
}

static void the_memory_tier_writes_nothing_to_the_disk(void **state)
{
    const struct sherd_disk_state *disk = &sherd_disk_engine_of(s->node.stores.main)->state;
    struct sherd_store_stats stats;
    uint64_t group;

    (void)state;
    seal_memory_tier();
    assert_int_equal(serial_after(0, 1), 1);
    group = disk->changed_in;
    change_a_record();
    raise_floor(s, (struct sherd_ballot){.clock = 1, .epoch = s->node.states[1].epoch});
    assert_int_equal(serial_after(2000, 1), 1);
    assert_int_equal(disk->changed_in, group);
    s->node.stores.tiers.memory->ops->stats(s->node.stores.tiers.memory, &stats);
    assert_int_equal(stats.keys, 1);
}

/* The undone seal has emptied partition 0. Partition 1 has lost nothing, and keeps its floor. */
static void an_undone_turn_forgets_only_what_memory_has_lost(void **state)
{
    struct sherd_ballot floor = {.clock = 1, .epoch = map->partitions[1].epoch};
    uint32_t incarnation = map->partitions[0].incarnation[0];

    (void)state;
    seal_memory_tier();
    raise_floor(s, floor);
    map->partitions[0].incarnation[0] = map->partitions[0].open[0].incarnation[0] =
        map->next_incarnation++;
    seal_next_epoch(0);
    assert_int_equal(s->node.partitions.version, map->version);
    assert_int_equal(sherd_metadata_restore(&s->node.metadata), 0);
    assert_false(s->node.states[0].voter);
    assert_int_equal(signals.forgotten_slots[0], incarnation);
    assert_true(s->node.states[1].voter);
    assert_true(sherd_ballot_equal(s->node.states[1].floor, floor));
    assert_false(s->node.metadata.unsaved); /* a failing disk would undo every further turn */
}

/* It would encode a note for nobody. */
static void a_store_in_memory_has_no_serial(void **state)
{
    (void)state;
    end();
    snprintf(conf.store, sizeof(conf.store), "memory");
    assert_int_equal(begin(LIFE), 0);
    assert_int_equal(serial_after(0, 0), 0);
    assert_int_equal(serial_after(0, 7), 0); /* nor does it end as an old copy */
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(a_memory_keeps_its_name),
        TEST(the_map_that_was_sealed_is_there_again),
        TEST(a_map_is_written_once),
        TEST(a_seal_that_was_not_synced_is_none),
        TEST(a_floor_never_sinks),
        TEST(what_was_forgotten_stays_forgotten),
        TEST(a_rebuild_is_saved_in_the_next_turn),
        TEST(a_rebuild_is_not_saved_for_the_next_epoch),
        TEST(a_rebuild_that_was_forgotten_is_none),
        TEST(what_was_undone_is_forgotten_in_memory_too),
        TEST(who_could_not_keep_a_map_says_so_until_it_keeps_one),
        TEST(what_is_live_stays_live),
        TEST(who_had_repairs_to_do_looks_at_everything),
        TEST(whose_clock_was_ahead_looks_at_everything),
        TEST(an_idle_node_says_now_and_then_that_it_missed_nothing),
        TEST(another_nodes_store_is_refused),
        TEST(what_is_damaged_is_set_aside),
        TEST(a_memory_without_its_map_is_another_one),
        TEST(shards_that_are_gone_are_missed_at_the_start),
        TEST(the_serial_follows_changes_once_a_second),
        TEST(the_serial_grows_after_a_restart),
        TEST(a_copy_does_not_catch_up_by_running),
        TEST(a_serial_that_is_not_durable_is_not_told),
        TEST(an_accepted_copy_passes_the_original),
        TEST(a_late_witness_exposes_a_copy_that_has_grown),
        TEST(what_was_witnessed_is_saved_without_growing),
        TEST(a_restart_forgets_the_memory_tier),
        TEST(the_memory_tier_writes_nothing_to_the_disk),
        TEST(an_undone_turn_forgets_only_what_memory_has_lost),
        TEST(a_store_in_memory_has_no_serial),
    };
#undef TEST

    return cmocka_run_group_tests(tests, NULL, NULL);
}
