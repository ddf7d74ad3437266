/* test_mirror.c - both sides of a planned move, on each pair of stores: the target ends with
 * exactly the holder's records, whatever it had before and whatever changes meanwhile. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "server/service/mirror/adoption.h"
#include "server/service/mirror/source.h"
#include "server/service/mirror/target.h"
#include "server/service/mirror/walk.h"
#include "tests/support/folder.h"
#include "tests/support/random.h"
#include "tests/unit/server/service/rig.h"

enum { CLUSTER = 77, EPOCH = 3, MOVE = 12, KEYS = 2500, PAGE_BYTES = 32 << 10 };

static struct rig *holder, *target;
static struct sherd_signals signals;
static char folder[32];
static uint64_t random_state, sent_keys;
static uint8_t shard[SHERD_CODED_BYTES_MAX];
static struct sherd_mirror_page last_page;

static struct rig *open_node(const char *name, bool is_on_disk, uint64_t bytes_max)
{
    static const struct sherd_conf conf;
    struct rig *s = rig_new(&conf, 0, &signals);
    char path[64];

    assert_non_null(s);
    snprintf(path, sizeof(path), "%s/%s", folder, name);
    if (is_on_disk)
        assert_int_equal(sherd_store_disk_open(&(struct sherd_store_disk_config){.directory = path},
                                               &s->node.stores.main),
                         0);
    else
        assert_int_equal(sherd_store_memory_open(bytes_max, &s->node.stores.main), 0);
    s->node.stores.main->hash_seed = s->node.partitions.cluster = CLUSTER;
    s->node.partitions.count = 1;
    s->node.partitions.namespaces = (struct sherd_namespaces){
        .count = 1, .list = {{.name = "default", .partitions = 1, .k = 1}}};
    s->node.states[0].epoch = EPOCH;
    s->node.queues.undecided.count_max = 4 * (size_t)KEYS;
    return s;
}

/* Bits 0 and 1 of `disks` put the holder and the target on disk. */
static void open_pair(unsigned disks, uint64_t target_bytes)
{
    snprintf(folder, sizeof(folder), "/tmp/sherd-mirror-XXXXXX");
    assert_non_null(mkdtemp(folder));
    holder = open_node("holder", disks & 1, 256 << 20);
    target = open_node("target", disks & 2, target_bytes);
    holder->node.states[0].incarnation = 1;
    holder->node.states[0].outgoing = target->node.states[0].incoming = MOVE;
    random_state = disks + 1;
}

static void close_pair(void)
{
    sherd_dirty_fini(&holder->node.records.dirty[0]);
    rig_free(holder);
    rig_free(target);
    assert_int_equal(folder_remove(folder), 0);
}

static unsigned below(unsigned bound) { return (unsigned)(random_next(&random_state) % bound); }

/* Adds an entry with random flags to key `number`. If `size` is -1, removes its record instead. */
static int change(struct rig *s, unsigned number, int size)
{
    static uint64_t clock;
    char name[16];
    struct sherd_store_key key = {
        .key = {name, (size_t)snprintf(name, sizeof(name), "%u", number)}
    };
    struct sherd_ballot ballot = {.epoch = EPOCH, .clock = ++clock, .client = 1};
    struct sherd_change what = {.put = size >= 0, .bounds = true, .forget = size < 0};
    struct sherd_entry e = {.ballot = ballot, .version = ballot, .has_shard = below(8) != 0};
    struct sherd_record record;

    key.hash = sherd_hash_key(CLUSTER, name, key.key.size);
    assert_int_equal(sherd_records_load(&s->node.records, &key, false, &record), 0);
    if (record.count == SHERD_UNDECIDED_MAX) return 0;
    e.has_shard = e.has_shard || size == sizeof(shard);
    e.committed = record.count == 0 && below(4) != 0;
    e.shown = !e.committed && below(2) == 0;
    e.meta = (struct sherd_meta){.checksum = clock, .expires_ms = below(2), .size = 9};
    shard[0] = (uint8_t)clock;
    if (e.has_shard && size >= 0) e.shard = (struct sherd_bytes){shard, (size_t)size};
    if (e.shard.data) e.crc = sherd_crc32c(e.shard.data, e.shard.size);
    if (below(4) == 0) record.promised = ballot;
    if (below(4) == 0) record.refused = ballot;
    if (size >= 0 && size < 5 && sherd_record_has_bounds(&record)) what.put = false;
    if (what.put) record.entries[record.count++] = e;
    return sherd_records_apply(&s->node.records, &key, &record, &what, NULL);
}

