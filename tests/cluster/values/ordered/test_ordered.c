/* test_ordered.c - ordered listings against a model, while another client writes and a node dies,
 * comes back and hangs. One namespace has fewer shards than there are nodes, so each node knows
 * only some of its keys. */
#include <pthread.h>
#include <sherd/list.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/cluster/harness/cluster.h"

enum {
    CLIENT_MS = 5000,
    LETTERS = 4,
    KEY_BYTES = 5,
    KEYS = 4 + 16 + 64 + 256 + 1024,
    CHANGES = 120,
    SPACES = 4,
};

struct key {
    char bytes[KEY_BYTES + 1];
    size_t size;
};

struct space {
    uint32_t ns;
    size_t sizes[KEYS]; /* of the values; 0: there is none */
};

struct page {
    struct sherd_list_page page;
    enum sherd_outcome outcome;
    bool is_done;
};

static struct key keys[KEYS]; /* all that the letters make, sorted */
static struct space spaces[SPACES];
static struct sherd_client *client;
static struct test test;
static unsigned listed_values;
static atomic_bool is_over;
static atomic_uint acknowledged; /* the writer's keys below this number have been written */

static struct sherd_bytes text(const char *s) { return (struct sherd_bytes){s, strlen(s)}; }

static void make_keys(void)
{
    static const char letters[LETTERS] = {'/', 'a', 'b', '\xff'};
    unsigned digits[KEY_BYTES] = {0};
    size_t size = 1;

    for (struct key *k = keys; k < keys + KEYS; k++) {
        k->size = size;
        for (size_t i = 0; i < size; i++)
            k->bytes[i] = letters[digits[i]];
        if (size < KEY_BYTES) {
            digits[size++] = 0;
            continue;
        }
        while (size > 0 && ++digits[size - 1] == LETTERS)
            size--;
    }
}

static void run_until_done(struct sherd_client *c, struct sherd_op *ops, size_t count)
{
    TEST_CHECK(sherd_run_all(c, ops, count) == 0);
    for (struct sherd_op *op = ops; op < ops + count; op++) {
        for (unsigned tries = 0; op->outcome != SHERD_OK && op->outcome != SHERD_NOT_FOUND; tries++)
            if (tries == 10 || sherd_run(c, op) < 0)
                test_fail("a write ended with %s", sherd_outcome_name(op->outcome));
    }
}

/* Changes a run of neighbouring keys, so that whole common prefixes come and go. */
static void change(struct space *s)
{
    static struct sherd_op ops[CHANGES];
    unsigned first = test_below(&test.random, KEYS), sets = test_below(&test.random, 3);

    for (unsigned i = 0; i < CHANGES; i++) {
        unsigned at = (first + i) % KEYS;

        s->sizes[at] = test_below(&test.random, 3) < sets ? 1 + test_below(&test.random, 8) : 0;
        ops[i] = (struct sherd_op){
            .kind = s->sizes[at] != 0 ? SHERD_OP_SET : SHERD_OP_DELETE,
            .ns = s->ns,
            .key = text(keys[at].bytes),
            .value = {"12345678", s->sizes[at]}
        };
    }
    run_until_done(client, ops, CHANGES);
}

static void on_page(void *context, enum sherd_outcome outcome)
{
    struct page *p = context;

    p->outcome = outcome;
    p->is_done = true;
}

static struct sherd_list_page next_page(struct sherd_lister *l, size_t count)
{
    struct page p = {0};

    TEST_CHECK(sherd_list_submit(l, count, &p.page, on_page, &p) == 0);
    while (!p.is_done)
        TEST_CHECK(sherd_poll(client, -1) >= 0);
    if (p.outcome != SHERD_OK) test_fail("a page ended with %s", sherd_outcome_name(p.outcome));
    TEST_CHECK(!p.page.has_more || p.page.count == count);
    return p.page;
}

struct query {
    struct key prefix, last; /* `last` is the item to go on after */
    const char *delimiter;
    size_t size; /* of the value of `last`; 0 for a common prefix */
};

/* Moves `last` to the next item of the model. Returns false if there is none. */
static bool model_next(const struct space *s, struct query *q)
{
    for (unsigned i = 0; i < KEYS; i++) {
        struct key item = keys[i];

        if (s->sizes[i] == 0 || strncmp(item.bytes, q->prefix.bytes, q->prefix.size) != 0) continue;

        char *found = *q->delimiter ? strstr(item.bytes + q->prefix.size, q->delimiter) : NULL;

        if (found) found[strlen(q->delimiter)] = '\0';
        if (strcmp(item.bytes, q->last.bytes) <= 0) continue;
        item.size = strlen(item.bytes);
        q->last = item;
        q->size = found ? 0 : s->sizes[i];
        return true;
    }
    return false;
}

