/* test_near_cache.c - the near cache of the library, against real servers. */
#include <errno.h>
#include <sherd/near.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/cluster/harness/cluster.h"

#define TEXT(text) ((struct sherd_bytes){(text), strlen(text)})

enum {
    PATIENT_MS = 20000,
    BOUND_MS = 200,
    LONG_BOUND_MS = SHERD_NEAR_STALENESS_MS_MAX,
    BYTES = SHERD_NEAR_BYTES_MIN,
    TEXT_SIZE = 32,
};

struct read {
    struct sherd_client *client;
    const char *key;
    uint8_t near_use;
    uint32_t timeout_ms;

    enum sherd_outcome outcome;
    enum sherd_read_source source;
    char text[TEXT_SIZE]; /* the beginning of the value */
};

static struct sherd_client *open_near(const struct cluster *c, uint32_t staleness_ms)
{
    struct sherd_client *client = cluster_client(c, PATIENT_MS);
    const struct sherd_near_options options = {.bytes = BYTES, .staleness_ms = staleness_ms};

    TEST_CHECK(sherd_near_enable(client, &options) == 0);
    return client;
}

static void get(struct read *r)
{
    struct sherd_op op = {.kind = SHERD_OP_GET,
                          .key = TEXT(r->key),
                          .near_use = r->near_use,
                          .timeout_ms = r->timeout_ms};

    TEST_CHECK(sherd_run(r->client, &op) == 0);
    r->outcome = op.outcome;
    r->source = op.source;
    memset(r->text, 0, sizeof(r->text));
    if (op.result.size > 0)
        memcpy(r->text, op.result.data,
               op.result.size < TEXT_SIZE ? op.result.size : TEXT_SIZE - 1);
    sherd_value_fini(&op.result);
}

static void run(struct sherd_client *client, struct sherd_op op)
{
    TEST_CHECK(sherd_run(client, &op) == 0 && op.outcome == SHERD_OK);
    sherd_value_fini(&op.result);
}

static void set(struct sherd_client *client, const char *key, const char *value)
{
    run(client, (struct sherd_op){.kind = SHERD_OP_SET, .key = TEXT(key), .value = TEXT(value)});
}

static bool is_local(void *read)
{
    struct read *r = read;

    get(r);
    return r->source == SHERD_READ_LOCAL_HIT;
}

static bool is_not_local(void *read) { return !is_local(read); }

static void warm(struct read *r) { TEST_CHECK(test_wait(is_local, r, PATIENT_MS)); }

static void expect(struct read *r, const char *text)
{
    get(r);
    if (r->outcome != (text ? SHERD_OK : SHERD_NOT_FOUND) || strcmp(r->text, text ? text : "") != 0)
        test_fail("%s is '%s' (%s, %s), not '%s'", r->key, r->text, sherd_outcome_name(r->outcome),
                  sherd_read_source_name(r->source), text ? text : "absent");
}

/* Reads until the bound has passed, and then expects the text. */
static void expect_after_bound(struct read *r, const char *text)
{
    for (uint64_t end_ms = test_now_ms() + BOUND_MS; test_now_ms() <= end_ms; test_pause_ms(5))
        get(r);
    expect(r, text);
}

static void test_options_and_counters(const struct cluster *c, struct sherd_client *other)
{
    struct sherd_client *client = open_near(c, LONG_BOUND_MS);
    struct read r = {.client = client, .key = "counted"};
    struct sherd_near_stats before, after;

    TEST_CHECK(sherd_near_enable(other, &(struct sherd_near_options){.bytes = 1}) == -EINVAL);
    TEST_CHECK(sherd_near_enable(client, &(struct sherd_near_options){.bytes = BYTES}) == -EEXIST);
    set(other, "counted", "1");
    set(other, "cold", "1");
    warm(&r);
    sherd_near_describe(client, &before);
    expect(&r, "1");
    r.near_use = SHERD_NEAR_BYPASS;
    expect(&r, "1");
    expect(&(struct read){.client = client, .key = "cold"}, "1");
    expect(&(struct read){.client = client, .key = "absent"}, NULL);
    sherd_near_describe(client, &after);
    for (unsigned i = 0; i < SHERD_READ_SOURCES; i++)
        TEST_CHECK(after.reads[i] == before.reads[i] + 1);

    /* A hit that is still queued is abandoned. */
    struct sherd_op op = {.kind = SHERD_OP_GET, .key = TEXT("counted")};
    TEST_CHECK(sherd_submit(client, &op) == 0);
    sherd_close(client);
}