static void change_some(struct rig *s, unsigned count)
{
    while (count-- > 0) {
        int size = (int)below(below(50) == 0 ? 3 * SHERD_SHARD_SMALL_MAX : 100);

        assert_int_equal(change(s, below(KEYS), below(5) == 0 ? -1 : size), 0);
    }
}

static int fetch(uint8_t step, uint64_t run, uint64_t from, struct sherd_writer_buffer *page)
{
    static struct sherd_mirror_summary summary;
    static uint8_t bytes[SHERD_MIRROR_SUMMARY_BYTES_MAX];
    struct sherd_mirror_request r = {
        step, MOVE, run, from, PAGE_BYTES, {bytes, 0}
    };

    if (step == SHERD_MIRROR_COMPARE) {
        assert_int_equal(sherd_mirror_target_summarize(&target->node.records, 0, from, &summary),
                         0);
        r.payload.size = sherd_mirror_put_summary(bytes, &summary);
    }
    return sherd_mirror_source_serve(&holder->node.records, 0, &r, page);
}

static int store(const struct sherd_writer_buffer *page)
{
    return sherd_mirror_target_store(&target->node.records, &target->eviction.capacity, 0,
                                     (struct sherd_bytes){page->data, page->size});
}

static int transfer(uint8_t step, uint64_t run, uint64_t from)
{
    struct sherd_writer_buffer page = {0};
    struct sherd_mirror_item item;
    int rc = fetch(step, run, from, &page);

    if (rc == 0) {
        assert_true(sherd_mirror_take_page((struct sherd_bytes){page.data, page.size}, &last_page));
        for (size_t at = 0; sherd_mirror_next_item(last_page.items, &at, &item) == 0;)
            sent_keys++;
        rc = store(&page);
    }
    free(page.data);
    return rc;
}

/* A whole run, with so many changes at the holder after each page of the comparison. */
static int copy(uint64_t run, unsigned changes)
{
    uint64_t from = 0;
    int rc;

    sent_keys = 0;
    do {
        rc = transfer(SHERD_MIRROR_COMPARE, run, from);
        from = last_page.reached + 1;
        change_some(holder, changes);
    } while (rc == 0 && from != 0);
    while (rc == 0 && holder->node.records.dirty[0].count != 0)
        rc = transfer(SHERD_MIRROR_CHANGES, run, 0);
    return rc;
}

static void expect_same_entry(const struct sherd_entry *a, const struct sherd_entry *b)
{
    assert_true(sherd_ballot_equal(a->ballot, b->ballot));
    assert_true(a->committed == b->committed && a->shown == b->shown);
    assert_true(a->meta.checksum == b->meta.checksum && a->meta.expires_ms == b->meta.expires_ms);
    assert_int_equal(a->has_shard, b->has_shard);
    if (!a->has_shard) return;
    assert_int_equal(a->shard.size, b->shard.size);
    assert_memory_equal(a->shard.data, b->shard.data, a->shard.size);
}

static void expect_same_records(void)
{
    struct sherd_store_stats stats;
    struct sherd_mirror_walk walk;
    struct sherd_record a, b;
    uint64_t keys = 0;

    sherd_mirror_walk_init(&walk, &holder->node.records, 0, 0);
    for (; sherd_mirror_walk_next(&walk, &a) == 1; keys++) {
        assert_int_equal(sherd_records_load(&holder->node.records, &walk.at, true, &a), 0);
        assert_int_equal(sherd_records_load(&target->node.records, &walk.at, true, &b), 0);
        assert_true(sherd_ballot_equal(a.promised, b.promised));
        assert_true(sherd_ballot_equal(a.refused, b.refused));
        assert_int_equal(a.count, b.count);
        for (uint8_t i = 0; i < a.count; i++)
            expect_same_entry(&a.entries[i], &b.entries[i]);
    }
    target->node.stores.main->ops->stats(target->node.stores.main, &stats);
    assert_int_equal(stats.keys, keys);
}

