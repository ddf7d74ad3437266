/* The public calls, over real sockets, on nodes that behave (support/fake_cluster.h). */
#include <dirent.h>
#include <errno.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <unistd.h>

#include <cmocka.h>

#include "tests/support/client_fixture.h"

/* Inline shards and framed ones, with and without padding. */
static void test_sizes(void **state)
{
    enum { MOST = 4 * SHERD_SHARD_INLINE_MAX /* inline */ };
    static const size_t sizes[] = {0,    1,        3,      100,     1024,   65537,
                                   MOST, MOST + 1, 999999, 1 << 20, 4 << 20};
    struct fixture *f = *state;

    for (size_t i = 0; i < LEN(sizes); i++) {
        uint8_t *bytes = noise(sizes[i]);
        struct sherd_bytes value = {bytes, sizes[i]};
        char key[32];
        snprintf(key, sizeof(key), "size-%zu", sizes[i]);
        assert_int_equal(set(f, key, value), SHERD_OK);
        check_value(f, key, value);
        free(bytes);
    }
    assert_int_equal(stats_of(f)->bad_messages, 0);
    assert_int_equal(stats_of(f)->corrupt_shards, 0);
}

static void test_set_reports_what_is_held(void **state)
{
    struct fixture *f = *state;
    struct sherd_op op = {.kind = SHERD_OP_SET, .key = TEXT("k"), .value = TEXT("v")};
    struct sherd_op look = {.kind = SHERD_OP_LOOK, .key = TEXT("k")};

    run(f, &op);
    assert_int_equal(op.outcome, SHERD_OK);
    assert_int_equal(op.shards_held, 6);
    assert_int_equal(op.shards_total, 6);
    run(f, &look);
    assert_int_equal(look.outcome, SHERD_OK);
    assert_int_equal(look.size, 1);
    assert_false(look.degraded);
    assert_memory_equal(&look.result.version.clock, &op.result.version.clock, 8);
    assert_int_equal(look.result.version.epoch, 1);
}

static void test_missing_and_deleted(void **state)
{
    struct fixture *f = *state;
    enum sherd_outcome outcome;
    struct sherd_value value;

    assert_int_equal(sherd_get(f->client, TEXT("none"), &outcome, &value), 0);
    assert_int_equal(outcome, SHERD_NOT_FOUND);
    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK);
    assert_int_equal(sherd_delete(f->client, TEXT("k"), &outcome), 0);
    assert_int_equal(outcome, SHERD_OK);
    assert_int_equal(sherd_get(f->client, TEXT("k"), &outcome, &value), 0);
    assert_int_equal(outcome, SHERD_NOT_FOUND);
}

/* Its version is "no value", which a compare-and-set can expect, unless the deletion is asked for.
 */
static void test_version_of_the_deleted(void **state)
{
    struct fixture *f = *state;
    struct sherd_op get = {.kind = SHERD_OP_GET, .key = TEXT("k")};
    enum sherd_outcome outcome;

    assert_int_equal(sherd_delete(f->client, TEXT("k"), &outcome), 0);
    assert_int_equal(sherd_run(f->client, &get), 0);
    assert_int_equal(get.outcome, SHERD_NOT_FOUND);
    assert_int_equal(get.result.version.clock, 0);
    get.tell_deletion = true;
    assert_int_equal(sherd_run(f->client, &get), 0);
    assert_int_equal(get.outcome, SHERD_NOT_FOUND);
    assert_int_not_equal(get.result.version.clock, 0);
}

