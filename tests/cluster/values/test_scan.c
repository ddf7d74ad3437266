/* test_scan.c - a partition with more keys than a page may look at. Nodes that have a client end
 * their pages early, also where no key had the prefix, and yet a scan has each key once. */
#include <pthread.h>
#include <sherd/ecc.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "coord/base/limits.h"
#include "tests/cluster/harness/cluster.h"

enum { CLIENT_MS = 5000, KEYS = 2500, RARE_KEYS = 3, NAME_BYTES = 24, PORTION = 300 };

static char names[KEYS][NAME_BYTES];
static atomic_bool is_over;
static unsigned sets; /* beside the scans */

struct found {
    bool seen[KEYS];
    unsigned count, stop_at;
    const char *last;
};

static struct sherd_bytes text(const char *s) { return (struct sherd_bytes){s, strlen(s)}; }

/* "rare/INDEX/..." or "usual/INDEX/...", all in partition 0. */
static void write_keys(struct sherd_client *client)
{
    static struct sherd_op ops[KEYS];
    uint64_t seed = cluster_hash_seed(client);

    for (unsigned i = 0; i < KEYS; i++) {
        unsigned salt = 0;
        do {
            snprintf(names[i], NAME_BYTES, "%s/%u/%u", i < RARE_KEYS ? "rare" : "usual", i, salt++);
        } while (sherd_hash_key(seed, names[i], strlen(names[i])) % SHERD_DEFAULT_PARTITIONS != 0);
        ops[i] = (struct sherd_op){.kind = SHERD_OP_SET, .key = text(names[i]), .value = text("v")};
    }
    if (sherd_run_all(client, ops, KEYS) < 0) test_fail("the keys could not be written");
    for (unsigned i = 0; i < KEYS; i++)
        if (ops[i].outcome != SHERD_OK) test_fail("%s was not written", names[i]);
}

/* Else a scan whose short pages fail would begin again, and soon get by with long ones. */
static void *keep_nodes_busy(void *client)
{
    enum sherd_outcome outcome;

    do {
        if (sherd_set(client, text(names[0]), text("again"), &outcome) == 0)
            sets += outcome == SHERD_OK;
    } while (!is_over);
    return NULL;
}

static bool on_key(void *context, struct sherd_bytes key, uint64_t size)
{
    struct found *f = context;
    char name[NAME_BYTES];
    unsigned i = KEYS;

    (void)size;
    snprintf(name, sizeof(name), "%.*s", (int)key.size, (const char *)key.data);
    if (sscanf(name, "%*[a-z]/%u", &i) != 1 || i >= KEYS || strcmp(name, names[i]) != 0)
        test_fail("%s was never written", name);
    if (f->seen[i]) test_fail("%s came twice", name);
    f->seen[i] = true;
    f->last = names[i];
    return ++f->count < f->stop_at;
}

/* By scans that stop after `portion` keys. */
static void expect_keys(struct sherd_client *client, const char *prefix, unsigned portion,
                        unsigned expected)
{
    struct found f = {.last = ""};

    do {
        enum sherd_outcome outcome = SHERD_OUTCOME_COUNT;
        f.stop_at = f.count + portion;
        if (sherd_scan(client, text(prefix), text(f.last), on_key, &f, &outcome) < 0 ||
            outcome != SHERD_OK)
            test_fail("the scan of '%s' failed", prefix);
    } while (f.count == f.stop_at);
    if (f.count != expected) test_fail("'%s': %u keys, not %u", prefix, f.count, expected);
}

/* The scans of an ordered namespace do not go by partition. */
static void switch_order_off(const struct cluster *c)
{
    static const char *const words[] = {"ns", "set", "default", "--ordered", "off", NULL};
    static struct process_result result;

    if (cluster_run(c, words, &result) != 0) test_fail("%s", result.err);
}

int main(int argc, char **argv)
{
    struct sherd_client *client, *writer;
    pthread_t thread;
    struct cluster c;
    struct test test;

    test_begin(&test, "scan", argc, argv);
    cluster_up(&c, "1+2", NULL);
    switch_order_off(&c);
    client = cluster_client(&c, CLIENT_MS * test_patience());
    writer = cluster_client(&c, 4 * CLIENT_MS * test_patience());
    write_keys(writer);
    if (pthread_create(&thread, NULL, keep_nodes_busy, writer) != 0) test_fail("no thread");
    expect_keys(client, "rare/", KEYS, RARE_KEYS);
    expect_keys(client, "none/", KEYS, 0);
    expect_keys(client, "", KEYS, KEYS);
    expect_keys(client, "usual/", PORTION, KEYS - RARE_KEYS);
    is_over = true;
    pthread_join(thread, NULL);
    if (sets == 0) test_fail("the nodes had no other client");
    sherd_close(writer);
    sherd_close(client);
    cluster_down(&c);
    return test_end(&test);
}
