/* test_watch_gaps.c - a watch whose first look through the partitions is not over: when it falls
 * behind, when too much waits, and when some of them cannot be read. It looks only while it is
 * asked, at partition 1 first and at 0 last. */
#include <sherd/ecc.h>
#include <stdio.h>
#include <string.h>

#include "coord/base/limits.h"
#include "coord/operation/feed.h"
#include "server/service/changes.h"
#include "tests/cluster/harness/cluster.h"

enum { CLIENT_MS = 20000, NAME_SIZE = 16, BATCH = 1000, TURN_MS = 10 };
enum { HALF = SHERD_DEFAULT_PARTITIONS / 2 };

struct scene {
    struct sherd_client *writer, *client;
    struct sherd_watch *watch;
    uint64_t seed; /* of hashes */
};

static struct sherd_bytes text(const char *s) { return (struct sherd_bytes){s, strlen(s)}; }

static bool is_of(const struct sherd_watch_event *event, const char *name)
{
    return event->key.size == strlen(name) && memcmp(event->key.data, name, event->key.size) == 0;
}

static uint64_t partition_of(const struct scene *s, const char *name)
{
    return sherd_hash_key(s->seed, name, strlen(name)) % SHERD_DEFAULT_PARTITIONS;
}

/* A key of that partition of `default`. */
static void name_in(const struct scene *s, unsigned partition, const char *prefix,
                    char name[NAME_SIZE])
{
    unsigned salt = 0;

    do {
        snprintf(name, NAME_SIZE, "%s%u", prefix, salt++);
    } while (partition_of(s, name) != partition);
}

static void write_one(struct scene *s, enum sherd_op_kind kind, const char *name, uint32_t ttl_ms)
{
    struct sherd_op op = {.kind = kind, .key = text(name), .ttl_ms = ttl_ms};

    TEST_CHECK(sherd_run(s->writer, &op) == 0 && op.outcome == SHERD_OK);
}

static void write_all(struct scene *s, struct sherd_op *ops, unsigned count)
{
    TEST_CHECK(sherd_run_all(s->writer, ops, count) == 0);
    for (unsigned i = 0; i < count; i++)
        TEST_CHECK(ops[i].outcome == SHERD_OK);
}

/* Keys of `width` bytes: the letter, and a number. */
static void write_many(struct scene *s, char letter, unsigned count, int width, uint32_t ttl_ms)
{
    static char names[BATCH][SHERD_KEY_MAX + 1];
    static struct sherd_op ops[BATCH];

    for (unsigned done = 0; done < count; done += BATCH) {
        unsigned batch = count - done < BATCH ? count - done : BATCH;

        for (unsigned i = 0; i < batch; i++) {
            snprintf(names[i], sizeof(names[i]), "%c%0*u", letter, width - 1, done + i);
            ops[i] =
                (struct sherd_op){.kind = SHERD_OP_SET, .key = text(names[i]), .ttl_ms = ttl_ms};
        }
        write_all(s, ops, batch);
    }
}

static struct scene open_scene(const struct cluster *c, const char *ns)
{
    struct scene s = {.writer = cluster_client_of(c, ns, CLIENT_MS * test_patience()),
                      .client = cluster_client_of(c, ns, CLIENT_MS * test_patience())};

    s.seed = cluster_hash_seed(s.writer);
    return s;
}

static void close_scene(struct scene *s)
{
    sherd_watch_end(s->watch);
    sherd_close(s->client);
    sherd_close(s->writer);
}

static void begin_watch(struct scene *s, const char *prefix)
{
    enum sherd_outcome outcome = SHERD_LOST;

    TEST_CHECK(sherd_watch_begin(s->client, text(prefix), &s->watch, &outcome) == 0);
    TEST_CHECK(outcome == SHERD_OK);
}

static struct sherd_watch_event next_event(struct scene *s)
{
    struct sherd_watch_event event;

    if (sherd_watch_next(s->watch, (int)(CLIENT_MS * test_patience()), &event) != 1)
        test_fail("the watch is silent");
    return event;
}

/* The nodes are asked for their changes, and few partitions are looked through. */
static void take_turns(struct scene *s, unsigned turns)
{
    struct sherd_watch_event event;

    for (unsigned i = 0; i < turns; i++) {
        test_pause_ms(TURN_MS);
        TEST_CHECK(sherd_watch_next(s->watch, 0, &event) >= 0);
    }
}

static void overflow_changes(struct scene *s)
{
    write_many(s, 'x', SHERD_CHANGES_BYTES / SHERD_KEY_MAX, SHERD_KEY_MAX, 0);
}

static void let_tombstones_go(struct scene *s)
{
    (void)s;
    test_pause_ms(SHERD_FLOOR_BEHIND_MS + 20000);
}

/* It has heard that a key was set, and misses that it was deleted. Another one had expired before
 * it began, and is listed in a second look too. */
static void what_is_gone_is_not_told_as_set(const struct cluster *c, void (*gap)(struct scene *))
{
    char expired[NAME_SIZE], first[NAME_SIZE], deleted[NAME_SIZE];
    struct scene s = open_scene(c, NULL);
    struct sherd_watch_event event;

    name_in(&s, 1, "g-expired", expired);
    name_in(&s, 2, "g-first", first);
    name_in(&s, 0, "g-deleted", deleted);
    write_one(&s, SHERD_OP_SET, expired, 1);
    write_one(&s, SHERD_OP_SET, first, 0);
    begin_watch(&s, "g-");
    event = next_event(&s);
    TEST_CHECK(is_of(&event, first));
    write_one(&s, SHERD_OP_SET, deleted, 0);
    write_one(&s, SHERD_OP_SET, "other", 0); /* the COMMITs have left */
    take_turns(&s, 20);
    write_one(&s, SHERD_OP_DELETE, deleted, 0);
    gap(&s);
    do {
        event = next_event(&s);
        if (event.kind == SHERD_WATCH_READY) write_one(&s, SHERD_OP_SET, first, 0);
        if (event.kind == SHERD_WATCH_SET && !is_of(&event, first))
            test_fail("%.*s is told as set", (int)event.key.size, (const char *)event.key.data);
    } while (!is_of(&event, first));
    close_scene(&s);
}

