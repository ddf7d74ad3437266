/* Damaged files of a store on disk: nothing wrong is shown, and damage costs no more than it must.
 */
#include <stdio.h>
#include <unistd.h>

#include "server/common/bits.h"
#include "tests/support/random.h"
#include "tests/unit/server/store/disk/fixture.h"

enum { KEYS = 800, SIZE = 5000 };

static unsigned flips = 150;

/* Returns 1 if the shard is damaged, or the error of loading it. */
static int check_numbered(uint32_t number)
{
    const struct sherd_store_key key = numbered(number);
    struct sherd_record record;
    int rc = f.store->ops->load(f.store, &key, true, &record);

    if (rc < 0) return rc;
    assert_int_equal(record.count, 1);
    if (f.store->damaged == 0)
        assert_memory_equal(record.entries[0].shard.data, &number, sizeof(number));
    return f.store->damaged != 0;
}

/* Runs a round of the scrub and all searches. Marks the keys that they name. */
static void find_suspects(bool is_named[KEYS], bool scrubs)
{
    for (;;) {
        struct sherd_store_key key;
        uint64_t bytes = 0;
        enum sherd_store_finding finding = f.store->ops->search(f.store, &key);

        if (finding == SHERD_STORE_DONE && !scrubs) return;
        if (finding == SHERD_STORE_DONE) finding = f.store->ops->scrub(f.store, &bytes, &key);
        if (finding == SHERD_STORE_DONE) scrubs = false;
        if (finding == SHERD_STORE_LATER)
            sherd_disk_workers_await(&f.engine->state.workers, nullptr);
        for (uint32_t i = 0; finding == SHERD_STORE_SUSPECT && i < KEYS; i++)
            is_named[i] |= numbered(i).hash == key.hash;
    }
}

static unsigned count_found_damage(bool scrubs)
{
    bool is_named[KEYS] = {};
    unsigned count = 0;

    find_suspects(is_named, scrubs);
    for (uint32_t i = 0; i < KEYS; i++) {
        int rc = check_numbered(i);

        assert_true(rc == 0 || (rc == 1 && is_named[i]));
        count += (unsigned)rc;
    }
    return count;
}

static glob_t fill_and_close(void)
{
    open_store();
    fill(0, KEYS, SIZE);
    close_store();
    return files_of("segment-*");
}

static void the_scrub_finds_a_wrong_byte_and_a_lost_header(void **)
{
    glob_t segments = fill_and_close();

    flip_bit(segments.gl_pathv[0], 100);
    flip_bit(segments.gl_pathv[1], 7);
    globfree(&segments);
    open_store();
    assert_int_equal(count_found_damage(true), 2);
}

static void missing_bytes_are_searched_for_without_the_scrub(void **)
{
    glob_t segments = fill_and_close();

    assert_int_equal(unlink(segments.gl_pathv[0]), 0);
    assert_int_equal(truncate(segments.gl_pathv[1], (off_t)size_of(segments.gl_pathv[1]) / 2), 0);
    globfree(&segments);
    open_store();
    assert_in_range(count_found_damage(false), KEYS * 2 / 3, KEYS * 4 / 5);
    fill(0, KEYS, SIZE);
    kill_store();
    open_store();
    assert_int_equal(count_found_damage(true), 0);
}

static void compaction_keeps_a_segment_with_a_shard_that_it_cannot_move(void **)
{
    glob_t segments = fill_and_close();

    flip_bit(segments.gl_pathv[0], 7);
    open_store();
    for (uint32_t i = 1; i < KEYS; i += 2)
        fill(i, i + 1, SIZE);
    idle(30);
    assert_int_equal(access(segments.gl_pathv[0], F_OK), 0);
    assert_int_equal(count_found_damage(false), 1);
    fill(0, 1, SIZE);
    idle(30);
    assert_int_equal(access(segments.gl_pathv[0], F_OK), -1);
    globfree(&segments);
}

static void a_damaged_shard_does_not_escape_the_scrub_by_moving(void **)
{
    glob_t segments = fill_and_close();

    flip_bit(segments.gl_pathv[0], 100);
    open_store();
    for (uint32_t i = 1; i < KEYS; i += 2)
        fill(i, i + 1, SIZE);
    idle(30);
    assert_int_equal(access(segments.gl_pathv[0], F_OK), -1);
    assert_int_equal(count_found_damage(false), 1);
    globfree(&segments);
}

static void a_damaged_commit_costs_the_partitions_that_it_changed(void **)
{
    uint64_t ends[3];

    open_store();
    fill(0, 32, 100);
    for (uint32_t i = 0; i < 3; i++) {
        assert_int_equal(
            f.store->ops->save(f.store, SHERD_NOTE_MAP, (struct sherd_bytes){"map", 3}), 0);
        fill(i, i + 1, 100);
        ends[i] = f.engine->state.log.durable_end;
    }
    kill_store();

    glob_t segments = files_of("segment-*");

    flip_bit(segments.gl_pathv[0], ends[0] - 10);
    open_store();
    assert_int_equal(f.store->forgotten[0], 1);
    assert_int_equal(f.store->ops->fetch(f.store, SHERD_NOTE_MAP).size, 3);
    for (uint32_t i = 0; i < 32; i++)
        assert_int_equal(check_numbered(i), i % NUMBERED_PARTITIONS == 0 ? -EUCLEAN : 0);
    kill_store();
    flip_bit(segments.gl_pathv[0], ends[1] - 10);
    assert_int_equal(try_open(), -EUCLEAN);
    globfree(&segments);
}

