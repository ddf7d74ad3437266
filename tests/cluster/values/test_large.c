/* test_large.c - a value of up to 1 GiB goes into a cluster and comes out
 * of it in bounded memory; a writer that dies halfway changes nothing, and what it left behind
 * goes, as do the chunks of a value that was deleted. */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/cluster/harness/cluster.h"

enum {
    MIB = 1 << 20,
    CLIENT_MS = 10000,
    WITHIN_MS = 60000, /* of an upload: after that, what it left may go */
    SWEPT_MS = 220000, /* after that: clocks may differ by two minutes, readers have one */
    RSS_MIB_MAX = 64,  /* above what a process has without a value */
};

static const char *const options[] = {"--store", "lmdb", NULL};
static const uint8_t zeros[MIB];
static const struct sherd_bytes victim = {"victim", 6}, old = {"old", 3};

/* Any part of the value is made from its place alone. */
static void fill(uint64_t *words, size_t size, uint64_t at)
{
    for (size_t i = 0; i < size / sizeof(*words); i++)
        words[i] = (at / sizeof(*words) + i) * UINT64_C(0x9e3779b97f4a7c15);
}

static void put(struct sherd_client *client, struct sherd_bytes key, uint64_t size)
{
    static uint64_t part[MIB / sizeof(uint64_t)];
    struct sherd_upload *upload = NULL;
    enum sherd_outcome outcome = SHERD_OK;
    struct sherd_op op;

    TEST_CHECK(sherd_put_begin(client, key, 0, WITHIN_MS, &upload) == 0);
    for (uint64_t at = 0; at < size; at += sizeof(part)) {
        fill(part, sizeof(part), at);
        TEST_CHECK(sherd_put_write(upload, (struct sherd_bytes){part, sizeof(part)}, &outcome) ==
                   0);
        if (outcome != SHERD_OK)
            test_fail("write at %llu: %s", (unsigned long long)at, sherd_outcome_name(outcome));
    }
    TEST_CHECK(sherd_put_commit(upload, &op) == 0);
    if (op.outcome != SHERD_OK) test_fail("commit: %s", sherd_outcome_name(op.outcome));
    sherd_put_end(upload);
}

static void check(struct sherd_client *client, struct sherd_bytes key, uint64_t size)
{
    static uint64_t part[MIB / sizeof(uint64_t)], want[MIB / sizeof(uint64_t)];
    struct sherd_download *download = NULL;
    enum sherd_outcome outcome = SHERD_OK;
    struct sherd_op look;
    size_t got = 0;

    TEST_CHECK(sherd_get_begin(client, key, &look, &download) == 0);
    TEST_CHECK(look.outcome == SHERD_OK && look.size == size);
    for (uint64_t at = 0; at < size; at += got) {
        TEST_CHECK(sherd_get_read(download, part, sizeof(part), &got, &outcome) == 0);
        if (outcome != SHERD_OK || got == 0)
            test_fail("read at %llu: %s", (unsigned long long)at, sherd_outcome_name(outcome));
        fill(want, got, at);
        TEST_CHECK(memcmp(part, want, got) == 0);
    }
    sherd_get_end(download);
}

/* Peak of the memory that is a process' own: the pages of its files are the kernel's. */
static unsigned own_mib(pid_t pid)
{
    char path[64], line[256];
    unsigned long kib = 0;
    FILE *file;

    snprintf(path, sizeof(path), "/proc/%ld/status", (long)pid);
    file = fopen(path, "re");
    TEST_CHECK(file != NULL);
    while (fgets(line, sizeof(line), file) && sscanf(line, "RssAnon: %lu", &kib) != 1)
        continue;
    fclose(file);
    return (unsigned)(kib / 1024);
}

static uint64_t shards_of(struct cluster *c)
{
    uint64_t count = 0;

    for (unsigned i = 0; i < c->nodes; i++)
        count += cluster_number(c, i, "store.shards");
    return count;
}

static bool has_no_shards(void *cluster) { return shards_of(cluster) == 0; }

static bool has_some_shards(void *cluster)
{
    const struct cluster *c = cluster;

    return shards_of(cluster) >= 3 * c->nodes; /* one of them is of the old value */
}

/* The command line takes the value from a pipe that never ends, and is killed. */
static void kill_a_writer(struct cluster *c)
{
    char pipe_path[PROCESS_ROOT_SIZE + 16], within[16];
    const char *argv[] = {SHERD_CLI, "set",  "victim",    "--file", pipe_path,
                          "--dir",   c->dir, "--timeout", within,   NULL};
    static uint64_t part[MIB / sizeof(uint64_t)];
    int fd;
    pid_t pid;

    snprintf(pipe_path, sizeof(pipe_path), "%s/pipe", process_root());
    snprintf(within, sizeof(within), "%u", WITHIN_MS);
    TEST_CHECK(mkfifo(pipe_path, 0600) == 0);
    pid = process_start("writer", argv, NULL);
    fd = open(pipe_path, O_WRONLY | O_CLOEXEC);
    TEST_CHECK(fd >= 0);
    for (unsigned i = 0; i < 17; i++)
        TEST_CHECK(write(fd, part, sizeof(part)) == (ssize_t)sizeof(part));
    TEST_CHECK(test_wait(has_some_shards, c, CLIENT_MS * test_patience()));
    kill(pid, SIGKILL);
    TEST_CHECK(process_wait(pid, CLIENT_MS) == -SIGKILL);
    close(fd);
}

