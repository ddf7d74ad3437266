/* test_doomed.c - a large transaction that cannot succeed takes no room from a cache. */
#include <string.h>

#include "tests/cluster/harness/cluster.h"
#include "tests/cluster/harness/keys.h"

enum { CLIENT_MS = 10000, CACHED = 200, VALUE_BYTES = 100000, LIMIT_BYTES = 1 << 20, BULK = 60 };

static const uint8_t bytes[LIMIT_BYTES + 1];
static const struct sherd_bytes culprit = {"culprit", 7}, small = {bytes, 1};

static uint32_t create(struct sherd_client *client, const struct sherd_ns *ns)
{
    enum sherd_outcome outcome = SHERD_LOST;
    uint32_t number = 0;

    TEST_CHECK(sherd_ns_create(client, ns, &outcome) == 0 && outcome == SHERD_OK);
    TEST_CHECK(sherd_ns_find(client, ns->name, &number, &outcome) == 0 && outcome == SHERD_OK);
    return number;
}

/* With so many values of the largest size. */
static struct sherd_txn *begin(struct sherd_client *client, uint32_t values)
{
    struct sherd_txn *txn = NULL;
    char key[KEY_BYTES + 1];

    TEST_CHECK(sherd_txn_begin(client, 0, &txn) == 0);
    for (uint32_t i = 0; i < values; i++) {
        key_text(CACHED + i, key);
        TEST_CHECK(sherd_txn_set(txn, (struct sherd_bytes){key, KEY_BYTES},
                                 (struct sherd_bytes){bytes, LIMIT_BYTES}, 0) == 0);
    }
    return txn;
}

static void read_culprit(struct sherd_txn *txn)
{
    enum sherd_outcome outcome = SHERD_LOST;
    struct sherd_value value = {0};

    TEST_CHECK(sherd_txn_get(txn, culprit, &outcome, &value) == 0);
    TEST_CHECK(outcome == SHERD_OK || outcome == SHERD_NOT_FOUND);
    sherd_value_fini(&value);
}

static void change_culprit(struct sherd_client *client, enum sherd_op_kind kind)
{
    struct sherd_op op = {.kind = kind, .key = culprit};

    TEST_CHECK(sherd_run(client, &op) == 0 && op.outcome == SHERD_OK);
}

static void commit(struct sherd_txn *txn, enum sherd_outcome expected)
{
    enum sherd_outcome outcome = SHERD_LOST;
    struct sherd_bytes failed;

    TEST_CHECK(sherd_txn_commit(txn, &outcome, &failed) == 0);
    if (outcome != expected)
        test_fail("%s instead of %s", sherd_outcome_name(outcome), sherd_outcome_name(expected));
    TEST_CHECK(failed.size == (expected == SHERD_OK ? 0 : culprit.size));
    TEST_CHECK(failed.size == 0 || memcmp(failed.data, culprit.data, culprit.size) == 0);
    sherd_txn_end(txn);
}

static void what_it_read_has_changed(struct sherd_client *client, enum sherd_op_kind by)
{
    struct sherd_txn *txn = begin(client, BULK);

    read_culprit(txn);
    change_culprit(client, by);
    commit(txn, SHERD_CONFLICT);
}

static void one_value_is_too_big(struct sherd_client *client)
{
    struct sherd_txn *txn = begin(client, BULK);

    TEST_CHECK(sherd_txn_set(txn, culprit, (struct sherd_bytes){bytes, sizeof(bytes)}, 0) == 0);
    commit(txn, SHERD_TOO_BIG);
}

static void one_namespace_is_gone(struct sherd_client *client)
{
    const struct sherd_ns gone = {.name = "gone", .k = 1, .m = 2};
    struct sherd_txn *txn = begin(client, BULK);
    enum sherd_outcome outcome = SHERD_LOST;

    sherd_txn_use(txn, create(client, &gone));
    TEST_CHECK(sherd_txn_set(txn, culprit, small, 0) == 0);
    TEST_CHECK(sherd_ns_drop(client, gone.name, &outcome) == 0 && outcome == SHERD_OK);
    commit(txn, SHERD_NO_NAMESPACE);
}

static void a_read_that_failed_does_not_count(struct sherd_client *client)
{
    const struct sherd_ns gone = {.name = "gone", .k = 1, .m = 2};
    struct sherd_txn *txn = begin(client, 2);
    enum sherd_outcome outcome = SHERD_LOST;
    struct sherd_value value = {0};

    sherd_txn_use(txn, create(client, &gone));
    TEST_CHECK(sherd_ns_drop(client, gone.name, &outcome) == 0 && outcome == SHERD_OK);
    TEST_CHECK(sherd_txn_get(txn, culprit, &outcome, &value) == 0 && outcome == SHERD_NO_NAMESPACE);
    commit(txn, SHERD_OK);
}

static void nothing_is_wrong(struct sherd_client *client)
{
    struct sherd_txn *txn = begin(client, 2);

    read_culprit(txn);
    TEST_CHECK(sherd_txn_set(txn, culprit, small, 0) == 0);
    commit(txn, SHERD_OK);
}

int main(int argc, char **argv)
{
    static const char *const options[] = {"--max-memory", "64MiB", NULL};
    static const uint32_t size = VALUE_BYTES;
    const struct sherd_ns cache = {
        .name = "cache", .k = 1, .m = 2, .kind = SHERD_NS_CACHE, .value_max = LIMIT_BYTES};
    struct sherd_client *client;
    struct test test;
    struct cluster c;
    struct keys keys;

    test_begin(&test, "doomed", argc, argv);
    cluster_up(&c, "1+2", options);
    client = cluster_client_by_conf(&c, cache.name, CLIENT_MS);
    create(client, &cache);
    keys_init(&keys, 0, CACHED, &size, 1);
    keys_write_all(&keys, client);
    what_it_read_has_changed(client, SHERD_OP_SET); /* there was no value */
    what_it_read_has_changed(client, SHERD_OP_SET);
    what_it_read_has_changed(client, SHERD_OP_DELETE);
    keys_expect_all(&keys, client, "after CONFLICT");
    one_value_is_too_big(client);
    keys_expect_all(&keys, client, "after TOO_BIG");
    one_namespace_is_gone(client);
    keys_expect_all(&keys, client, "after NO_NAMESPACE");
    a_read_that_failed_does_not_count(client);
    nothing_is_wrong(client); /* there was no value */
    nothing_is_wrong(client);
    keys_fini(&keys);
    sherd_close(client);
    cluster_down(&c);
    return test_end(&test);
}