/* Each row: on a key that holds `before` (NULL: nothing), what the operation gives, and leaves. */
static const struct update_row {
    const char *name;
    enum sherd_op_kind kind;
    const char *before, *value;
    int64_t delta;
    int expect; /* 0: zero, 1: the current version, 2: another */
    const char *outcome, *after;
} update_rows[] = {
    {"cas of nothing",          SHERD_OP_CAS,       NULL,                   "a",  0,  0, "OK",        "a"   },
    {"cas of something as new", SHERD_OP_CAS,       "x",                    "a",  0,  0, "CONFLICT",  "x"   },
    {"cas of the right one",    SHERD_OP_CAS,       "x",                    "a",  0,  1, "OK",        "a"   },
    {"cas of a wrong one",      SHERD_OP_CAS,       "x",                    "a",  0,  2, "CONFLICT",  "x"   },
    {"cas of one that is gone", SHERD_OP_CAS,       NULL,                   "a",  0,  2, "NOT_FOUND", NULL  },
    {"add",                     SHERD_OP_ADD,       NULL,                   "a",  0,  0, "OK",        "a"   },
    {"add over",                SHERD_OP_ADD,       "x",                    "a",  0,  0, "CONFLICT",  "x"   },
    {"replace",                 SHERD_OP_REPLACE,   "x",                    "a",  0,  0, "OK",        "a"   },
    {"replace nothing",         SHERD_OP_REPLACE,   NULL,                   "a",  0,  0, "NOT_FOUND", NULL  },
    {"increment nothing",       SHERD_OP_INCREMENT, NULL,                   "",   5,  0, "OK",        "5"   },
    {"increment",               SHERD_OP_INCREMENT, "37",                   "",   5,  0, "OK",        "42"  },
    {"decrement below zero",    SHERD_OP_INCREMENT, "3",                    "",   -5, 0, "OK",        "-2"  },
    {"increment a word",        SHERD_OP_INCREMENT, "ab",                   "",   5,  0, "BAD_VALUE", "ab"  },
    {"increment too far",       SHERD_OP_INCREMENT, "9223372036854775807",  "",   1,  0, "BAD_VALUE",
     "9223372036854775807"                                                                                  },
    {"decrement to the end",    SHERD_OP_INCREMENT, "-9223372036854775807", "",   -1, 0, "OK",
     "-9223372036854775808"                                                                                 },
    {"append",                  SHERD_OP_APPEND,    "ab",                   "cd", 0,  0, "OK",        "abcd"},
    {"append to nothing",       SHERD_OP_APPEND,    NULL,                   "cd", 0,  0, "OK",        "cd"  },
    {"remove",                  SHERD_OP_REMOVE,    "x",                    "",   0,  0, "OK",        NULL  },
    {"remove nothing",          SHERD_OP_REMOVE,    NULL,                   "",   0,  0, "NOT_FOUND", NULL  },
    {"remove the right one",    SHERD_OP_REMOVE,    "x",                    "",   0,  1, "OK",        NULL  },
    {"remove a wrong one",      SHERD_OP_REMOVE,    "x",                    "",   0,  2, "CONFLICT",  "x"   },
};

static void check_update(struct fixture *f, const struct update_row *row)
{
    struct sherd_op before = {.kind = SHERD_OP_SET, .key = TEXT(row->name)};
    struct sherd_op op = {
        .kind = row->kind, .key = TEXT(row->name), .value = TEXT(row->value), .delta = row->delta};

    if (row->before) {
        before.value = TEXT(row->before);
        run(f, &before);
    }
    op.use_expect = row->expect != 0;
    if (row->expect == 1) op.expect = before.result.version;
    if (row->expect == 2) op.expect = (struct sherd_version){1, 2, 3};
    run(f, &op);
    if (strcmp(sherd_outcome_name(op.outcome), row->outcome) != 0)
        fail_msg("%s: %s", row->name, sherd_outcome_name(op.outcome));
    if (row->after) {
        check_value(f, row->name, TEXT(row->after));
    } else {
        struct sherd_op get = {.kind = SHERD_OP_GET, .key = TEXT(row->name)};
        run(f, &get);
        assert_int_equal(get.outcome, SHERD_NOT_FOUND);
    }
    if (row->kind == SHERD_OP_INCREMENT && op.outcome == SHERD_OK)
        assert_int_equal(op.number, strtoll(row->after, NULL, 10));
    sherd_value_fini(&op.result);
}

static void test_updates(void **state)
{
    for (size_t i = 0; i < LEN(update_rows); i++)
        check_update(*state, &update_rows[i]);
}

static void count_done(struct sherd_op *op) { ++*(int *)op->context; }

/* Many at once, several on one key: each increment counts once. */
static void test_many_at_once(void **state)
{
    enum { OPS = 600, KEYS = 20 };
    struct fixture *f = *state;
    struct sherd_op *ops = calloc(OPS, sizeof(*ops));
    char keys[KEYS][16];
    int done = 0;

    for (int i = 0; i < OPS; i++) {
        snprintf(keys[i % KEYS], sizeof(keys[0]), "n%d", i % KEYS);
        ops[i] = (struct sherd_op){.kind = SHERD_OP_INCREMENT,
                                   .key = TEXT(keys[i % KEYS]),
                                   .delta = 1,
                                   .done = count_done,
                                   .context = &done};
        assert_int_equal(sherd_submit(f->client, &ops[i]), 0);
    }
    while (done < OPS)
        assert_true(sherd_poll(f->client, 1000) >= 0);
    for (int i = 0; i < OPS; i++) {
        assert_int_equal(ops[i].outcome, SHERD_OK);
        sherd_value_fini(&ops[i].result);
    }
    for (int i = 0; i < KEYS; i++)
        check_value(f, keys[i], TEXT("30"));
    free(ops);
}

