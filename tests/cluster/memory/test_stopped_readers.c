/* test_stopped_readers.c - clients that are stopped in the middle of large reads take a bounded
 * part of a server's memory, keep nobody from reading or writing, and go on when they are
 * continued.
 *
 * The values are replaced after each stop, so every client pins shards of its own. The program
 * starts itself as each of those clients. */
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>

#include "tests/cluster/harness/cluster.h"
#include "tests/cluster/harness/keys.h"

enum {
    READERS = 10,
    VALUES = 12,
    SMALL_READS = 4000, /* after which a client dares to ask for much at once */
    CLIENT_MS = 60000,
    RESIDENT_MIB_MAX = 96,
};

static const uint32_t value_bytes = 4 << 20;

static unsigned pending, failures;

static void on_read(struct sherd_op *op)
{
    const uint32_t *key = op->context;
    uint32_t sequence;

    if (op->outcome != SHERD_OK || !content_read(op->result.data, op->result.size, *key, &sequence))
        failures++;
    sherd_value_fini(&op->result);
    pending--;
}

static int be_reader(const char *dir)
{
    static struct sherd_op ops[SMALL_READS];
    static char names[SMALL_READS][KEY_BYTES + 1];
    static uint32_t keys[VALUES];
    struct cluster c = {0};
    struct sherd_client *client;

    snprintf(c.dir, sizeof(c.dir), "%s", dir);
    client = cluster_client_by_conf(&c, NULL, CLIENT_MS);
    for (uint32_t i = 0; i < SMALL_READS; i++) {
        key_text(i, names[i]);
        ops[i] = (struct sherd_op){
            .kind = SHERD_OP_GET, .key = {names[i], KEY_BYTES}
        };
    }
    sherd_run_all(client, ops + VALUES, SMALL_READS - VALUES);
    for (uint32_t i = 0; i < VALUES; i++) {
        keys[i] = i;
        ops[i].done = on_read;
        ops[i].context = &keys[i];
        if (sherd_submit(client, &ops[i]) < 0) return 1;
        pending++;
    }
    sherd_poll(client, 0);
    sherd_poll(client, 0);
    raise(SIGSTOP);
    while (pending > 0)
        sherd_poll(client, -1);
    sherd_close(client);
    return failures > 0;
}

static pid_t start_stopped_reader(const char *program, const struct cluster *c, unsigned number)
{
    const char *const argv[] = {program, "--reader", c->dir, NULL};
    char name[32];
    pid_t pid;
    int status = 0;

    snprintf(name, sizeof(name), "reader-%u", number);
    pid = process_start(name, argv, NULL);
    TEST_CHECK(waitpid(pid, &status, WUNTRACED) == pid && WIFSTOPPED(status));
    return pid;
}

static void expect_bounded_memory(struct cluster *c)
{
    uint64_t most = 0;

    for (unsigned i = 0; i < c->nodes; i++)
        most = MAX(most, cluster_number(c, i, "rss_bytes") >> 20);
    test_say("the largest server has %u MiB", (unsigned)most);
    TEST_CHECK(most <= RESIDENT_MIB_MAX);
}

int main(int argc, char **argv)
{
    const char *const options[] = {"--max-memory", "96MiB", NULL};
    const struct keys_job replace = {.count = VALUES, .depth = 1, .write = true};
    struct sherd_client *client;
    struct tally tally = {0};
    pid_t readers[READERS];
    struct cluster c;
    struct test test;
    struct keys keys;

    if (argc == 3 && strcmp(argv[1], "--reader") == 0) return be_reader(argv[2]);
    test_begin(&test, "stopped_readers", argc, argv);
    cluster_up(&c, "2+1", options);
    client = cluster_client(&c, CLIENT_MS);
    keys_init(&keys, 0, VALUES, &value_bytes, 1);
    for (unsigned i = 0; i < READERS; i++) {
        keys_run(&keys, client, &replace, &tally);
        if (tally.failed > 0) test_fail("%s", tally.first_failure);
        readers[i] = start_stopped_reader(argv[0], &c, i);
        expect_bounded_memory(&c);
    }
    keys_expect_all(&keys, client, "while the others are stopped");
    for (unsigned i = 0; i < READERS; i++) {
        kill(readers[i], SIGCONT);
        TEST_CHECK(process_wait(readers[i], CLIENT_MS) == 0);
    }
    sherd_close(client);
    cluster_down(&c);
    keys_fini(&keys);
    return test_end(&test);
}
