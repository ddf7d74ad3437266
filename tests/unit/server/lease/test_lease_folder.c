/* The folder's back end: the common suite, and a holder that is interrupted at every system call.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "coord/membership/map_codec.h"
#include "server/common/directory.h"
#include "server/lease/move.h"
#include "tests/support/folder.h"
#include "tests/support/random_map.h"
#include "tests/unit/server/lease/rig.h"
#include "tests/unit/server/lease/suite.h"

/* Interruptions */

static unsigned stop_at; /* for the next child: it stops before this step. 0: never */
static unsigned steps_left;
static uint64_t skipped_us;

static void step(void)
{
    if (steps_left > 0 && --steps_left == 0) raise(SIGSTOP);
}

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names */
#define STEP_BEFORE(name, parameters, arguments) \
    int __real_##name parameters;                \
    int __wrap_##name parameters;                \
    int __wrap_##name parameters                 \
    {                                            \
        step();                                  \
        return __real_##name arguments;          \
    }

STEP_BEFORE(close, (int fd), (fd))
STEP_BEFORE(unlink, (const char *path), (path))
STEP_BEFORE(mkdir, (const char *path, mode_t mode), (path, mode))

/* The order in which things became durable: f a file, r its new name, d a directory. */
static char order[16];
static char broken; /* the letter whose call fails */

static bool note(char letter)
{
    size_t size = strlen(order);

    step();
    if (size + 1 < sizeof(order)) order[size] = letter;
    if (letter == broken) errno = EIO;
    return letter != broken;
}

int __real_fsync(int fd);
int __wrap_fsync(int fd);
int __real_rename(const char *from, const char *to);
int __wrap_rename(const char *from, const char *to);

int __wrap_fsync(int fd)
{
    struct stat status;

    if (fstat(fd, &status) < 0) return -1;
    return note(S_ISDIR(status.st_mode) ? 'd' : 'f') ? __real_fsync(fd) : -1;
}

int __wrap_rename(const char *from, const char *to)
{
    return note('r') ? __real_rename(from, to) : -1;
}

uint64_t __real_sherd_clock_now_us(void);
uint64_t __wrap_sherd_clock_now_us(void);

uint64_t __wrap_sherd_clock_now_us(void) { return __real_sherd_clock_now_us() + skipped_us; }
/* NOLINTEND(bugprone-reserved-identifier) */

/* Lets the lease run out without waiting for it. A stopped candidate may have a second claim. */
static void depose(struct sherd_lease *lease)
{
    uint64_t term = 0;

    for (int tries = 0; sherd_lease_acquire(lease, 1, &term) < 0; tries++) {
        assert_true(tries < 2);
        skipped_us += SHERD_LEASE_TTL_MS * UINT64_C(1000);
    }
}

static int setup(void **state) { return rig_setup(state, SHERD_LEASE_FOLDER, NULL); }

static const char *path_of(const struct rig *rig, const char *name)
{
    static char path[PATH_MAX];

    snprintf(path, sizeof(path), "%s/%s", rig->conf.keeper_dir, name);
    return path;
}

static int add_one(struct rig *rig, struct sherd_lease *lease)
{
    uint64_t term = 0, number = 0;

    steps_left = stop_at;

    int rc = sherd_lease_acquire(lease, 3, &term);
    if (rc == 0) rc = sherd_lease_announce(lease, "tcp://127.0.0.1:7599");
    if (rc == 0) rc = rig_read_number(lease, SHERD_RECORD_MAP, &number);
    if (rc == 0) rc = rig_write_number(lease, SHERD_RECORD_MAP, number + 1);
    if (rc == 0) rig->shared->acknowledged = number + 1;
    return rc;
}

