/* test_damage.c - files of stopped servers are flipped,
 * cut and torn. No wrong byte is ever read; what is within m losses is repaired, and the rest is
 * called lost.
 *
 *   flips in m nodes     all is readable at once; then the scrub repairs what is left, until m
 *                        others may be lost
 *   flips in all nodes   the same number over all: a value is as it was, or LOST
 *   cut, torn            one node's file: that node is rebuilt */
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/cluster/harness/cluster.h"
#include "tests/cluster/harness/keys.h"

enum {
    FLIPS = 1000, /* --small has a tenth of the data, and of these */
    FLIPS_SMALL = 100,
    CLIENT_MS = 10000,
    REPAIRED_MS = 60000,
    PATH_SIZE = CLUSTER_DIR_SIZE + 64,
};

static const uint32_t sizes[] = {100, 1024, 0, 4096, 33, KEYS_SHARED, 1024, KEYS_FRAMED, 5000};
static const char *const options[] = {"--store", "lmdb", "--scrub-rate", "64MiB", NULL};

/* The newest file of a node's index. */
static int open_data(const struct cluster *c, unsigned node, off_t *size)
{
    char pattern[PATH_SIZE];
    struct stat status;
    glob_t found;
    int fd;

    snprintf(pattern, sizeof(pattern), "%s/node-%u.state/store-%u/index/*.sst", c->dir, node, node);
    TEST_CHECK(glob(pattern, 0, NULL, &found) == 0);
    fd = open(found.gl_pathv[found.gl_pathc - 1], O_RDWR | O_CLOEXEC);
    globfree(&found);
    if (fd < 0 || fstat(fd, &status) != 0) test_fail("%s cannot be opened", pattern);
    *size = status.st_size;
    return fd;
}

/* Overwrites some bytes of each segment of a node (`how` is 0), cuts it (1) or removes it (2). */
static void damage_segments(const struct cluster *c, unsigned node, unsigned how, uint64_t *random)
{
    char pattern[PATH_SIZE];
    struct stat status;
    glob_t found;

    snprintf(pattern, sizeof(pattern), "%s/node-%u.state/store-%u/segment-*", c->dir, node, node);
    TEST_CHECK(glob(pattern, 0, NULL, &found) == 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        int fd = open(found.gl_pathv[i], O_RDWR | O_CLOEXEC);
        TEST_CHECK(fd >= 0 && fstat(fd, &status) == 0);
        off_t at = (off_t)(test_random(random) % ((uint64_t)status.st_size + 1));
        if (how == 0) TEST_CHECK(pwrite(fd, "damage", 6, at) == 6);
        if (how == 1) TEST_CHECK(ftruncate(fd, at) == 0);
        if (how == 2) TEST_CHECK(unlink(found.gl_pathv[i]) == 0);
        close(fd);
    }
    globfree(&found);
}

static uint64_t size_of(const char *path)
{
    struct stat status;

    TEST_CHECK(stat(path, &status) == 0);
    return (uint64_t)status.st_size;
}

/* Each byte of the index and of the segments is equally likely to be hit. */
static void flip(const struct cluster *c, unsigned node, unsigned count, uint64_t *random)
{
    char pattern[PATH_SIZE];
    uint64_t total = 0;
    glob_t found;

    snprintf(pattern, sizeof(pattern), "%s/node-%u.state/store-%u/{index/*.sst,segment-*}", c->dir, node,
             node);
    TEST_CHECK(glob(pattern, GLOB_BRACE, NULL, &found) == 0);
    for (size_t i = 0; i < found.gl_pathc; i++)
        total += size_of(found.gl_pathv[i]);
    for (unsigned i = 0; i < count; i++) {
        uint64_t at = test_random(random) % total;
        char **path = found.gl_pathv;
        unsigned char byte;

        while (at >= size_of(*path))
            at -= size_of(*path++);

        int fd = open(*path, O_RDWR | O_CLOEXEC);

        TEST_CHECK(pread(fd, &byte, 1, (off_t)at) == 1);
        byte ^= (unsigned char)(1u << test_below(random, 8));
        TEST_CHECK(pwrite(fd, &byte, 1, (off_t)at) == 1);
        close(fd);
    }
    globfree(&found);
}

static void cut_short(const struct cluster *c, unsigned node, uint64_t *random)
{
    off_t size = 0;
    int fd = open_data(c, node, &size);

    TEST_CHECK(ftruncate(fd, (off_t)(test_random(random) % (uint64_t)size)) == 0);
    close(fd);
}

/* The second half of the file is of another file. */
static void tear(const struct cluster *c, unsigned node, unsigned other)
{
    off_t size = 0, other_size = 0;
    int fd = open_data(c, node, &size), from = open_data(c, other, &other_size);
    char byte;

    for (off_t at = size / 2; at < size; at++) {
        TEST_CHECK(pread(from, &byte, 1, (at - size / 2) % other_size) == 1);
        TEST_CHECK(pwrite(fd, &byte, 1, at) == 1);
    }
    close(fd);
    close(from);
}