static void test_expiry(void **state)
{
    struct fixture *f = *state;
    struct sherd_op op = {
        .kind = SHERD_OP_SET, .key = TEXT("k"), .value = TEXT("v"), .ttl_ms = 3600000};
    struct sherd_op get = {.kind = SHERD_OP_GET, .key = TEXT("k")};

    run(f, &op);
    run(f, &get);
    assert_int_equal(get.outcome, SHERD_OK);
    assert_true(get.result.expires_ms > sherd_clock_wall_ms_now() + 3000000);
    sherd_value_fini(&get.result);
    op.ttl_ms = 1;
    run(f, &op);
    while (sherd_now_ms(f->client) <= op.result.expires_ms)
        sherd_poll(f->client, 1);
    run(f, &get);
    assert_int_equal(get.outcome, SHERD_NOT_FOUND);
}

struct seen_keys {
    unsigned count, stop_after;
    char last[16];
    uint64_t sizes;
    bool seen[256];
};

static bool on_key(void *context, struct sherd_bytes key, uint64_t size)
{
    struct seen_keys *s = context;
    char text[16] = "";
    int i;

    assert_true(key.size < sizeof(text));
    memcpy(text, key.data, key.size);
    assert_int_equal(sscanf(text, "scan-%d", &i), 1);
    assert_false(s->seen[i]); /* each key once */
    s->seen[i] = true;
    s->sizes += size;
    memcpy(s->last, text, sizeof(text));
    return ++s->count != s->stop_after;
}

static struct seen_keys scan(struct fixture *f, const char *prefix, unsigned stop_after,
                             const char *expected)
{
    struct seen_keys keys = {.stop_after = stop_after};
    enum sherd_outcome outcome = SHERD_OUTCOME_COUNT;

    assert_int_equal(sherd_scan(f->client, TEXT(prefix), TEXT(""), on_key, &keys, &outcome), 0);
    assert_string_equal(sherd_outcome_name(outcome), expected);
    return keys;
}

/* Pages of three keys; one node lacks some keys, some were deleted; then nodes go away. */
static void test_scan(void **state)
{
    struct fixture *f = *state;
    enum sherd_outcome outcome;
    struct seen_keys all;
    char key[32];

    f->cluster->keys_of_page = 3;
    for (int i = 0; i < 200; i++) {
        if (i == 100) atomic_store(&f->cluster->modes[4], FAKE_FULL);
        snprintf(key, sizeof(key), "scan-%d", i);
        assert_int_equal(set(f, key, TEXT("0123456789")), SHERD_OK);
    }
    atomic_store(&f->cluster->modes[4], FAKE_GOOD);
    for (int i = 0; i < 200; i += 10) {
        snprintf(key, sizeof(key), "scan-%d", i);
        assert_int_equal(sherd_delete(f->client, TEXT(key), &outcome), 0);
    }
    assert_int_equal(set(f, "else", TEXT("x")), SHERD_OK);
    all = scan(f, "scan-", 0, "OK");
    assert_int_equal(all.count, 180);
    assert_int_equal(all.sizes, 1800);
    /* Only a node's first page of each partition is limited. */
    assert_in_range(f->cluster->lists_with_records, 1,
                    f->cluster->n *
                        sherd_engine_map(sherd_client_engine(f->client))->partition_count);
    assert_int_equal(scan(f, "scan-19", 0, "OK").count, 10);
    assert_int_equal(scan(f, "scan-", 7, "OK").count, 7);
    atomic_store(&f->cluster->version, 2);
    assert_int_equal(scan(f, "scan-", 0, "OK").count, 180);
}

/* What the map calls lost may have been accepted since; who only scans asks nobody who would say
 * so. */
