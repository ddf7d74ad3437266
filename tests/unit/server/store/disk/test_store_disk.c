/* What a store on disk does beyond the shared suite: it keeps what was synced, gives space back,
 * reads without waiting, and finds expiries and damage in its own order. */
#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <sherd/ecc.h>
#include <stdio.h>
#include <unistd.h>

#include "tests/unit/server/store/disk/fixture.h"

static void what_was_synced_stays_and_nothing_else(void **)
{
    open_store();
    for (unsigned round = 0; round < 12; round++) {
        f.engine->table_bytes_max = round % 3 == 0 ? 16 * KIB : MIB;
        change(400, 10);

        struct content synced = read_content();

        change(9, 10);
        (round % 2 ? close_store : kill_store)();
        open_store();
        assert_content(&synced);
        content_free(&synced);
    }
}

static void a_group_is_one_write_of_each_shard(void **)
{
    open_store();
    fill(0, 1600, (size_t)4 * KIB);
    idle(30);
    assert_in_range(f.engine->state.log.appended_bytes, 1600 * 4 * KIB, 1600 * (4 * KIB + 128));
}

static void a_start_replays_only_what_follows_the_checkpoint(void **)
{
    open_store();
    fill(0, 5000, 100);
    checkpoint();
    fill(5000, 5010, 100);
    kill_store();
    open_store();
    assert_int_equal(f.engine->state.changes, 10);
    assert_int_equal(stats_of(f.store).keys, 5010);
    close_store();
    open_store();
    assert_int_equal(f.engine->state.changes, 0);
    assert_numbered(5009, 100);
}

static void memory_does_not_grow_with_the_keys(void **)
{
    f.config.memory_bytes = (uint64_t)32 * MIB;
    open_store();
    for (uint32_t i = 0; i < 40000; i += 1000) {
        fill(i, i + 1000, 10);
        assert_in_range(sherd_disk_table_bytes(f.engine->state.active), 0, 2 * MIB);
    }
    assert_numbered(0, 10);
}

static void delayed_syncs_need_an_orderly_end(void **)
{
    f.config.sync_ms = 60000;
    open_store();
    kill_store(); /* without a write */
    open_store();
    fill(0, 10, 100);
    close_store();
    open_store();
    assert_numbered(9, 100);
    fill(10, 20, 100);
    kill_store();
    assert_int_equal(try_open(), -EOWNERDEAD);
    assert_int_equal(sherd_store_disk_remove(f.directory), 0);
    assert_int_equal(access(f.directory, F_OK), -1);
}

static int refuse(void *context, const struct sherd_bytes notes[SHERD_NOTES])
{
    *(size_t *)context = notes[SHERD_NOTE_NODE].size;
    return -EXDEV;
}

static uint64_t checksum_of_files(void)
{
    glob_t found = files_of("{*,index/*}");
    uint64_t sum = 0;

    for (size_t i = 0; i < found.gl_pathc; i++)
        sum += sherd_checksum(found.gl_pathv[i], strlen(found.gl_pathv[i])) *
               size_of(found.gl_pathv[i]);
    globfree(&found);
    return sum;
}

static void a_refused_store_is_not_changed(void **)
{
    struct sherd_store *second = nullptr;
    size_t note_size = 0;

    open_store();
    assert_int_equal(sherd_store_disk_open(&f.config, &second), -EBUSY);
    assert_int_equal(f.store->ops->save(f.store, SHERD_NOTE_NODE, (struct sherd_bytes){"node", 4}),
                     0);
    fill(0, 100, 100);
    kill_store();

    uint64_t before = checksum_of_files();

    f.config.admit = refuse;
    f.config.context = &note_size;
    assert_int_equal(try_open(), -EXDEV);
    assert_int_equal(note_size, 4);
    assert_int_equal(checksum_of_files(), before);
}