static void expect_page(const struct space *s, struct query *q, const struct sherd_list_page *page)
{
    for (const struct sherd_list_item *i = page->items; i < page->items + page->count; i++) {
        if (!model_next(s, q) || i->key.size != q->last.size ||
            memcmp(i->key.data, q->last.bytes, i->key.size) != 0)
            test_fail("namespace %x, prefix '%s', delimiter '%s': '%.*s' came, not '%s'", s->ns,
                      q->prefix.bytes, q->delimiter, (int)i->key.size, (const char *)i->key.data,
                      q->last.bytes);
        TEST_CHECK(i->size == q->size && i->is_prefix == (q->size == 0) && !i->is_lost);
        if (!i->has_value) continue;
        TEST_CHECK(!i->is_prefix && i->value.size == q->size &&
                   memcmp(i->value.data, "12345678", q->size) == 0);
        listed_values++;
    }

    struct query ahead = *q;

    TEST_CHECK(page->has_more == model_next(s, &ahead));
}

/* Keys change between pages too, and each page must show that. */
static void compare(struct space *s)
{
    static const char *const delimiters[] = {"", "/", "/", "a/", "\xff"};
    static const size_t counts[] = {1, 3, 20, 1000};
    struct query q = {.prefix = keys[test_below(&test.random, KEYS)],
                      .delimiter = delimiters[test_below(&test.random, LEN(delimiters))]};
    struct sherd_list_page page = {.has_more = true};
    struct sherd_lister *l;

    q.prefix.bytes[test_below(&test.random, 3)] = '\0';
    q.prefix.size = strlen(q.prefix.bytes);
    if (test_below(&test.random, 2)) q.last = keys[test_below(&test.random, KEYS)];

    const struct sherd_list_options options = {.ns = s->ns,
                                               .prefix = text(q.prefix.bytes),
                                               .after = text(q.last.bytes),
                                               .delimiter = text(q.delimiter),
                                               .with_values = test_below(&test.random, 2)};

    TEST_CHECK(sherd_list_begin(client, &options, &l) == 0);
    while (page.has_more) {
        page = next_page(l, counts[test_below(&test.random, LEN(counts))]);
        expect_page(s, &q, &page);
        if (test_below(&test.random, 8) == 0) change(s);
    }
    sherd_list_end(l);
}

/* ---- the other client ---- */

static enum sherd_outcome write_pair(void *key, struct sherd_txn *t)
{
    bool is_set = sherd_txn_set(t, text("dir/a"), text("v"), 0) == 0 &&
                  sherd_txn_set(t, text(key), text("v"), 0) == 0;

    return is_set ? SHERD_OK : SHERD_NO_MEMORY;
}

/* Adds keys in their order, and keeps changing the first one under a common prefix. */
static void *write_on(void *writer)
{
    while (!is_over) {
        enum sherd_outcome outcome = SHERD_OUTCOME_COUNT, ignored;
        char key[16];

        snprintf(key, sizeof(key), "k%06u", acknowledged);

        int rc = acknowledged % 2 == 0
                     ? sherd_set(writer, text(key), text("v"), &outcome)
                     : sherd_txn_run(writer, CLIENT_MS, write_pair, key, &outcome);

        if (rc == 0 && outcome == SHERD_OK) acknowledged++;
        (void)sherd_delete(writer, text("dir/a"), &ignored);
    }
    return NULL;
}

static bool on_written(void *context, const struct sherd_scanned *found)
{
    unsigned *count = context;
    char key[16] = "dir/";

    if (*count != 0) snprintf(key, sizeof(key), "k%06u", *count - 1);
    /* A key that was written during the scan may have been passed by. */
    if (found->key.size != strlen(key) || memcmp(found->key.data, key, strlen(key)) != 0)
        return false;
    ++*count;
    return true;
}

static void expect_acknowledged(uint32_t ns)
{
    const struct sherd_scan_options options = {.ns = ns, .delimiter = text("/")};
    unsigned least = acknowledged, count = 0;
    enum sherd_outcome outcome = SHERD_OUTCOME_COUNT;

    TEST_CHECK(sherd_scan_keys(client, &options, on_written, &count, &outcome) == 0);
    if (outcome != SHERD_OK || count < 1 + least)
        test_fail("%s: %u items, with %u keys written", sherd_outcome_name(outcome), count, least);
}

