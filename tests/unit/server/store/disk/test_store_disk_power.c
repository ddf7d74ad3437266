/* A power cut at each sync of a store on disk: under a mixed load, and during an upgrade. */
#include <sherd/ecc.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/unit/server/store/disk/fixture.h"
#include "tests/unit/server/store/disk/power.h"

enum { GROUPS_MAX = 2000 };

static unsigned groups = 100;

/* ---- a mixed load ---- */

static struct content states[GROUPS_MAX + 1];
static atomic_uint acknowledged, proposed;

static bool has_an_acknowledged_state(const char *folder)
{
    const unsigned first = acknowledged;
    struct sherd_store *s = nullptr;
    struct content now;
    bool is_found = false;

    if (sherd_store_disk_open(&(struct sherd_store_disk_config){.directory = folder}, &s) < 0)
        return false;
    if (content_read(s, &now) == 0)
        for (unsigned i = first; i <= proposed && !is_found; i++)
            is_found = content_equals(&now, &states[i], false) && now.count == states[i].count;
    content_free(&now);
    abandon(s);
    return is_found;
}

static void nothing_acknowledged_is_lost(void **)
{
    open_store();
    states[0] = read_content();
    close_store();
    assert_int_equal(sherd_store_disk_remove(f.directory), 0);
    power_begin(has_an_acknowledged_state);
    open_store();
    for (unsigned i = 1; i <= groups; i++) {
        f.engine->table_bytes_max = (uint64_t)24 * KIB;
        f.engine->space.limit_bytes = i % 100 > 60 ? MIB : 0; /* so that compaction trims */
        change(12, UINT32_MAX);
        if (i % 40 == 0) f.store->ops->drop_partition(f.store, 7);
        states[i] = read_content();
        proposed = i;
        sync_store();
        acknowledged = i;
        if (i % 25 == 0) idle(12);
        if (i % 45 != 0) continue;
        (i % 2 ? kill_store : close_store)();
        open_store();
    }
    assert_true(sherd_disk_segments_bytes(&f.engine->state.totals.segments) <
                sherd_disk_log_end(&f.engine->state.log) * 2 / 3); /* it has compacted */
    close_store();
    print_message("the power was cut at %u syncs\n", power_end());
    for (unsigned i = 0; i <= groups; i++)
        content_free(&states[i]);
}

/* ---- upgrades. The cluster tests read the values of these stores. ---- */

static uint64_t upgraded;

/* Returns 0 if something cannot be read. */
static uint64_t checksum_of(struct sherd_store *s)
{
    uint64_t sum = 1;

    for (uint16_t p = 0; p < SHERD_PARTITIONS; p++) {
        struct sherd_store_key cursor = {.partition = p}, key;
        struct sherd_record record;
        int rc;

        while ((rc = s->ops->next(s, p, &cursor, true, &key, &record)) == 1 && s->damaged == 0) {
            sum +=
                key.hash + record.count + sherd_entries_shard_bytes(record.entries, record.count);
            cursor = key;
        }
        if (rc != 0) return 0;
    }

    const struct sherd_bytes map = s->ops->fetch(s, SHERD_NOTE_MAP);

    return map.size == 0 ? 0 : sum + sherd_checksum(map.data, map.size);
}

static bool opens_whole(const char *folder)
{
    struct sherd_store *s = nullptr;

    if (sherd_store_disk_open(&(struct sherd_store_disk_config){.directory = folder}, &s) < 0)
        return false;

    bool is_whole = checksum_of(s) == upgraded;

    abandon(s);
    return is_whole;
}

static void unpack(unsigned format)
{
    char command[4 * PATH_SIZE];

    assert_int_equal(sherd_store_disk_remove(f.directory), 0);
    assert_int_equal(mkdir(f.directory, 0700), 0);
    (void)snprintf(command, sizeof(command),
                   "tar -C '%s' --no-same-owner --strip-components %u -xzf '%s/store-%u.tar.gz' %s",
                   f.directory, format / 2, FIXTURES, format,
                   format == 4 ? "state/store-0" : "cluster/node-0.state/store-0");
    assert_int_equal(system(command), 0); /* NOLINT(bugprone-command-processor): a fixed command */
}

static void cut_during_upgrade(unsigned format)
{
    unpack(format);
    open_store();
    upgraded = checksum_of(f.store);
    assert_true(upgraded != 0 && stats_of(f.store).keys > 5);
    close_store();
    unpack(format);
    power_begin(opens_whole);
    open_store();
    close_store();
    assert_true(power_end() > 8);
}

static void an_upgrade_of_format_4_can_be_cut_anywhere(void **) { cut_during_upgrade(4); }

static void an_upgrade_of_format_6_can_be_cut_anywhere(void **) { cut_during_upgrade(6); }

static void an_upgrade_of_format_6_copies_no_segment(void **)
{
    unpack(6);

    glob_t segments = files_of("segment-*");
    uint64_t before = disk_bytes("segment-*");

    open_store();
    assert_in_range(disk_bytes("segment-*"), before, before + (uint64_t)260 * KIB);
    for (size_t i = 0; i < segments.gl_pathc; i++)
        assert_int_equal(access(segments.gl_pathv[i], F_OK), 0);
    globfree(&segments);
}

static int refuse(void *, const struct sherd_bytes notes[SHERD_NOTES])
{
    return notes[SHERD_NOTE_NODE].size != 0 && notes[SHERD_NOTE_MAP].size != 0 ? -EXDEV : 0;
}

static void a_refused_store_is_not_upgraded(void **)
{
    unpack(4);
    f.config.admit = refuse;
    assert_int_equal(try_open(), -EXDEV);
    assert_int_equal(disk_bytes("{index/*,segment-*}"), 0);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        TEST(nothing_acknowledged_is_lost),
        TEST(an_upgrade_of_format_4_can_be_cut_anywhere),
        TEST(an_upgrade_of_format_6_can_be_cut_anywhere),
        TEST(an_upgrade_of_format_6_copies_no_segment),
        TEST(a_refused_store_is_not_upgraded),
    };

    if (argc > 1) groups = MIN((unsigned)strtoul(argv[1], nullptr, 10), GROUPS_MAX);
    return cmocka_run_group_tests_name("store_disk_power", tests, nullptr, nullptr);
}
