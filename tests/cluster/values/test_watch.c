/* test_watch.c - whoever watches is told of every change that was acknowledged, once and in order,
 * while many write to the same few keys and a server is stopped for a while; and when a server
 * loses its state, what still stands. */
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/cluster/harness/cluster.h"
#include "tests/cluster/harness/watcher.h"

enum { WRITERS = 4, KEYS = 12, WRITES_MAX = 200000, CLIENT_MS = 20000, NAME_SIZE = 16 };
enum { EXPIRING = 40, MANY = 2000, EXPIRE_MS = 3000 };

struct written {
    uint8_t key;
    struct sherd_version version;
};

struct writer {
    struct sherd_client *client;
    pthread_t thread;
    atomic_bool *stop;
    uint64_t random;
    struct sherd_version known[KEYS];
    size_t count;
    struct written *list; /* values that were acknowledged */
};

static struct sherd_bytes name_key(unsigned key, char name[NAME_SIZE])
{
    return (struct sherd_bytes){name, (size_t)snprintf(name, NAME_SIZE, "w-%u", key % KEYS)};
}

static void write_one(struct writer *w)
{
    static const enum sherd_op_kind kinds[] = {SHERD_OP_SET, SHERD_OP_SET, SHERD_OP_CAS,
                                               SHERD_OP_APPEND, SHERD_OP_DELETE};
    unsigned key = test_below(&w->random, KEYS);
    char name[NAME_SIZE];
    struct sherd_op op = {
        .kind = kinds[test_below(&w->random, LEN(kinds))],
        .key = name_key(key, name),
        .value = {"x", 1},
        .expect = w->known[key],
        .ack_quorum = test_below(&w->random, 2) == 0,
    };

    struct sherd_version version;

    if (sherd_run(w->client, &op) < 0) abort();
    version = op.result.version;
    sherd_value_fini(&op.result);
    if (op.outcome != SHERD_OK) {
        w->known[key] = (struct sherd_version){0};
        return;
    }
    w->known[key] = op.kind == SHERD_OP_DELETE ? (struct sherd_version){0} : version;
    if (op.kind != SHERD_OP_DELETE && w->count < WRITES_MAX)
        w->list[w->count++] = (struct written){(uint8_t)key, version};
}

static void *work(void *context)
{
    struct writer *w = context;

    while (!*w->stop)
        write_one(w);
    return NULL;
}

/* Lets all of them write while `meanwhile` happens. */
static void write_while(struct cluster *c, struct test *test, struct watcher *watcher,
                        void (*meanwhile)(struct cluster *c))
{
    static struct writer writers[WRITERS];
    atomic_bool stop = false;
    size_t count = 0;
    char name[NAME_SIZE];

    for (unsigned i = 0; i < WRITERS; i++) {
        writers[i] = (struct writer){.client = cluster_client(c, CLIENT_MS),
                                     .stop = &stop,
                                     .random = test_random(&test->random),
                                     .list = calloc(WRITES_MAX, sizeof(struct written))};
        TEST_CHECK(writers[i].list != NULL);
        TEST_CHECK(pthread_create(&writers[i].thread, NULL, work, &writers[i]) == 0);
    }
    meanwhile(c);
    stop = true;
    for (unsigned i = 0; i < WRITERS; i++)
        pthread_join(writers[i].thread, NULL);
    watcher_expect_same(watcher, writers[0].client);
    for (unsigned i = 0; i < WRITERS; i++) {
        for (size_t j = 0; j < writers[i].count; j++) {
            name_key(writers[i].list[j].key, name);
            watcher_expect_told(watcher, name, writers[i].list[j].version);
        }
        count += writers[i].count;
        free(writers[i].list);
        sherd_close(writers[i].client);
    }
    test_say("%zu values written, and all told", count);
}

static void stop_one(struct cluster *c)
{
    test_pause_ms(700);
    cluster_stop(c, 2);
    test_pause_ms(1500);
    cluster_continue(c, 2);
    test_pause_ms(700);
}

static void lose_one(struct cluster *c)
{
    test_pause_ms(500);
    cluster_kill(c, 3);
    test_pause_ms(500);
    cluster_start(c, 3);
    test_pause_ms(3000); /* it is rebuilt */
}

/* Sets them for a while, or deletes them. */
static void write_expiring(struct sherd_client *client, enum sherd_op_kind kind, unsigned count)
{
    static char names[MANY][NAME_SIZE];
    static struct sherd_op ops[MANY];

    for (unsigned i = 0; i < count; i++) {
        struct sherd_bytes key = {names[i], (size_t)snprintf(names[i], NAME_SIZE, "e-%u", i)};
        ops[i] = (struct sherd_op){.kind = kind, .key = key, .ttl_ms = EXPIRE_MS};
    }
    TEST_CHECK(sherd_run_all(client, ops, count) == 0);
    for (unsigned i = 0; i < count; i++)
        TEST_CHECK(ops[i].outcome == SHERD_OK);
}