static void no_descriptor_reaches_a_child(void **)
{
    bool was_open[256];

    for (int fd = 0; fd < 256; fd++)
        was_open[fd] = fcntl(fd, F_GETFD) >= 0;
    open_store();
    fill(0, 100, 1000);
    checkpoint();
    assert_numbered(1, 1000);
    for (int fd = 0; fd < 256; fd++)
        if (!was_open[fd]) assert_int_not_equal(fcntl(fd, F_GETFD), 0);
}

/* ---- space ---- */

static void assert_counts_add_up(void)
{
    const struct sherd_disk_totals *t = &f.engine->state.totals;
    uint64_t live_bytes = 0;

    for (size_t i = 0; i < t->segments.count; i++)
        live_bytes += t->segments.list[i].live_bytes;
    assert_int_equal(live_bytes, t->counts[SHERD_DISK_LOG_BYTES]);
}

static void deletes_and_drops_give_space_back(void **)
{
    enum { KEYS = 1600, SIZE = 10 * KIB };

    open_store();
    fill(0, KEYS, SIZE);
    for (uint32_t i = 0; i < KEYS; i += 2)
        forget_numbered(i);
    idle(40);
    assert_in_range(disk_bytes("segment-*"), KEYS / 2 * SIZE, KEYS / 2 * SIZE * 8 / 7);
    for (uint16_t p = 3; p < NUMBERED_PARTITIONS; p++)
        f.store->ops->drop_partition(f.store, p);
    fill(3, 4, SIZE); /* in the group of its drop */
    kill_store();
    open_store();
    idle(40);
    assert_counts_add_up();
    assert_in_range(disk_bytes("segment-*"), 0, KEYS / NUMBERED_PARTITIONS * SIZE * 3 / 2);
    for (uint32_t i = 1; i < KEYS; i += NUMBERED_PARTITIONS)
        assert_numbered(i, SIZE);
    assert_numbered(3, SIZE);
    assert_int_equal(stats_of(f.store).keys, KEYS / NUMBERED_PARTITIONS + 1);
}

static void the_index_shrinks_under_a_running_store(void **)
{
    open_store();
    fill(0, 30000, 10);
    checkpoint();

    uint64_t full = disk_bytes("index/*.sst");

    for (uint32_t i = 0; i < 30000; i++)
        if (i % NUMBERED_PARTITIONS < 8) forget_numbered(i);
    for (uint16_t p = 8; p < NUMBERED_PARTITIONS; p++)
        f.store->ops->drop_partition(f.store, p);
    idle(30);
    for (unsigned waits = 0; waits < 30000 && disk_bytes("index/*.sst") > full / 10; waits++)
        poll(nullptr, 0, 1); /* for RocksDB's own thread */
    assert_in_range(disk_bytes("index/*.sst"), 0, full / 10);
}

static void overwrites_without_a_pause_leave_few_dead_bytes(void **)
{
    enum { KEYS = 1000, SIZE = 16 * KIB };

    open_store();
    fill(0, KEYS, SIZE);
    for (uint32_t i = 0; i < 6 * KEYS; i++) {
        assert_int_equal(put_numbered((uint32_t)(sherd_checksum(&i, sizeof(i)) % KEYS), SIZE), 0);
        if (i % 100 == 99) idle(1);
        assert_in_range(sherd_disk_segments_bytes(&f.engine->state.totals.segments), 0,
                        KEYS * SIZE * 3 / 2 + 10 * MIB);
    }
    assert_counts_add_up();
    for (uint32_t i = 0; i < KEYS; i++)
        assert_numbered(i, SIZE);
}

static uint32_t fill_up(uint32_t from, size_t size)
{
    uint32_t number = from;

    for (; f.store->ops->has_room(f.store, 16, size, false); number++) {
        assert_int_equal(put_numbered(number, size), 0);
        if (number % 16 == 15) sync_store();
    }
    sync_store();
    return number - from;
}