static void expect_gone(struct cluster *c, const char *what)
{
    uint64_t began_ms = test_now_ms();

    if (!test_wait(has_no_shards, c, WITHIN_MS + SWEPT_MS))
        test_fail("%s: %llu shards are left", what, (unsigned long long)shards_of(c));
    test_say("%s: all shards gone after %.1f s", what, (double)(test_now_ms() - began_ms) / 1000);
}

/* The value that the dead writer was to replace; then nothing of it stays. */
static void expect_old(struct sherd_client *client)
{
    struct sherd_value value = {0};
    enum sherd_outcome outcome = SHERD_OK;

    TEST_CHECK(sherd_get(client, victim, &outcome, &value) == 0 && outcome == SHERD_OK);
    TEST_CHECK(value.size == old.size && memcmp(value.data, old.data, old.size) == 0);
    sherd_value_fini(&value);
    TEST_CHECK(sherd_delete(client, victim, &outcome) == 0 && outcome == SHERD_OK);
}

static void change_namespace(struct cluster *c, const char *what)
{
    const char *argv[] = {SHERD_CLI, "ns", what, "reel", "--dir", c->dir, NULL};
    struct process_result result;

    process_run(argv, &result);
    if (result.code != 0) test_fail("ns %s: %s", what, result.err);
}

/* A namespace that is made anew is another one, whatever its name: a value is not written half into
 * each. */
static void expect_one_namespace(struct cluster *c)
{
    struct sherd_client *client;
    struct sherd_upload *upload = NULL;
    enum sherd_outcome outcome = SHERD_OK;
    struct sherd_value value;
    struct sherd_op op;

    change_namespace(c, "create");
    client = cluster_client_of(c, "reel", CLIENT_MS * test_patience());
    TEST_CHECK(sherd_put_begin(client, victim, 0, WITHIN_MS, &upload) == 0);
    for (unsigned i = 0; i < 9; i++)
        TEST_CHECK(sherd_put_write(upload, (struct sherd_bytes){zeros, MIB}, &outcome) == 0);
    TEST_CHECK(outcome == SHERD_OK);
    while (sherd_poll(client, -1) > 0) /* until its chunks are there */
        continue;
    change_namespace(c, "drop");
    change_namespace(c, "create");
    do { /* until the client knows the new one */
        TEST_CHECK(sherd_get(client, old, &outcome, &value) == 0);
    } while (outcome == SHERD_NO_NAMESPACE);
    TEST_CHECK(outcome == SHERD_NOT_FOUND);
    TEST_CHECK(sherd_put_commit(upload, &op) == 0);
    if (op.outcome == SHERD_OK) test_fail("one value in two namespaces");
    sherd_put_end(upload);
    sherd_close(client);
}

static void show_memory(const struct cluster *c, const struct test *test, unsigned before)
{
    unsigned servers = 0, mine = own_mib(getpid());

    for (unsigned i = 0; i < c->nodes; i++)
        if (own_mib(c->pid[i]) > servers) servers = own_mib(c->pid[i]);
    test_say("memory: client %u MiB (%u before), largest server %u MiB", mine, before, servers);
    if (test_patience() > 1 || !test->full) return; /* a sanitizer keeps what was freed */
    TEST_CHECK(mine <= before + RSS_MIB_MAX && servers <= RSS_MIB_MAX);
}

int main(int argc, char **argv)
{
    const struct sherd_bytes key = {"film", 4};
    struct sherd_client *client;
    enum sherd_outcome outcome;
    struct cluster c;
    struct test test;
    uint64_t size, began_ms;
    unsigned before;

    test_begin(&test, "large", argc, argv);
    size = (test.full ? 1024 : 18) * (uint64_t)MIB;
    cluster_up(&c, "4+2", options);
    client = cluster_client(&c, CLIENT_MS * test_patience());
    TEST_CHECK(sherd_set(client, victim, old, &outcome) == 0 && outcome == SHERD_OK);
    kill_a_writer(&c);
    expect_old(client);
    if (test.full) expect_gone(&c, "a writer that died");
    expect_one_namespace(&c);
    before = own_mib(getpid());
    began_ms = test_now_ms();
    put(client, key, size);
    test_say("%llu MiB stored in %.1f s", (unsigned long long)size / MIB,
             (double)(test_now_ms() - began_ms) / 1000);
    began_ms = test_now_ms();
    check(client, key, size);
    test_say("fetched in %.1f s", (double)(test_now_ms() - began_ms) / 1000);
    show_memory(&c, &test, before);
    cluster_stop_set(&c, 1u << 1 | 1u << 4);
    check(client, key, size);
    cluster_continue_set(&c, 1u << 1 | 1u << 4);
    cluster_wait_healthy(&c, CLUSTER_HEALTHY_MS * test_patience());
    TEST_CHECK(sherd_delete(client, key, &outcome) == 0 && outcome == SHERD_OK);
    if (test.full) expect_gone(&c, "deleted");
    sherd_close(client);
    cluster_down(&c);
    return test_end(&test);
}