/* ---- the course of the test ---- */

static uint32_t create(const char *name, uint8_t k, uint8_t m, enum sherd_ns_tier tier)
{
    struct sherd_ns ns = {.k = k, .m = m, .tier = tier};
    enum sherd_outcome outcome = SHERD_OUTCOME_COUNT;
    uint32_t number = 0;

    snprintf(ns.name, sizeof(ns.name), "%s", name);
    TEST_CHECK(sherd_ns_create(client, &ns, &outcome) == 0 && outcome == SHERD_OK);
    TEST_CHECK(sherd_ns_find(client, name, &number, &outcome) == 0 && outcome == SHERD_OK);
    return number;
}

static void run_rounds(const char *when, uint32_t busy)
{
    uint64_t begun_ms = test_now_ms();

    for (unsigned round = 0; round < (test.full ? 30 : 8); round++) {
        for (struct space *s = spaces; s < spaces + SPACES; s++) {
            change(s);
            compare(s);
            compare(s);
        }
        expect_acknowledged(busy);
    }
    test_say("%s: %llu ms", when, (unsigned long long)(test_now_ms() - begun_ms));
}

static bool has_expired(void *context)
{
    const struct sherd_list_options options = {.prefix = text("short"), .delimiter = text("/")};
    struct sherd_lister *l;

    (void)context;
    TEST_CHECK(sherd_list_begin(client, &options, &l) == 0);

    size_t count = next_page(l, 1).count;

    sherd_list_end(l);
    return count == 0;
}

static void expect_expiry(void)
{
    struct sherd_op op = {
        .kind = SHERD_OP_SET, .key = text("short/lived"), .value = text("v"), .ttl_ms = 2000};
    struct sherd_op look = {.kind = SHERD_OP_LOOK, .key = op.key};

    run_until_done(client, &op, 1);
    TEST_CHECK(test_wait(has_expired, NULL, 30000));
    TEST_CHECK(sherd_run(client, &look) == 0 && look.outcome == SHERD_NOT_FOUND);
}

/* In `default`, these bytes would name the reserved key space. */
static void expect_reserved_hidden(void)
{
    const struct sherd_list_options options = {
        .prefix = {"\0\4", 2}
    };
    struct sherd_lister *l;

    TEST_CHECK(sherd_list_begin(client, &options, &l) == 0);
    TEST_CHECK(next_page(l, 10).count == 0);
    sherd_list_end(l);
}

static bool is_healthy(void *cluster)
{
    static struct process_result result;

    return cluster_run(cluster, (const char *const[]){"status", NULL}, &result) == 0;
}

int main(int argc, char **argv)
{
    struct sherd_op anchor = {.kind = SHERD_OP_SET, .key = text("dir/b"), .value = text("v")};
    struct sherd_client *writer;
    pthread_t thread;
    struct cluster c;

    test_begin(&test, "ordered", argc, argv);
    make_keys();
    cluster_up(&c, "3+2", (const char *const[]){"--store", "disk", NULL});
    client = cluster_client_by_conf(&c, NULL, CLIENT_MS * test_patience());
    spaces[1].ns = SHERD_NS_RESERVED;
    spaces[2].ns = create("narrow", 1, 2, SHERD_NS_DISK);
    spaces[3].ns = create("memory", 2, 2, SHERD_NS_MEMORY); /* a restart makes learners */
    anchor.ns = create("busy", 2, 2, SHERD_NS_DISK);
    run_until_done(client, &anchor, 1);
    writer = cluster_client_of(&c, "busy", CLIENT_MS * test_patience());
    TEST_CHECK(pthread_create(&thread, NULL, write_on, writer) == 0);
    run_rounds("healthy", anchor.ns);
    expect_reserved_hidden();
    expect_expiry();
    cluster_kill(&c, 3);
    run_rounds("one node killed", anchor.ns);
    cluster_start(&c, 3); /* with values that have been deleted since */
    run_rounds("the node is back", anchor.ns);
    TEST_CHECK(test_wait(is_healthy, &c, (uint64_t)CLUSTER_HEALTHY_MS * test_patience()));
    cluster_stop(&c, 2);
    run_rounds("one node hangs", anchor.ns);
    cluster_continue(&c, 2);
    run_rounds("it goes on", anchor.ns);
    is_over = true;
    pthread_join(thread, NULL);
    TEST_CHECK(acknowledged > 1 && listed_values > 0);
    sherd_close(writer);
    sherd_close(client);
    cluster_down(&c);
    return test_end(&test);
}