/* With so long a bound, only the change streams can have made the values go. */
static void test_invalidation(const struct cluster *c, struct sherd_client *other)
{
    struct read r = {.client = open_near(c, LONG_BOUND_MS), .key = "changed"};

    set(other, r.key, "1");
    warm(&r);
    set(other, r.key, "2");
    TEST_CHECK(test_wait(is_not_local, &r, PATIENT_MS) && strcmp(r.text, "2") == 0);
    warm(&r);
    run(other, (struct sherd_op){.kind = SHERD_OP_DELETE, .key = TEXT(r.key)});
    TEST_CHECK(test_wait(is_not_local, &r, PATIENT_MS) && r.outcome == SHERD_NOT_FOUND);
    sherd_close(r.client);
}

static enum sherd_outcome write_two(void *key, struct sherd_txn *t)
{
    TEST_CHECK(sherd_txn_set(t, TEXT(key), TEXT("txn"), 0) == 0);
    TEST_CHECK(sherd_txn_set(t, TEXT("second"), TEXT("txn"), 0) == 0);
    return SHERD_OK;
}

static void test_own_writes(const struct cluster *c)
{
    char key[] = "own";
    struct read r = {.client = open_near(c, LONG_BOUND_MS), .key = key};
    enum sherd_outcome outcome;

    set(r.client, key, "1");
    warm(&r);
    set(r.client, key, "2");
    expect(&r, "2");
    warm(&r);
    run(r.client, (struct sherd_op){.kind = SHERD_OP_INCREMENT, .key = TEXT(key), .delta = 1});
    expect(&r, "3");
    warm(&r);
    TEST_CHECK(sherd_txn_run(r.client, 0, write_two, key, &outcome) == 0 && outcome == SHERD_OK);
    expect(&r, "txn");
    warm(&r);
    run(r.client, (struct sherd_op){.kind = SHERD_OP_DELETE, .key = TEXT(key)});
    expect(&r, NULL);

    /* A read that overlaps a write must not bring the old value back. */
    for (unsigned i = 0; i < 50; i++) {
        char text[TEXT_SIZE];
        snprintf(text, sizeof(text), "%u", i);

        struct sherd_op ops[] = {
            {.kind = SHERD_OP_GET, .key = TEXT(key)},
            {.kind = i % 2 ? SHERD_OP_SET : SHERD_OP_REPLACE,
             .key = TEXT(key),
             .value = TEXT(text)},
            {.kind = SHERD_OP_GET, .key = TEXT(key)},
        };
        TEST_CHECK(sherd_run_all(r.client, ops, LEN(ops)) == 0);
        sherd_value_fini(&ops[0].result);
        sherd_value_fini(&ops[2].result);
        expect(&r, i == 0 ? NULL : text);
    }
    sherd_close(r.client);
}

static void test_expiry(const struct cluster *c, struct sherd_client *other)
{
    struct read r = {.client = open_near(c, LONG_BOUND_MS), .key = "counted"};
    uint64_t expires_ms;

    warm(&r);
    r.key = "brief";
    do { /* again, if the machine was too slow to see a hit */
        expires_ms = sherd_now_ms(r.client) + 400;
        run(other, (struct sherd_op){.kind = SHERD_OP_SET,
                                     .key = TEXT(r.key),
                                     .value = TEXT("1"),
                                     .expires_ms = expires_ms});
        get(&r);
    } while (!is_local(&r));
    while (sherd_now_ms(r.client) < expires_ms)
        test_pause_ms(1); /* without a poll, so that no news can come */
    TEST_CHECK(!is_local(&r));
    sherd_close(r.client);
}