/* Returns false once the child has no such step. */
static bool interrupt_holder(struct rig *rig, int signal)
{
    uint64_t before = rig_number(rig->first, SHERD_RECORD_MAP), term = 0;
    int result = 0;

    rig_spawn(rig, 0, add_one);
    if (!rig_await_stop(rig, 0, &result)) {
        assert_int_equal(result, 0);
        return false;
    }
    if (signal == SIGKILL) {
        rig_end(rig, 0, SIGKILL);
        assert_int_equal(sherd_lease_acquire(rig->first, 1, &term), 0); /* without any wait */
    } else {
        depose(rig->first);
    }

    uint64_t found = rig_number(rig->first, SHERD_RECORD_MAP);
    assert_in_range(found, before, before + 1);
    if (signal == SIGCONT) result = rig_end(rig, 0, SIGCONT);
    assert_true(result == 0 || result == -ESTALE || result == -EBUSY);
    assert_true(rig->shared->acknowledged <= found);
    assert_int_equal(rig_number(rig->second, SHERD_RECORD_MAP), found);
    assert_int_equal(rig_write_number(rig->first, SHERD_RECORD_MAP, found + 1), 0);
    sherd_lease_release(rig->first);
    return true;
}

static void test_interrupted_at_every_step(void **state)
{
    struct rig *rig = *state;

    for (stop_at = 1; interrupt_holder(rig, SIGCONT); stop_at++) {
    }
    assert_true(stop_at > 10);
    for (stop_at = 1; interrupt_holder(rig, SIGKILL); stop_at++) {
    }
    assert_true(stop_at > 10);
}

/* The first lease of a folder is made, not renamed, so two candidates may each make one. */
static void test_interrupted_in_an_empty_folder(void **state)
{
    struct rig *rig = *state;

    for (stop_at = 1; interrupt_holder(rig, SIGCONT); stop_at++) {
        folder_remove(rig->conf.keeper_dir);
        assert_int_equal(mkdir(rig->conf.keeper_dir, 0700), 0);
        rig->shared->acknowledged = 0;
    }
    assert_true(stop_at > 10);
}

/* The files */

static void test_durable_in_order(void **state)
{
    struct rig *rig = *state;
    uint64_t number = 0;

    rig_take(rig->second, 2);
    sherd_lease_release(rig->second);
    memset(order, 0, sizeof(order));
    rig_take(rig->first, 1);
    assert_string_equal(order, "rd"); /* the predecessor's last rename too */
    for (const char *letter = "frd"; *letter; letter++) {
        memset(order, 0, sizeof(order));
        assert_int_equal(rig_write_number(rig->first, SHERD_RECORD_MAP, 7), 0);
        assert_string_equal(order, "frd");
        broken = *letter;
        assert_int_equal(rig_write_number(rig->first, SHERD_RECORD_MAP, 8), -EIO);
        broken = 0;
        assert_int_equal(rig_number(rig->second, SHERD_RECORD_MAP), *letter == 'd' ? 8 : 7);
    }
    broken = 'f'; /* What is found, such as a copy from a backup, is made durable as well. */
    assert_int_equal(rig_read_number(rig->second, SHERD_RECORD_MAP, &number), -EIO);
    broken = 0;
}

static void expect_damage(struct rig *rig)
{
    uint64_t number = 0;

    assert_int_equal(rig_read_number(rig->second, SHERD_RECORD_MAP, &number), -EBADMSG);
}

static void test_every_damage_is_seen(void **state)
{
    struct rig *rig = *state;
    uint8_t data[256];

    rig_take(rig->first, 1);
    assert_int_equal(mkdir(path_of(rig, "map"), 0700), 0);
    expect_damage(rig);
    assert_int_equal(rmdir(path_of(rig, "map")), 0);
    assert_int_equal(rig_write_number(rig->first, SHERD_RECORD_MAP, 0), 0);

    int fd = open(path_of(rig, "map"), O_RDWR);
    ssize_t size = read(fd, data, sizeof(data));
    assert_in_range(size, 1, sizeof(data) - 1);
    for (ssize_t i = 0; i < size; i++) {
        data[i] ^= 1;
        assert_int_equal(pwrite(fd, data, (size_t)size, 0), size);
        expect_damage(rig);
        data[i] ^= 1;
        assert_int_equal(pwrite(fd, data, (size_t)size, 0), size);
        assert_int_equal(rig_number(rig->second, SHERD_RECORD_MAP), 0);
        assert_int_equal(ftruncate(fd, i), 0);
        expect_damage(rig);
    }
    assert_int_equal(pwrite(fd, data, (size_t)size, 0), size);
    assert_int_equal(ftruncate(fd, size + 1), 0);
    expect_damage(rig);
    assert_int_equal(ftruncate(fd, 1LL << 40), 0); /* without reading all of it */
    expect_damage(rig);
    close(fd);
}