static void the_limit_holds_and_deletes_make_room(void **)
{
    enum { LIMIT = 24 * MIB, SIZE = 8 * KIB };

    f.config.max_bytes = LIMIT;
    open_store();

    uint32_t count = fill_up(0, SIZE);

    idle(20);
    assert_in_range(disk_bytes("{*,index/*}"), LIMIT * 3 / 4, LIMIT);
    for (uint32_t i = 0; i < count; i += 4)
        forget_numbered(i);
    idle(40);
    assert_in_range(fill_up(count, SIZE), count / 5, count / 3);
    assert_in_range(disk_bytes("{*,index/*}"), 0, LIMIT);
    assert_numbered(1, SIZE);
}

/* ---- an impatient owner ---- */

static void await_ticket(uint64_t ticket)
{
    while (!f.store->ops->has_fetched(f.store, ticket)) {
        assert_int_equal(poll(&(struct pollfd){.fd = f.store->fd, .events = POLLIN}, 1, 60000), 1);
        assert_int_equal(f.store->ops->step(f.store, 0), 0);
    }
}

static void reads_of_a_cold_store_run_side_by_side(void **)
{
    enum { KEYS = 4000, ASKED = 400, SIZE = 200 };
    struct sherd_record record;
    uint64_t tickets[ASKED] = {};
    unsigned left = ASKED, most_running = 0;
    bool is_read[ASKED] = {};

    open_store();
    fill(0, KEYS, SIZE);
    close_store();
    open_store();
    f.store->is_impatient = true;
    while (left > 0) {
        for (uint32_t i = 0; i < ASKED; i++) {
            const struct sherd_store_key key = numbered(i);

            if (is_read[i]) continue;

            int rc = f.store->ops->load(f.store, &key, true, &record);

            tickets[i] = f.store->ticket;
            if (rc == -EINPROGRESS) continue;
            assert_int_equal(rc, 0);
            assert_int_equal(record.count, 1);
            assert_memory_equal(record.entries[0].shard.data, &i, sizeof(i));
            is_read[i] = true;
            left--;
        }
        most_running = MAX(most_running, f.engine->state.workers.busy);
        for (uint32_t i = 0; i < ASKED; i++)
            await_ticket(tickets[i]);
    }
    assert_true(most_running >= 16);
}

static void an_impatient_walk_sees_what_a_patient_one_does(void **)
{
    struct sherd_store_key cursor = {.partition = 5}, key;
    struct sherd_record record;
    unsigned count = 0, waits = 0;
    char name[16];
    int rc;

    open_store();
    fill(0, 16000, 100);
    close_store();
    open_store();
    forget_numbered(5);
    fill(16005, 16006, 100);
    f.store->is_impatient = true;
    while ((rc = f.store->ops->next(f.store, 5, &cursor, true, &key, &record)) != 0) {
        if (rc == -EINPROGRESS) {
            await_ticket(f.store->ticket);
            waits++;
            continue;
        }
        assert_int_equal(rc, 1);
        assert_true(key.hash > cursor.hash && record.entries[0].has_shard);
        cursor = key;
        cursor.key.data = memcpy(name, key.key.data, key.key.size);
        count++;
    }
    assert_int_equal(count, 1000);
    assert_true(waits > 0);
}

static uint64_t group_seen_by(uint32_t number)
{
    const struct sherd_store_key key = numbered(number);
    struct sherd_record record;

    f.store->seen = 0;
    assert_int_equal(f.store->ops->load(f.store, &key, true, &record), 0);
    assert_int_equal(f.store->ops->is_durable(f.store, &key), f.store->seen <= f.store->durable);
    return f.store->seen;
}

static void a_read_depends_only_on_the_changes_that_it_shows(void **)
{
    open_store();
    fill(0, 3, 1000);
    assert_int_equal(put_numbered(3, 1000), 0);
    forget_numbered(2);
    assert_true(group_seen_by(1) <= f.store->durable);
    assert_int_equal(group_seen_by(2), f.store->open);
    assert_int_equal(group_seen_by(3), f.store->open);
    assert_numbered(3, 1000);
    sync_store();
    assert_true(group_seen_by(3) <= f.store->durable);
    f.store->ops->drop_partition(f.store, 1);
    assert_int_equal(group_seen_by(1), f.store->open);
}