/* Nodes cannot settle among them what did not fit, so that is not waited for: the key is told of
 * before another one expires. */
static void a_burst_on_one_key_is_looked_at_soon(const struct cluster *c)
{
    enum { EXPIRE_MS = 2500 }; /* in every build: less than the 3 s that doubt is waited out */
    struct scene s = open_scene(c, NULL);
    struct sherd_op last = {.kind = SHERD_OP_SET, .key = text("b-hot"), .value = text("last")};
    struct sherd_watch_event event;

    begin_watch(&s, "b-");
    TEST_CHECK(next_event(&s).kind == SHERD_WATCH_READY);
    for (unsigned i = 0; i < 4 * SHERD_FEED_MAX; i++)
        write_one(&s, SHERD_OP_SET, "b-hot", 0);
    TEST_CHECK(sherd_run(s.writer, &last) == 0 && last.outcome == SHERD_OK);
    write_one(&s, SHERD_OP_SET, "b-clock", EXPIRE_MS);
    do {
        event = next_event(&s);
        TEST_CHECK(event.kind == SHERD_WATCH_SET);
    } while (event.size != last.value.size);
    close_scene(&s);
}

/* As many keys as a watch keeps changes of, all in the half of the partitions that comes last. */
static void write_far_ahead(struct scene *s)
{
    enum { KEYS = 65536 + 8 * BATCH };
    static char names[BATCH][NAME_SIZE];
    static struct sherd_op ops[BATCH];

    for (unsigned done = 0, salt = 0; done < KEYS; done += BATCH) {
        for (unsigned i = 0; i < BATCH; i++) {
            do {
                snprintf(names[i], NAME_SIZE, "w%x", salt++);
            } while (partition_of(s, names[i]) < HALF);
            ops[i] = (struct sherd_op){.kind = SHERD_OP_SET, .key = text(names[i])};
        }
        write_all(s, ops, BATCH);
    }
}

/* If it kept the changes of partitions that it has yet to look through, it would hear no others
 * meanwhile, and under load never catch up. */
static void what_a_look_will_find_holds_up_nothing(const struct cluster *c)
{
    struct scene s = open_scene(c, NULL);
    struct sherd_watch_event event;
    char near[NAME_SIZE];

    name_in(&s, 1, "w-near", near);
    write_one(&s, SHERD_OP_SET, near, 0);
    begin_watch(&s, "w");
    event = next_event(&s);
    TEST_CHECK(is_of(&event, near));
    write_far_ahead(&s);
    write_one(&s, SHERD_OP_DELETE, near, 0);
    write_one(&s, SHERD_OP_SET, "other", 0); /* the COMMIT has left */
    event = next_event(&s);
    TEST_CHECK(is_of(&event, near) && !event.found);
    close_scene(&s);
}

/* Until so many that last are told; counts the others. */
static void take_values(struct scene *s, unsigned lasting, unsigned *expiring)
{
    while (lasting > 0) {
        struct sherd_watch_event event = next_event(s);

        lasting -= event.kind == SHERD_WATCH_SET && event.expires_ms == 0;
        *expiring += event.kind == SHERD_WATCH_SET && event.expires_ms != 0;
    }
}

/* At 1+2 on six nodes a fifth of the partitions has both of two nodes. Whether values there have
 * expired is asked in vain, again and again. */
static void what_cannot_be_read_holds_up_nothing(struct cluster *c)
{
    enum { KEYS = 200 };
    static const char *const create[] = {"ns", "create", "few", "--code", "1+2", NULL};
    uint32_t expire_ms = 2000 * test_patience();
    struct process_result result;
    unsigned expiring = 0;
    struct scene s;

    TEST_CHECK(cluster_run(c, create, &result) == 0);
    s = open_scene(c, "few");
    write_many(&s, 'l', KEYS, 4, 0);
    write_many(&s, 'e', KEYS, 4, expire_ms);
    begin_watch(&s, "");
    take_values(&s, KEYS / 2, &expiring);
    if (expiring < KEYS / 4) test_fail("only %u were seen before they expired", expiring);
    cluster_kill(c, 1);
    cluster_kill(c, 2);
    test_pause_ms(expire_ms);
    take_values(&s, KEYS / 4, &expiring);
    close_scene(&s);
}

int main(int argc, char **argv)
{
    struct test test;
    struct cluster c;

    test_begin(&test, "watch_gaps", argc, argv);
    cluster_up(&c, "4+2", NULL);
    if (test.full) what_a_look_will_find_holds_up_nothing(&c); /* while the nodes keep no changes */
    a_burst_on_one_key_is_looked_at_soon(&c);
    if (test.full) what_is_gone_is_not_told_as_set(&c, let_tombstones_go);
    what_is_gone_is_not_told_as_set(&c, overflow_changes);
    what_cannot_be_read_holds_up_nothing(&c);
    cluster_down(&c);
    return test_end(&test);
}