/* The folder */

static void test_a_copied_lease_is_no_second_one(void **state)
{
    struct rig *rig = *state;
    uint64_t term = rig_take(rig->first, 1), unused = 0;

    assert_int_equal(mkdir(path_of(rig, "lease.2.0"), 0700), 0);
    assert_int_equal(mkdir(path_of(rig, "lease.notes"), 0700), 0);
    assert_int_equal(rig_look(rig->second).term, term);
    assert_int_equal(sherd_lease_acquire(rig->second, 2, &unused), -EBUSY);
    depose(rig->second);
    assert_int_equal(sherd_lease_renew(rig->first), -ESTALE);
    assert_int_equal(access(path_of(rig, "lease.2.0"), F_OK), -1);
    assert_int_equal(access(path_of(rig, "lease.notes"), F_OK), 0);
}

static void test_a_release_without_leases_is_kept_out(void **state)
{
    struct rig *rig = *state;
    uint64_t unused = 0;
    int lock = sherd_directory_lock(rig->conf.keeper_dir);

    assert_true(lock >= 0);
    assert_int_equal(sherd_lease_acquire(rig->first, 1, &unused), -EBUSY);
    close(lock);
    rig_take(rig->first, 1);
    assert_int_equal(sherd_directory_lock(rig->conf.keeper_dir), -EBUSY);
}

static void test_only_a_folder_opens(void **state)
{
    struct rig *rig = *state;
    struct sherd_lease *lease = NULL;
    struct sherd_lease_view view;

    rig_take(rig->first, 1);
    folder_remove(rig->conf.keeper_dir);
    assert_int_equal(rig_write_number(rig->first, SHERD_RECORD_MAP, 1), -ESTALE);
    assert_int_equal(sherd_lease_look(rig->second, &view), -ENOENT);
    assert_int_equal(sherd_lease_open(SHERD_LEASE_FOLDER, &rig->conf, false, &lease), -ENOENT);
    close(creat(rig->conf.keeper_dir, 0600));
    assert_int_equal(sherd_lease_open(SHERD_LEASE_FOLDER, &rig->conf, true, &lease), -ENOTDIR);
}

/* Moving. A second folder stands in for etcd, so that its steps can be interrupted too. */

static struct sherd_lease *open_target(const struct rig *rig)
{
    struct sherd_conf conf = rig->conf;
    struct sherd_lease *lease = NULL;

    snprintf(conf.keeper_dir, sizeof(conf.keeper_dir), "%s/target", rig->parent);
    return sherd_lease_open(SHERD_LEASE_FOLDER, &conf, true, &lease) == 0 ? lease : NULL;
}

/* Each seed gives the map of another cluster. */
static void write_state(struct sherd_lease *lease, uint64_t seed)
{
    struct sherd_map *map = calloc(1, sherd_map_size(SHERD_PARTITIONS));
    uint8_t bytes[8192];

    assert_int_equal(rig_write_number(lease, SHERD_RECORD_USERS, seed), 0);
    assert_int_equal(rig_write_number(lease, SHERD_RECORD_SERIALS, seed), 0);
    random_map_small(map, &seed);
    map->cluster = seed;

    struct sherd_lease_value value = {
        .bytes = {bytes, sherd_map_encode(map, bytes, sizeof(bytes))},
          .live = 1
    };
    assert_int_not_equal(value.bytes.size, 0);
    assert_int_equal(sherd_lease_swap(lease, SHERD_RECORD_MAP, value), 0);
    free(map);
}

static uint64_t hash_of_map(struct sherd_lease *lease)
{
    uint8_t *bytes = NULL;
    size_t size = 0;
    uint64_t live = 0;

    assert_int_equal(sherd_lease_read(lease, SHERD_RECORD_MAP, &bytes, &size, &live), 0);
    assert_int_equal(live, 1);

    uint64_t hash = sherd_map_hash((struct sherd_bytes){bytes, size});
    free(bytes);
    return hash;
}

static int move_all(struct rig *rig, struct sherd_lease *lease)
{
    struct sherd_lease *target = open_target(rig);
    uint64_t term = 0;
    int rc = sherd_lease_acquire(lease, 3, &term);

    steps_left = stop_at;
    if (rc == 0) rc = sherd_lease_move_begin(lease, target, 3);
    return rc == 0 ? sherd_lease_move_finish(lease, target, 3) : rc;
}