/* ---- expiries and the scrub ---- */

static void put_expiring(uint32_t number, uint64_t expires_ms)
{
    const struct sherd_store_key key = numbered(number);
    struct sherd_record record;

    assert_int_equal(f.store->ops->load(f.store, &key, false, &record), 0);

    const struct sherd_change put = {.put = true, .dropped = record.count};

    record.count = 1;
    record.entries[0] = (struct sherd_entry){.meta.expires_ms = expires_ms, .committed = true};
    assert_int_equal(f.store->ops->apply(f.store, &key, &record, &put, nullptr), 0);
}

static void expiries_come_in_their_order(void **)
{
    struct sherd_store_expiry at = {};

    open_store();
    for (uint32_t i = 1; i <= 6; i++)
        put_expiring(i, 700 - 100 * i);
    checkpoint();
    put_expiring(6, 0);
    put_expiring(5, 450);
    forget_numbered(4);
    sync_store();
    kill_store();
    open_store();
    for (const uint32_t *number = (const uint32_t[]){3, 5, 2, 0}; *number != 0; number++) {
        assert_int_equal(f.store->ops->next_expiry(f.store, 599, &at), 1);
        assert_int_equal(at.hash, numbered(*number).hash);
    }
    assert_int_equal(f.store->ops->next_expiry(f.store, 599, &at), 0);
    assert_int_equal(f.store->ops->next_expiry(f.store, 600, &at), 1);
}

/* Scrubs up to so many bytes, and returns how many it has passed. */
static uint64_t scrub(uint64_t most_bytes)
{
    struct sherd_store_key key;
    uint64_t bytes = 0;

    while (bytes < most_bytes) {
        enum sherd_store_finding finding = f.store->ops->scrub(f.store, &bytes, &key);

        assert_int_not_equal(finding, SHERD_STORE_SUSPECT);
        if (finding == SHERD_STORE_DONE) break;
        if (finding == SHERD_STORE_LATER) idle(10);
    }
    return bytes;
}

static void the_scrub_resumes_after_a_restart(void **)
{
    open_store();
    fill(0, 2000, (size_t)10 * KIB);
    scrub((uint64_t)15 * MIB);
    assert_int_equal(f.store->scrubbed_ms, 0);
    sync_store();
    kill_store();
    open_store();
    assert_in_range(scrub(UINT64_MAX), 4 * MIB, 11 * MIB);

    uint64_t covered_ms = f.store->scrubbed_ms;

    sync_store();
    close_store();
    open_store();
    assert_true(covered_ms != 0 && f.store->scrubbed_ms == covered_ms);
}

#define ON_DISK(name) \
    cmocka_unit_test_setup_teardown(name, fixture_set_up_on_disk, fixture_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(what_was_synced_stays_and_nothing_else),
        TEST(a_group_is_one_write_of_each_shard),
        TEST(a_start_replays_only_what_follows_the_checkpoint),
        TEST(memory_does_not_grow_with_the_keys),
        TEST(delayed_syncs_need_an_orderly_end),
        TEST(a_refused_store_is_not_changed),
        TEST(no_descriptor_reaches_a_child),
        TEST(deletes_and_drops_give_space_back),
        TEST(the_index_shrinks_under_a_running_store),
        TEST(overwrites_without_a_pause_leave_few_dead_bytes),
        TEST(the_limit_holds_and_deletes_make_room),
        ON_DISK(reads_of_a_cold_store_run_side_by_side),
        TEST(an_impatient_walk_sees_what_a_patient_one_does),
        TEST(a_read_depends_only_on_the_changes_that_it_shows),
        TEST(expiries_come_in_their_order),
        TEST(the_scrub_resumes_after_a_restart),
    };

    return cmocka_run_group_tests_name("store_disk", tests, nullptr, nullptr);
}