static void test_byte_bound(const struct cluster *c, struct sherd_client *other)
{
    static char value[BYTES / 8 + 2];
    struct read hot = {.client = open_near(c, LONG_BOUND_MS), .key = "counted"};
    struct sherd_near_stats stats;
    char key[TEXT_SIZE];
    struct read r = {.client = hot.client, .key = key};

    warm(&hot);
    memset(value, 'v', BYTES / 16);
    for (unsigned i = 0; i < 40; i++) {
        snprintf(key, sizeof(key), "filler%u", i);
        set(other, key, value);
        get(&r);
        TEST_CHECK(is_local(&hot));
        sherd_near_describe(r.client, &stats);
        TEST_CHECK(stats.bytes <= BYTES && stats.values <= 16);
    }
    TEST_CHECK(stats.bytes > BYTES / 2 && is_local(&r));
    memset(value, 'v', sizeof(value) - 1);
    set(r.client, key, value);
    for (unsigned i = 0; i < 2; i++) {
        get(&r);
        TEST_CHECK(r.outcome == SHERD_OK && r.source == SHERD_READ_SKIP);
    }
    sherd_close(r.client);
}

/* The writer ends as soon as its write is acknowledged, before it can send a COMMIT. */
static void test_bound_without_commit(const struct cluster *c, struct sherd_client *other)
{
    struct read r = {.client = open_near(c, BOUND_MS), .key = "uncommitted"};
    const char *const words[] = {"set", r.key, "2", NULL};
    struct process_result result;

    set(other, r.key, "1");
    warm(&r);
    setenv("SHERD_DIE_AT", "before_commit", 1);
    if (cluster_run(c, words, &result) == 0)
        test_say("without test hooks the writer has committed");
    unsetenv("SHERD_DIE_AT");
    expect_after_bound(&r, "2");
    sherd_close(r.client);
}

static void test_bound_without_feed(struct cluster *c, struct sherd_client *other)
{
    struct read r = {.client = open_near(c, BOUND_MS), .key = "cut"};

    set(other, r.key, "1");
    warm(&r);
    set(other, r.key, "2");
    test_pause_ms(BOUND_MS + 1); /* the reader is not polled, and so hears nothing */
    expect(&r, "2");

    warm(&r);
    cluster_stop(c, 1);
    expect_after_bound(&r, "2");
    TEST_CHECK(r.source == SHERD_READ_REMOTE_HIT);
    set(other, r.key, "3");
    expect(&r, "3");
    cluster_continue(c, 1);
    warm(&r);
    expect(&r, "3");

    cluster_stop_set(c, 07);
    test_pause_ms(BOUND_MS + 1);
    r.timeout_ms = 50;
    for (unsigned i = 0; i < 3; i++)
        TEST_CHECK(!is_local(&r) && r.outcome != SHERD_OK);
    cluster_continue_set(c, 07);
    r.timeout_ms = 0;
    warm(&r);
    sherd_close(r.client);
}

int main(int argc, char **argv)
{
    struct test t;
    struct cluster c;

    test_begin(&t, "near_cache", argc, argv);
    cluster_up(&c, "1+2", NULL);

    struct sherd_client *other = cluster_client(&c, PATIENT_MS);

    test_options_and_counters(&c, other);
    test_invalidation(&c, other);
    test_own_writes(&c);
    test_expiry(&c, other);
    test_byte_bound(&c, other);
    test_bound_without_commit(&c, other);
    test_bound_without_feed(&c, other);
    sherd_close(other);
    cluster_down(&c);
    return test_end(&t);
}