/* Returns false once the child has no such step. */
static bool interrupt_move(struct rig *rig)
{
    struct sherd_lease *target = open_target(rig);
    int result = 0;

    rig_take(rig->first, 1);
    write_state(rig->first, 5);
    sherd_lease_release(rig->first);

    uint64_t hash = hash_of_map(rig->first);
    rig_spawn(rig, 0, move_all);

    bool was_stopped = rig_await_stop(rig, 0, &result);
    assert_int_equal(result, 0);
    if (was_stopped) rig_end(rig, 0, SIGKILL);
    rig_take(rig->first, 1);
    if (!rig_look(rig->first).has_moved) {
        assert_false(rig_look(target).has_map);
        assert_int_equal(sherd_lease_move_finish(rig->first, target, 1), -EINVAL);
        assert_int_equal(sherd_lease_move_begin(rig->first, target, 1), 0);
    }
    rig_number(rig->first, SHERD_RECORD_USERS);
    assert_int_equal(rig_write_number(rig->first, SHERD_RECORD_USERS, 6), -ESTALE);
    assert_int_equal(sherd_lease_renew(rig->first), -ESTALE);
    assert_int_equal(sherd_lease_move_finish(rig->second, target, 2), 0);
    assert_false(rig_look(rig->second).has_map);
    assert_int_equal(rig_look(target).term, 0);
    assert_int_equal(hash_of_map(target), hash);
    assert_int_equal(rig_number(target, SHERD_RECORD_USERS), 5);
    assert_int_equal(rig_number(target, SHERD_RECORD_SERIALS), 5);
    sherd_lease_close(target);
    return was_stopped;
}

static void test_a_move_survives_a_crash_at_every_step(void **state)
{
    struct rig *rig = *state;

    for (stop_at = 1; interrupt_move(rig); stop_at++) {
        folder_remove(rig->parent);
        assert_int_equal(sherd_directory_make(rig->conf.keeper_dir), 0);
    }
    assert_true(stop_at > 20);
}

static void test_a_move_leaves_another_cluster_alone(void **state)
{
    struct rig *rig = *state;
    struct sherd_lease *target = open_target(rig);

    rig_take(rig->first, 1);
    write_state(rig->first, 5);
    assert_int_equal(sherd_lease_move_begin(rig->first, target, 1), 0);

    struct sherd_lease *other = open_target(rig);
    rig_take(other, 9);
    assert_int_equal(sherd_lease_move_finish(rig->first, target, 1), -EBUSY);
    write_state(other, 6);
    sherd_lease_close(other);

    uint64_t hash = hash_of_map(target);
    assert_int_equal(sherd_lease_move_finish(rig->first, target, 1), -EEXIST);
    assert_int_equal(unlink(path_of(rig, "moved")), 0);
    rig_take(rig->first, 1);
    assert_int_equal(sherd_lease_move_begin(rig->first, target, 1), -EEXIST);
    assert_int_equal(sherd_lease_renew(rig->first), 0);
    assert_true(rig_look(rig->first).has_map);
    assert_int_equal(hash_of_map(target), hash);
    assert_int_equal(rig_number(target, SHERD_RECORD_USERS), 6);
    sherd_lease_close(target);
}

#define WITH_RIG(test) cmocka_unit_test_setup_teardown(test, setup, rig_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_RIG(test_interrupted_at_every_step),
        WITH_RIG(test_interrupted_in_an_empty_folder),
        WITH_RIG(test_durable_in_order),
        WITH_RIG(test_every_damage_is_seen),
        WITH_RIG(test_a_copied_lease_is_no_second_one),
        WITH_RIG(test_a_release_without_leases_is_kept_out),
        WITH_RIG(test_only_a_folder_opens),
        WITH_RIG(test_a_move_survives_a_crash_at_every_step),
        WITH_RIG(test_a_move_leaves_another_cluster_alone),
    };

    return cmocka_run_group_tests_name("folder", tests, NULL, NULL) +
           lease_suite_run(SHERD_LEASE_FOLDER, NULL);
}