static void test_scan_looks_for_a_newer_map(void **state)
{
    struct fixture *f = *state;
    struct sherd_map *map = NULL;

    assert_int_equal(set(f, "scan-1", TEXT("v")), SHERD_OK);
    map = (struct sherd_map *)(uintptr_t)sherd_engine_map(sherd_client_engine(f->client));
    for (uint16_t i = 0; i < map->partition_count; i++)
        map->partitions[i].lost = true;
    atomic_store(&f->cluster->version, 2);
    assert_int_equal(scan(f, "scan-", 0, "OK").count, 1);
}

/* The next portion begins behind the loss, and would not tell of it either. */
static void test_scan_that_is_stopped_tells_of_a_loss(void **state)
{
    struct fixture *f = *state;
    const struct sherd_map *map = NULL;

    for (char key[] = "scan-0"; key[5] <= '9'; key[5]++)
        assert_int_equal(set(f, key, TEXT("v")), SHERD_OK);
    map = sherd_engine_map(sherd_client_engine(f->client));
    ((struct sherd_map *)(uintptr_t)map)->partitions[0].lost = true;
    assert_int_equal(scan(f, "scan-", 1, "LOST").count, 1);
}

/* In portions, each of which goes on where the one before it ended. */
static void test_scan_goes_on(void **state)
{
    struct fixture *f = *state;
    struct seen_keys keys = {0};
    char key[32];

    f->cluster->keys_of_page = 5;
    for (int i = 0; i < 100; i++) {
        snprintf(key, sizeof(key), "scan-%d", i);
        assert_int_equal(set(f, key, TEXT("x")), SHERD_OK);
    }
    for (unsigned count = 7; count < 105; count += 7) {
        enum sherd_outcome outcome = SHERD_OUTCOME_COUNT;
        keys.stop_after = count;
        assert_int_equal(
            sherd_scan(f->client, TEXT("scan-"), TEXT(keys.last), on_key, &keys, &outcome), 0);
        assert_int_equal(outcome, SHERD_OK);
        assert_int_equal(keys.count, count < 100 ? count : 100);
    }
    /* A cursor that was made up. */
    assert_int_equal(sherd_scan(f->client, TEXT(""), (struct sherd_bytes){"\0\2\xff\xff", 4},
                                on_key, &keys, NULL),
                     -EINVAL);
}

static void test_run_all(void **state)
{
    struct fixture *f = *state;
    struct sherd_op ops[50] = {0};
    char keys[50][24];

    for (int i = 0; i < 50; i++) {
        snprintf(keys[i], sizeof(keys[i]), "many-%d", i);
        ops[i] = (struct sherd_op){.kind = SHERD_OP_SET, .key = TEXT(keys[i]), .value = TEXT("v")};
    }
    ops[7].key.size = 0;
    assert_int_equal(sherd_run_all(f->client, ops, 50), 0);
    for (int i = 0; i < 50; i++) {
        assert_int_equal(ops[i].outcome, i == 7 ? SHERD_BAD_ARGUMENT : SHERD_OK);
        if (i != 7) check_value(f, keys[i], TEXT("v"));
    }
}

static void test_scan_without_nodes(void **state)
{
    struct fixture *f = *state;

    assert_int_equal(set(f, "scan-1", TEXT("x")), SHERD_OK);
    sherd_client_set_timeout_ms(f->client, 1000);
    atomic_store(&f->cluster->modes[1], FAKE_DOWN);
    atomic_store(&f->cluster->modes[2], FAKE_SILENT);
    assert_int_equal(scan(f, "scan-", 0, "OK").count, 1);
    atomic_store(&f->cluster->modes[3], FAKE_DOWN);
    scan(f, "scan-", 0, "NO_QUORUM");
}

static void test_bad_arguments(void **state)
{
    struct fixture *f = *state;
    char long_key[SHERD_KEY_MAX + 1] = {0};
    struct sherd_op op = {.kind = SHERD_OP_SET};

    assert_int_equal(sherd_submit(f->client, &op), -EINVAL);
    op.key = (struct sherd_bytes){long_key, sizeof(long_key)};
    assert_int_equal(sherd_submit(f->client, &op), -EINVAL);
    op.key = TEXT("k");
    op.value = (struct sherd_bytes){long_key, SHERD_VALUE_MAX + 1};
    assert_int_equal(sherd_submit(f->client, &op), -EMSGSIZE);
    op.value.size = 0;
    op.kind = (enum sherd_op_kind)99;
    assert_int_equal(sherd_submit(f->client, &op), -EINVAL);
}

