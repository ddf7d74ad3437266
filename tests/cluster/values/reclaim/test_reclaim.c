/* test_reclaim.c - the chunks of a large value are freed within seconds, however the value goes,
 * and stay while a download holds a lease on them. */
#include <sherd/async.h>
#include <stdlib.h>
#include <string.h>

#include "client/engine/holders.h"
#include "coord/operation/large/lease.h"
#include "tests/cluster/harness/cluster.h"

enum {
    SIZE = SHERD_VALUE_MAX + 1000,
    CHUNKS = 3,
    CLIENT_MS = 10000,
    FREED_MS = 15000, /* far less than the background scan needs */
    SHORT_LEASE_MS = 3000,
};

static struct cluster cluster;
static uint8_t bytes[SIZE];
static bool are_leases_short;

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker makes these names */
bool __real_sherd_holders_ask(struct sherd_engine *e, const struct sherd_request *request,
                              struct sherd_holders_call *call);
bool __wrap_sherd_holders_ask(struct sherd_engine *e, const struct sherd_request *request,
                              struct sherd_holders_call *call);

bool __wrap_sherd_holders_ask(struct sherd_engine *e, const struct sherd_request *request,
                              struct sherd_holders_call *call)
{
    struct sherd_request r = *request;
    uint8_t body[SHERD_LEASE_BYTES];
    struct sherd_lease lease;

    if (are_leases_short && r.kind == SHERD_LEASE && sherd_lease_decode(r.body, &lease) &&
        lease.ms != 0) {
        lease.ms = SHORT_LEASE_MS;
        r.body = sherd_lease_encode(lease, body);
    }
    return __real_sherd_holders_ask(e, &r, call);
}
/* NOLINTEND(bugprone-reserved-identifier) */

static struct sherd_bytes text(const char *s) { return (struct sherd_bytes){s, strlen(s)}; }

static struct sherd_client *open_client(const char *ns)
{
    return cluster_client_of(&cluster, ns, CLIENT_MS * test_patience());
}

static void run_cli(const char *const *words)
{
    struct process_result result;

    if (cluster_run(&cluster, words, &result) != 0) test_fail("%s: %s", words[0], result.err);
}

static void run(struct sherd_client *client, struct sherd_op op)
{
    TEST_CHECK(sherd_run(client, &op) == 0);
    if (op.outcome != SHERD_OK) test_fail("kind %d: %s", op.kind, sherd_outcome_name(op.outcome));
}

static struct sherd_upload *begin_put(struct sherd_client *client, const char *key, uint64_t ttl_ms)
{
    struct sherd_upload *upload = NULL;
    enum sherd_outcome outcome = SHERD_OK;

    TEST_CHECK(sherd_put_begin(client, text(key), ttl_ms, 0, &upload) == 0);
    TEST_CHECK(sherd_put_write(upload, (struct sherd_bytes){bytes, SIZE}, &outcome) == 0);
    if (outcome != SHERD_OK) test_fail("writing %s: %s", key, sherd_outcome_name(outcome));
    return upload;
}

static void put(struct sherd_client *client, const char *key, uint64_t ttl_ms)
{
    struct sherd_upload *upload = begin_put(client, key, ttl_ms);
    struct sherd_op op;

    TEST_CHECK(sherd_put_commit(upload, &op) == 0);
    if (op.outcome != SHERD_OK) test_fail("commit of %s: %s", key, sherd_outcome_name(op.outcome));
    sherd_put_end(upload);
}

static struct sherd_download *begin_get(struct sherd_client *client, const char *key)
{
    struct sherd_download *download = NULL;
    struct sherd_op look;

    TEST_CHECK(sherd_get_begin(client, text(key), &look, &download) == 0);
    TEST_CHECK(look.outcome == SHERD_OK && look.size == SIZE);
    return download;
}

/* Reads the rest, checks every byte that it gets, and ends the download. */
static enum sherd_outcome finish_get(struct sherd_download *download)
{
    enum sherd_outcome outcome = SHERD_OK;
    struct sherd_value part;

    for (size_t at = 0; at < SIZE && outcome == SHERD_OK;) {
        TEST_CHECK(sherd_get_take(download, &part, &outcome) == 0);
        TEST_CHECK(part.size <= SIZE - at && (part.size > 0) == (outcome == SHERD_OK));
        TEST_CHECK(part.size == 0 || memcmp(part.data, bytes + at, part.size) == 0);
        at += part.size;
        sherd_value_fini(&part);
    }
    sherd_get_end(download);
    return outcome;
}

struct expectation {
    unsigned values;                /* chunks and small values on each running node */
    struct sherd_download *renewed; /* meanwhile; may be NULL */
    struct sherd_client *reader;    /* of that download */
};