static bool is_scrubbed(void *context)
{
    struct cluster *c = context;

    for (unsigned i = 0; i < c->nodes; i++)
        if (cluster_number(c, i, "scrub.rounds") < 1 || cluster_number(c, i, "repair_list") > 0 ||
            cluster_number(c, i, "recovery.backlog") > 0)
            return false;
    return true;
}

/* All is right, and again where the nodes `spared` are not asked: what they have is not needed. */
static void expect_repaired(struct cluster *c, struct keys *keys, struct sherd_client *client,
                            uint32_t spared)
{
    uint64_t began_ms = test_now_ms(), shards = 0, partitions = 0;

    keys_expect_all(keys, client, "at once");
    cluster_wait_healthy(c, CLUSTER_HEALTHY_MS);
    if (!test_wait(is_scrubbed, c, REPAIRED_MS * test_patience())) test_fail("not all is repaired");
    for (unsigned i = 0; i < c->nodes; i++) {
        shards += cluster_number(c, i, "store.damaged.shards");
        partitions += cluster_number(c, i, "store.damaged.partitions");
    }
    test_say("found %llu damaged shards, %llu damaged partitions; whole after %.1f s",
             (unsigned long long)shards, (unsigned long long)partitions,
             (double)(test_now_ms() - began_ms) / 1000);
    for (unsigned i = 0; i < c->nodes; i++)
        if (spared >> i & 1) cluster_stop(c, i);
    keys_expect_all(keys, client, "without others");
    cluster_continue_set(c, spared);
    cluster_wait_healthy(c, CLUSTER_HEALTHY_MS);
}

/* Values are what they were, or nobody has them any more. */
static void expect_right_or_lost(struct keys *keys, struct sherd_client *client, unsigned flips)
{
    unsigned right = 0, lost = 0;

    for (uint32_t i = 0; i < keys->count; i++) {
        char text[KEY_BYTES + 1];
        enum sherd_outcome outcome = SHERD_TIMEOUT;
        struct sherd_value value = {0};
        key_text(keys->first + i, text);
        int rc = sherd_get(client, (struct sherd_bytes){text, KEY_BYTES}, &outcome, &value);
        if (rc < 0) test_fail("sherd_get: %d", rc);
        if (outcome == SHERD_OK &&
            !content_is(value.data, value.size, keys->first + i, keys->written[i]))
            test_fail("%s: wrong bytes", text);
        if (outcome != SHERD_OK && outcome != SHERD_LOST)
            test_fail("%s: %s", text, sherd_outcome_name(outcome));
        right += outcome == SHERD_OK;
        lost += outcome == SHERD_LOST;
        sherd_value_fini(&value);
    }
    test_say("%u flips over all nodes: %u values are right, %u lost, none is wrong", flips, right,
             lost);
    TEST_CHECK(right > 0);
}

static uint32_t damage_some(struct cluster *c, struct test *test, unsigned how, unsigned flips)
{
    uint32_t damaged = 0, spared = 0;

    for (unsigned i = 0, left = c->m; left > 0; i++) {
        unsigned node = (test_below(&test->random, c->nodes) + i) % c->nodes;
        if (damaged >> node & 1) continue;
        damaged |= 1u << node;
        left--;
        damage_segments(c, node, how, &test->random);
        if (how == 0)
            flip(c, node, flips / c->m, &test->random);
        else if (how == 1)
            cut_short(c, node, &test->random);
        else
            tear(c, node, (node + 1) % c->nodes);
    }
    for (unsigned i = 0, left = c->m; left > 0; i++) {
        if (damaged >> i & 1) continue;
        spared |= 1u << i;
        left--;
    }
    return spared;
}

int main(int argc, char **argv)
{
    static const char *const names[] = {"flipped bits", "cut files", "torn files"};
    struct sherd_client *client;
    struct cluster c;
    struct test test;
    struct keys keys;
    uint32_t spared;
    unsigned flips;

    test_begin(&test, "damage", argc, argv);
    flips = test.full ? FLIPS : FLIPS_SMALL;
    cluster_up(&c, "4+2", options);
    client = cluster_client(&c, CLIENT_MS * test_patience());
    keys_init(&keys, 0, test.full ? 5000 : 500, sizes, LEN(sizes));
    keys_write_all(&keys, client);
    cluster_expect_quiet(&c);
    for (unsigned how = 0; how < LEN(names); how++) {
        cluster_kill_all(&c);
        spared = damage_some(&c, &test, how, flips);
        cluster_start_all(&c);
        test_say("%s in %u nodes", names[how], c.m);
        expect_repaired(&c, &keys, client, spared);
    }
    cluster_kill_all(&c);
    for (unsigned i = 0; i < c.nodes; i++)
        flip(&c, i, flips / c.nodes, &test.random);
    cluster_start_all(&c);
    expect_right_or_lost(&keys, client, flips);
    sherd_close(client);
    keys_fini(&keys);
    cluster_down(&c);
    return test_end(&test);
}