static unsigned count_damaged_partitions(uint32_t keys)
{
    uint8_t damaged[NUMBERED_PARTITIONS / 8] = {};

    for (uint32_t i = 0; i < keys; i++) {
        int rc = check_numbered(i);

        assert_true(rc == 0 || rc == -EUCLEAN);
        if (rc < 0) sherd_put_bit(damaged, numbered(i).partition, true);
    }
    return (unsigned)(__builtin_popcount(damaged[0]) + __builtin_popcount(damaged[1]));
}

static void a_damaged_block_of_the_index_costs_its_partition(void **)
{
    enum { MANY = 20000 };

    open_store();
    fill(0, MANY, 8);
    close_store();

    glob_t files = files_of("index/*.sst");
    const char *newest = files.gl_pathv[files.gl_pathc - 1];

    flip_bit(newest, size_of(newest) * 2 / 5);
    globfree(&files);
    open_store();
    assert_in_range(count_damaged_partitions(MANY), 1, 2);
    idle(10);
    assert_false(sherd_disk_index_is_damaged(f.engine->state.reader.index));
    kill_store();
    open_store();
    assert_in_range(count_damaged_partitions(MANY), 1, 2);
    for (uint16_t p = 0; p < NUMBERED_PARTITIONS; p++)
        if (sherd_bit(f.store->forgotten, p)) f.store->ops->drop_partition(f.store, p);
    fill(0, MANY, 8);
    close_store();
    open_store();
    assert_int_equal(count_damaged_partitions(MANY), 0);
}

static void flip_anywhere(void)
{
    /* The small files are hit as often as the segments, or they hardly ever would be. */
    glob_t files = files_of(random_next(&f.random) % 2 ? "{data,identity,index/*}" : "segment-*");
    const char *path = files.gl_pathv[random_next(&f.random) % files.gl_pathc];

    if (size_of(path) > 0) flip_bit(path, random_next(&f.random) % size_of(path));
    globfree(&files);
}

static void a_flipped_bit_is_never_shown(void **)
{
    char intact[PATH_SIZE];
    unsigned opened = 0;

    open_store();
    change(300, 10);
    checkpoint();
    change(100, 2);
    idle(1);

    struct content expected = read_content();

    kill_store();
    (void)snprintf(intact, sizeof(intact), "%s/intact", f.parent);
    copy_folder(f.directory, intact);
    for (unsigned i = 0; i < flips; i++) {
        struct content now;

        copy_folder(intact, f.directory);
        flip_anywhere();

        int rc = try_open();

        assert_true(rc == 0 || rc == -EUCLEAN || rc == -EPROTONOSUPPORT);
        if (rc < 0) continue;
        rc = content_read(f.store, &now);
        assert_true(rc == -EUCLEAN || (rc == 0 && content_equals(&now, &expected, true)));
        opened++;
        content_free(&now);
        kill_store();
    }
    assert_true(opened > flips / 2);
    content_free(&expected);
}

static void the_files_of_another_store_are_noticed(void **)
{
    char other[PATH_SIZE], index[PATH_SIZE];

    (void)snprintf(other, sizeof(other), "%s/other", f.parent);
    (void)snprintf(index, sizeof(index), "%s/index", f.directory);
    open_store();
    close_store();
    copy_folder(index, other);
    assert_int_equal(sherd_store_disk_remove(f.directory), 0);
    open_store();
    close_store();
    copy_folder(other, index);
    assert_int_equal(try_open(), -EUCLEAN);
    (void)snprintf(other, sizeof(other), "%s/identity", f.directory);
    assert_int_equal(unlink(other), 0);
    assert_int_equal(try_open(), -EIDRM);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        TEST(the_scrub_finds_a_wrong_byte_and_a_lost_header),
        TEST(missing_bytes_are_searched_for_without_the_scrub),
        TEST(compaction_keeps_a_segment_with_a_shard_that_it_cannot_move),
        TEST(a_damaged_shard_does_not_escape_the_scrub_by_moving),
        TEST(a_damaged_commit_costs_the_partitions_that_it_changed),
        TEST(a_damaged_block_of_the_index_costs_its_partition),
        TEST(a_flipped_bit_is_never_shown),
        TEST(the_files_of_another_store_are_noticed),
    };

    if (argc > 1) flips = (unsigned)strtoul(argv[1], nullptr, 10);
    return cmocka_run_group_tests_name("store_disk_damage", tests, nullptr, nullptr);
}