static bool is_met(void *context)
{
    const struct expectation *e = context;

    if (e->renewed) {
        TEST_CHECK(sherd_poll(e->reader, 0) >= 0);
        sherd_get_renew(e->renewed);
    }
    for (unsigned i = 0; i < cluster.nodes; i++)
        if (cluster.state[i] == CLUSTER_RUNNING &&
            cluster_number(&cluster, i, "store.shards") != e->values)
            return false;
    return true;
}

static void expect(const char *what, struct expectation e)
{
    uint64_t began_ms = test_now_ms();

    if (!test_wait(is_met, &e, FREED_MS))
        test_fail("%s: node 0 has %llu shards instead of %u", what,
                  (unsigned long long)cluster_number(&cluster, 0, "store.shards"), e.values);
    test_say("%s: freed after %.1f s", what, (double)(test_now_ms() - began_ms) / 1000);
}

/* The quota has space for three such values. */
static void overwrite_one_key(unsigned times)
{
    struct sherd_client *client;

    run_cli((const char *[]){"ns", "create", "small", "--quota", "20MiB", NULL});
    client = open_client("small");
    for (unsigned i = 0; i < times; i++)
        put(client, "key", 0);
    TEST_CHECK(finish_get(begin_get(client, "key")) == SHERD_OK);
    run(client, (struct sherd_op){.kind = SHERD_OP_DELETE, .key = text("key")});
    sherd_close(client);
}

static void delete_in_transaction(struct sherd_client *client, const char *key)
{
    struct sherd_txn *txn = NULL;
    enum sherd_outcome outcome = SHERD_OK;

    TEST_CHECK(sherd_txn_begin(client, 0, &txn) == 0);
    TEST_CHECK(sherd_txn_delete(txn, text(key)) == 0);
    TEST_CHECK(sherd_txn_commit(txn, &outcome, NULL) == 0 && outcome == SHERD_OK);
    sherd_txn_end(txn);
}

/* Leaves one large value, "touched". */
static void go_in_every_way(struct sherd_client *client)
{
    struct sherd_client *leaver = open_client(NULL);

    put(client, "touched", 2500);
    run(leaver,
        (struct sherd_op){.kind = SHERD_OP_TOUCH, .key = text("touched"), .ttl_ms = UINT64_MAX});
    put(client, "expired", 2500);
    put(client, "set", 0);
    run_cli((const char *[]){"set", "set", "small", NULL});
    put(client, "transaction", 0);
    delete_in_transaction(client, "transaction");
    sherd_put_abandon(begin_put(leaver, "abandoned", 0));
    sherd_close(leaver);
    while (sherd_poll(client, -1) > 0) /* until the transaction's decision record is deleted */
        continue;
    expect("replaced, deleted, expired and abandoned", (struct expectation){.values = CHUNKS + 1});
    run(client, (struct sherd_op){.kind = SHERD_OP_DELETE, .key = text("set")});
}

static void read_while_values_go(struct sherd_client *client)
{
    static const char *const keys[] = {"touched", "renewed", "lapsed"};
    struct sherd_download *patient, *renewed, *lapsed;

    put(client, "renewed", 0);
    put(client, "lapsed", 0);
    patient = begin_get(client, "touched");
    /* While a holder lacks a lease, it is renewed every second. */
    cluster_kill(&cluster, 1);
    are_leases_short = true;
    renewed = begin_get(client, "renewed");
    lapsed = begin_get(client, "lapsed");
    for (size_t i = 0; i < LEN(keys); i++)
        run(client, (struct sherd_op){.kind = SHERD_OP_DELETE, .key = text(keys[i])});
    expect("a lapsed lease", (struct expectation){2 * CHUNKS, renewed, client});
    TEST_CHECK(finish_get(renewed) == SHERD_OK);
    TEST_CHECK(finish_get(lapsed) == SHERD_CONFLICT);
    TEST_CHECK(finish_get(patient) == SHERD_OK);
    expect("released leases", (struct expectation){.values = 0});
}

int main(int argc, char **argv)
{
    struct sherd_client *client;
    struct test test;

    test_begin(&test, "reclaim", argc, argv);
    for (size_t i = 0; i < SIZE; i++)
        bytes[i] = (uint8_t)test_random(&test.random);
    cluster_up(&cluster, "4+2", NULL);
    overwrite_one_key(test.full ? 200 : 7);
    client = open_client(NULL);
    go_in_every_way(client);
    read_while_values_go(client);
    sherd_close(client);
    cluster_down(&cluster);
    return test_end(&test);
}