static void target_becomes_equal(void **state)
{
    (void)state;
    for (unsigned disks = 0; disks < 4; disks++) {
        open_pair(disks, 256 << 20);
        change_some(holder, 2 * KEYS);
        change_some(target, KEYS);
        assert_int_equal(change(holder, KEYS, sizeof(shard)), 0);
        assert_int_equal(change(holder, KEYS, sizeof(shard)), 0);
        assert_int_equal(copy(1, 20), 0);
        expect_same_records();

        assert_int_equal(copy(2, 0), 0); /* as after a restart of either side */
        assert_int_equal(sent_keys, 0);
        assert_int_equal(change(holder, KEYS, -1), 0);
        assert_int_equal(copy(3, 0), 0);
        assert_int_equal(sent_keys, 1);
        expect_same_records();
        close_pair();
    }
}

static void freeze_stops_changes_and_passes_the_floor(void **state)
{
    struct sherd_ballot collected = {.epoch = EPOCH, .clock = 5};

    (void)state;
    open_pair(0, 256 << 20);
    change_some(holder, 50);
    assert_int_equal(copy(1, 0), 0);
    holder->node.states[0].collection.highest = collected;
    holder->node.states[0].frozen_in = 8;
    assert_int_equal(change(holder, KEYS, 10), -EBUSY);
    assert_int_equal(transfer(SHERD_MIRROR_CHANGES, 1, 0), 0);
    assert_true(last_page.frozen_in == 8 && last_page.pending == 0);
    assert_true(sherd_ballot_equal(target->node.states[0].collection.highest, collected));
    expect_same_records();
    close_pair();
}

static void run_ends_if_it_may_have_a_gap(void **state)
{
    struct sherd_dirty *dirty;

    (void)state;
    open_pair(0, 256 << 20);
    dirty = &holder->node.records.dirty[0];
    assert_int_equal(transfer(SHERD_MIRROR_CHANGES, 1, 0), -ESTALE);
    assert_int_equal(copy(1, 0), 0);
    assert_int_equal(transfer(SHERD_MIRROR_CHANGES, 2, 0), -ESTALE);
    assert_int_equal(transfer(SHERD_MIRROR_COMPARE, 1, 7), -ESTALE);
    assert_int_equal(copy(3, 0), 0);
    for (uint64_t i = 0; i <= SHERD_DIRTY_MAX; i++)
        sherd_dirty_add(dirty, i % 10);
    assert_int_equal(transfer(SHERD_MIRROR_CHANGES, 3, 0), 0);
    for (uint64_t i = 0; i <= SHERD_DIRTY_MAX; i++)
        sherd_dirty_add(dirty, i);
    assert_int_equal(transfer(SHERD_MIRROR_CHANGES, 3, 0), -ESTALE);
    close_pair();
}

static void target_refuses_damage_and_what_does_not_fit(void **state)
{
    struct sherd_writer_buffer page = {0};

    (void)state;
    open_pair(0, 1 << 20);
    assert_int_equal(change(holder, 1, sizeof(shard)), 0);
    assert_int_equal(fetch(SHERD_MIRROR_COMPARE, 1, 0, &page), 0);
    assert_int_equal(store(&page), -ENOSPC);
    page.data[page.size - 1] ^= 1;
    assert_int_equal(store(&page), -EBADMSG);
    free(page.data);
    close_pair();
}

static void new_holder_queues_undecided_entries(void **state)
{
    static struct sherd_adoption adoption;
    struct sherd_store_stats stats;

    (void)state;
    open_pair(0, 256 << 20);
    change_some(holder, 200);
    assert_int_equal(copy(1, 0), 0);
    sherd_adoption_step(&adoption, &target->caches, &signals);
    assert_int_equal(target->node.queues.undecided.count, 0);
    target->node.states[0].incoming = 0;
    target->node.states[0].incarnation = MOVE;
    for (unsigned i = 0; i < 2; i++)
        sherd_adoption_step(&adoption, &target->caches, &signals);
    target->node.stores.main->ops->stats(target->node.stores.main, &stats);
    assert_int_not_equal(stats.undecided, 0);
    assert_int_equal(target->node.queues.undecided.count, stats.undecided);
    assert_int_equal(atomic_load(&signals.rescan_asked[0]), 1);
    close_pair();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(target_becomes_equal),
        cmocka_unit_test(freeze_stops_changes_and_passes_the_floor),
        cmocka_unit_test(run_ends_if_it_may_have_a_gap),
        cmocka_unit_test(target_refuses_damage_and_what_does_not_fit),
        cmocka_unit_test(new_holder_queues_undecided_entries),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