static void test_open_names_the_bad_seed(void **state)
{
    const struct sherd_options options = {.seeds = "tcp://127.0.0.1:1,127.0.0.1:2"};
    struct sherd_client *client;
    char error[200];

    (void)state;
    assert_int_equal(sherd_open(&options, &client, error, sizeof(error)), -EINVAL);
    assert_string_equal(error, "the seed '127.0.0.1:2' is not tcp://HOST:PORT");
}

static void test_open_refuses(void **state)
{
    static const struct sherd_options bad[] = {{0},
                                               {.seeds = ""},
                                               {.seeds = "tcp://127.0.0.1:1,,"},
                                               {.seeds = "nonsense"},
                                               {.conf = "/nonexistent/sherd.conf"}};
    struct sherd_client *client;
    char error[200];

    (void)state;
    for (size_t i = 0; i < LEN(bad); i++) {
        error[0] = '\0';
        assert_true(sherd_open(&bad[i], &client, error, sizeof(error)) < 0);
        assert_null(client);
        assert_int_not_equal(error[0], '\0');
    }
}

static void test_nodes_and_cluster(void **state)
{
    struct fixture *f = *state;
    struct sherd_cluster_info info;
    enum sherd_outcome outcome;
    char *json = NULL;

    assert_int_equal(sherd_cluster_describe(f->client, &outcome, &info), 0);
    assert_int_equal(outcome, SHERD_OK);
    assert_int_equal(info.k, 4);
    assert_int_equal(info.node_count, 6);
    assert_int_equal(info.partitions, 8);
    assert_int_equal(info.degraded, 0);
    assert_int_equal(sherd_node_stats(f->client, 3, &outcome, &json), 0);
    assert_int_equal(outcome, SHERD_OK);
    assert_string_equal(json, "{}");
    free(json);
    assert_int_equal(sherd_node_recover(f->client, 3, &outcome), 0);
    assert_int_equal(outcome, SHERD_OK);
}

static void submit_again(struct sherd_op *op)
{
    struct fixture *f = op->context;

    if (++op->delta < 100) assert_int_equal(sherd_submit(f->client, op), 0);
}

/* A caller who tries for ever what is refused at once still gets back from each poll. */
static void test_refused_again_and_again(void **state)
{
    struct fixture *f = *state;
    struct sherd_op op = {
        .kind = SHERD_OP_GET, .ns = 77, .key = TEXT("k"), .done = submit_again, .context = f};

    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK);
    assert_int_equal(sherd_submit(f->client, &op), 0);
    assert_int_equal(sherd_poll(f->client, 1000), 1);
    assert_int_equal(op.outcome, SHERD_NO_NAMESPACE);
    assert_int_equal(op.delta, 1);
    while (op.delta < 100)
        assert_int_equal(sherd_poll(f->client, 0), 1);
}

static void wait_in_done(struct sherd_op *op)
{
    struct fixture *f = op->context;
    enum sherd_outcome outcome = SHERD_OK;
    struct sherd_value value = {0};

    op->delta = sherd_poll(f->client, 0) == -EDEADLK &&
                sherd_accept_loss(f->client, &outcome) == -EDEADLK &&
                sherd_get(f->client, TEXT("k"), &outcome, &value) == -EDEADLK;
}

/* What tells of an operation still reads the message that it came in. */
static void test_no_waiting_in_done(void **state)
{
    struct fixture *f = *state;
    struct sherd_op op = {
        .kind = SHERD_OP_LOOK, .key = TEXT("k"), .done = wait_in_done, .context = f};

    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK);
    run(f, &op);
    assert_int_equal(op.delta, 1);
    check_value(f, "k", TEXT("v"));
}

static unsigned count_threads(void)
{
    DIR *tasks = opendir("/proc/self/task");
    unsigned count = 0;

    while (readdir(tasks) != NULL)
        count++;
    closedir(tasks);
    return count;
}

static void ignore(int number) { (void)number; }