/* Waits for the next event. Returns by how many more values there are now. */
static int next_change(struct sherd_watch *watch, enum sherd_watch_kind *kind)
{
    struct sherd_watch_event event;

    TEST_CHECK(sherd_watch_next(watch, CLIENT_MS, &event) == 1);
    *kind = event.kind;
    return (event.kind == SHERD_WATCH_SET) - (event.kind == SHERD_WATCH_EXPIRE);
}

/* Whether a value was renewed in time must be asked, and nobody answers: one question for each
 * call, not one for each key. */
static void expire_unanswered(struct cluster *c)
{
    struct sherd_client *client = cluster_client(c, CLIENT_MS);
    enum sherd_watch_kind kind = SHERD_WATCH_SET;
    enum sherd_outcome outcome = SHERD_LOST;
    struct sherd_watch *watch = NULL;
    struct sherd_watch_event event;
    uint64_t began_ms;
    int values = 0;

    write_expiring(client, SHERD_OP_SET, EXPIRING);
    TEST_CHECK(sherd_watch_begin(client, (struct sherd_bytes){"e-", 2}, &watch, &outcome) == 0);
    TEST_CHECK(outcome == SHERD_OK);
    while (kind != SHERD_WATCH_READY)
        values += next_change(watch, &kind);
    cluster_stop_set(c, 7);
    test_pause_ms(EXPIRE_MS);
    began_ms = test_now_ms();
    TEST_CHECK(sherd_watch_next(watch, 0, &event) == 0);
    if (test_now_ms() - began_ms > 1000 * test_patience()) test_fail("a call took too long");
    cluster_continue_set(c, 7);
    test_say("%d values expired while nobody answered", values);
    while (values > 0)
        values += next_change(watch, &kind);
    sherd_watch_end(watch);
    write_expiring(client, SHERD_OP_DELETE, EXPIRING); /* else their shards stay for a minute */
    sherd_close(client);
}

/* Each expiry takes a question. What is written meanwhile does not wait for all of them. */
static void write_while_many_expire(struct cluster *c)
{
    struct sherd_client *client = cluster_client(c, CLIENT_MS);
    struct sherd_op late = {
        .kind = SHERD_OP_SET, .key = {"e-late", 6}
    };
    enum sherd_watch_kind kind = SHERD_WATCH_EXPIRE;
    enum sherd_outcome outcome = SHERD_LOST;
    struct sherd_watch *watch = NULL;
    int values = 0, left;

    write_expiring(client, SHERD_OP_SET, MANY);
    TEST_CHECK(sherd_watch_begin(client, (struct sherd_bytes){"e-", 2}, &watch, &outcome) == 0);
    TEST_CHECK(outcome == SHERD_OK);
    while (kind != SHERD_WATCH_READY)
        values += next_change(watch, &kind);
    test_pause_ms(EXPIRE_MS);
    TEST_CHECK(sherd_run(client, &late) == 0 && late.outcome == SHERD_OK);
    for (left = values; next_change(watch, &kind) < 0;)
        left--;
    test_say("a write was told before %d of %d expiries", left, values);
    if (values > MANY / 2 && left < values / 4) test_fail("it waited for them");
    sherd_watch_end(watch);
    write_expiring(client, SHERD_OP_DELETE, MANY);
    sherd_close(client);
}

int main(int argc, char **argv)
{
    uint64_t changes = 0, found = 0, before = 0;
    struct watcher *watcher;
    struct test test;
    struct cluster c;

    test_begin(&test, "watch", argc, argv);
    cluster_up(&c, "4+2", NULL);
    watcher = watcher_begin(cluster_client(&c, CLIENT_MS), "w-");
    write_while(&c, &test, watcher, stop_one);
    watcher_count(watcher, &changes, &found);
    test_say("%llu changes were told, %llu of them found", (unsigned long long)changes,
             (unsigned long long)found);
    if (found > KEYS + changes / 100) test_fail("too many changes were only found");
    before = changes;
    write_while(&c, &test, watcher, lose_one);
    watcher_count(watcher, &changes, &found);
    TEST_CHECK(changes > before);
    test_say("with a server that lost its state: %llu, %llu found",
             (unsigned long long)(changes - before), (unsigned long long)found);
    watcher_end(watcher);
    expire_unanswered(&c);
    write_while_many_expire(&c);
    cluster_expect_quiet(&c);
    cluster_down(&c);
    return test_end(&test);
}