/* Handlers of the caller's that run meanwhile keep nothing of a client alive. */
static void test_closed_among_signals(void **state)
{
    const struct itimerval never = {0};
    const struct itimerval often = {.it_interval.tv_usec = 100, .it_value.tv_usec = 100};
    struct fixture *f = *state;
    const struct sherd_options options = {.seeds = f->cluster->endpoints[0]};
    struct sigaction action = {.sa_handler = ignore}, before;
    struct sherd_client *c = NULL;
    unsigned threads;

    assert_int_equal(set(f, "k", TEXT("v")), SHERD_OK); /* the cluster's threads are there now */
    threads = count_threads();
    assert_int_equal(sigaction(SIGALRM, &action, &before), 0);
    for (int i = 0; i < 20; i++) {
        assert_int_equal(sherd_open(&options, &c, NULL, 0), 0);
        assert_true(sherd_poll(c, 5) >= 0);
        setitimer(ITIMER_REAL, &often, NULL);
        sherd_close(c);
        setitimer(ITIMER_REAL, &never, NULL);
    }
    sigaction(SIGALRM, &before, NULL);
    /* A thread that was joined is listed for a moment longer. */
    for (int ms = 0; ms < 5000 && count_threads() > threads; ms++)
        usleep(1000);
    assert_in_range(count_threads(), 1, threads);
}

static void test_version_text(void **state)
{
    const struct sherd_version v = {UINT64_C(0x123456789abcdef0), UINT64_MAX, UINT32_MAX};
    static const char *const bad[] = {
        "",      "1",    "1-2",    "1-2-",    "-1-2",          "1-2-3-",
        "g-1-1", "1--2", "1-2-3 ", "0x1-1-1", "123456789-1-1", "1-12345678901234567-1"};
    char text[SHERD_VERSION_TEXT_SIZE];
    struct sherd_version parsed;

    (void)state;
    sherd_version_format(v, text);
    assert_int_equal(sherd_version_parse(text, &parsed), 0);
    assert_true(parsed.clock == v.clock && parsed.client == v.client && parsed.epoch == v.epoch);
    for (size_t i = 0; i < LEN(bad); i++)
        assert_int_equal(sherd_version_parse(bad[i], &parsed), -EINVAL);
}

/* S may be coalesced, s may not, A appends; in the answer, v has a version and - has none. */
static void check_coalesced(struct fixture *f, const char *kinds, const char *versions,
                            enum sherd_outcome outcome)
{
    static const char digits[] = "0123456789";
    struct sherd_op ops[sizeof(digits)];
    size_t count = strlen(kinds);

    for (size_t i = 0; i < count; i++) {
        ops[i] = (struct sherd_op){.key = TEXT("k"), .coalesce = kinds[i] != 's'};
        ops[i].kind = kinds[i] == 'A' ? SHERD_OP_APPEND : SHERD_OP_SET;
        ops[i].value = (struct sherd_bytes){&digits[i], 1};
    }
    assert_int_equal(sherd_run_all(f->client, ops, count), 0);
    for (size_t i = 0; i < count; i++) {
        assert_int_equal(ops[i].outcome, outcome);
        assert_int_equal(ops[i].result.version.clock != 0, versions[i] == 'v');
    }
}

static void test_sets_that_wait_are_coalesced(void **state)
{
    struct fixture *f = *state;

    check_coalesced(f, "SSSSsSSAA", "v--vv-vvv", SHERD_OK);
    check_value(f, "k", TEXT("678"));
    for (unsigned i = 0; i < f->cluster->n; i++)
        atomic_store(&f->cluster->modes[i], FAKE_FULL);
    check_coalesced(f, "SSSS", "----", SHERD_FULL);
    check_value(f, "k", TEXT("678"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_CLUSTER(test_sizes),
        ON_CLUSTER(test_set_reports_what_is_held),
        ON_CLUSTER(test_missing_and_deleted),
        ON_CLUSTER(test_version_of_the_deleted),
        ON_CLUSTER(test_updates),
        ON_CLUSTER(test_many_at_once),
        ON_CLUSTER(test_expiry),
        ON_CLUSTER(test_scan),
        ON_CLUSTER(test_scan_looks_for_a_newer_map),
        ON_CLUSTER(test_scan_that_is_stopped_tells_of_a_loss),
        ON_CLUSTER(test_scan_goes_on),
        ON_CLUSTER(test_run_all),
        ON_CLUSTER(test_scan_without_nodes),
        ON_CLUSTER(test_bad_arguments),
        cmocka_unit_test(test_open_refuses),
        cmocka_unit_test(test_open_names_the_bad_seed),
        ON_CLUSTER(test_nodes_and_cluster),
        ON_CLUSTER(test_refused_again_and_again),
        ON_CLUSTER(test_no_waiting_in_done),
        ON_CLUSTER(test_sets_that_wait_are_coalesced),
        ON_CLUSTER(test_closed_among_signals),
        cmocka_unit_test(test_version_text),
    };

    return cmocka_run_group_tests_name("client", tests, NULL, NULL);
}
