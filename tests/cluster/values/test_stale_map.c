/* test_stale_map.c - a client that was idle while another changed the namespaces does not go by its
 * old map. */
#include "tests/cluster/harness/cluster.h"

enum { CLIENT_MS = 10000, IDLE_MS = 1300, AWAY_MS = 300 };

static void create(struct sherd_client *client)
{
    const struct sherd_ns ns = {.name = "a", .k = 2, .m = 1, .value_max = 1, .ttl_ms = 60000};
    enum sherd_outcome outcome = SHERD_LOST;

    TEST_CHECK(sherd_ns_create(client, &ns, &outcome) == 0 && outcome == SHERD_OK);
}

static void drop(struct sherd_client *client)
{
    enum sherd_outcome outcome = SHERD_LOST;

    TEST_CHECK(sherd_ns_drop(client, "a", &outcome) == 0 && outcome == SHERD_OK);
}

static uint32_t find(struct sherd_client *client)
{
    enum sherd_outcome outcome = SHERD_LOST;
    uint32_t number = 0;

    TEST_CHECK(sherd_ns_find(client, "a", &number, &outcome) == 0 && outcome == SHERD_OK);
    return number;
}

static void its_change_is_proved_by_a_new_map(struct sherd_client *idle, struct sherd_client *other)
{
    uint32_t dropped;

    create(idle);
    dropped = find(idle);
    drop(other);
    create(idle);
    if (find(idle) == dropped) test_fail("it has the number of the one that was dropped");
}

static void check_lasts(struct sherd_client *client, const char *key)
{
    struct sherd_op op = {
        .kind = SHERD_OP_GET, .ns = find(client), .key = {key, 1}
    };

    TEST_CHECK(sherd_run(client, &op) == 0 && op.outcome == SHERD_OK);
    if (op.result.expires_ms != 0) test_fail("%s expires", key);
    sherd_value_fini(&op.result);
}

static void set_by_transaction(struct sherd_client *client, const char *key, size_t size)
{
    const struct sherd_bytes value = {"12", size};
    enum sherd_outcome outcome = SHERD_LOST;
    struct sherd_txn *txn = NULL;

    TEST_CHECK(sherd_txn_begin(client, 0, &txn) == 0);
    TEST_CHECK(sherd_txn_set(txn, (struct sherd_bytes){key, 1}, value, 0) == 0);
    TEST_CHECK(sherd_txn_set(txn, (struct sherd_bytes){"z", 1}, value, 0) == 0);
    TEST_CHECK(sherd_txn_commit(txn, &outcome, NULL) == 0 && outcome == SHERD_OK);
    sherd_txn_end(txn);
}

/* It is away for longer than it would wait for a PONG. */
static void run_with_a_pause(struct sherd_client *client, struct sherd_op *op)
{
    TEST_CHECK(sherd_submit(client, op) == 0 && sherd_poll(client, 0) >= 0);
    test_pause_ms(AWAY_MS);
    while (op->internal)
        TEST_CHECK(sherd_poll(client, -1) >= 0);
}

enum { SETS, TRANSACTS, EXCEEDS_THE_OLD_LIMIT, POLLS_RARELY, IDLE_CLIENTS };

static void they_write_by_the_new_rules(const struct cluster *c, struct sherd_client *other)
{
    const struct sherd_ns lasting = {.name = "a"};
    struct sherd_op op = {
        .kind = SHERD_OP_SET, .key = {"k", 1}
    };
    struct sherd_client *idle[IDLE_CLIENTS];
    enum sherd_outcome outcome = SHERD_LOST;

    for (size_t i = 0; i < IDLE_CLIENTS; i++) {
        idle[i] = cluster_client_by_conf(c, "a", CLIENT_MS);
        TEST_CHECK(sherd_run(idle[i], &op) == 0 && op.outcome == SHERD_OK);
    }
    TEST_CHECK(sherd_ns_set(other, &lasting, SHERD_NS_TTL | SHERD_NS_VALUE_MAX, &outcome) == 0);
    TEST_CHECK(outcome == SHERD_OK);
    test_pause_ms(IDLE_MS);
    TEST_CHECK(sherd_run(idle[SETS], &op) == 0 && op.outcome == SHERD_OK);
    check_lasts(other, "k");
    set_by_transaction(idle[TRANSACTS], "t", 1);
    check_lasts(other, "t");
    /* That one asks for a map before it refuses, so it does not show that the others wait. */
    set_by_transaction(idle[EXCEEDS_THE_OLD_LIMIT], "u", 2);
    check_lasts(other, "u");
    op.key.data = "r";
    run_with_a_pause(idle[POLLS_RARELY], &op);
    check_lasts(other, "r");
    for (size_t i = 0; i < IDLE_CLIENTS; i++)
        sherd_close(idle[i]);
}

static void it_reads_from_the_namespace_that_has_the_name_now(const struct cluster *c,
                                                              struct sherd_client *other)
{
    struct sherd_client *idle = cluster_client_by_conf(c, "a", CLIENT_MS);
    struct sherd_op op = {
        .kind = SHERD_OP_LOOK, .key = {"k", 1}
    };

    TEST_CHECK(sherd_run(idle, &op) == 0 && op.outcome == SHERD_OK);
    drop(other);
    create(other);
    test_pause_ms(IDLE_MS);
    TEST_CHECK(sherd_run(idle, &op) == 0 && op.outcome == SHERD_NOT_FOUND);
    sherd_close(idle);
}

static void its_upload_goes_by_a_limit_that_was_raised(const struct cluster *c,
                                                       struct sherd_client *other)
{
    static const uint8_t bytes[SHERD_VALUE_MAX + 1];
    const struct sherd_bytes half = {bytes, sizeof(bytes)};
    struct sherd_ns ns = {.name = "a", .value_max = sizeof(bytes)};
    enum sherd_outcome outcome = SHERD_LOST;
    struct sherd_upload *u = NULL;
    struct sherd_op result = {0};
    struct sherd_client *idle;

    TEST_CHECK(sherd_ns_set(other, &ns, SHERD_NS_VALUE_MAX, &outcome) == 0 && outcome == SHERD_OK);
    idle = cluster_client_by_conf(c, "a", CLIENT_MS);
    TEST_CHECK(sherd_put_begin(idle, (struct sherd_bytes){"l", 1}, 0, 0, &u) == 0);
    TEST_CHECK(sherd_put_write(u, half, &outcome) == 0 && outcome == SHERD_OK);
    ns.value_max = 0;
    TEST_CHECK(sherd_ns_set(other, &ns, SHERD_NS_VALUE_MAX, &outcome) == 0 && outcome == SHERD_OK);
    test_pause_ms(IDLE_MS);
    TEST_CHECK(sherd_put_write(u, half, &outcome) == 0 && outcome == SHERD_OK);
    TEST_CHECK(sherd_put_commit(u, &result) == 0 && result.outcome == SHERD_OK);
    sherd_put_end(u);
    sherd_close(idle);
}

int main(int argc, char **argv)
{
    struct sherd_client *idle, *other;
    struct test test;
    struct cluster c;

    test_begin(&test, "stale_map", argc, argv);
    cluster_up(&c, "1+2", NULL);
    idle = cluster_client_by_conf(&c, NULL, CLIENT_MS);
    other = cluster_client_by_conf(&c, NULL, CLIENT_MS);
    its_change_is_proved_by_a_new_map(idle, other);
    they_write_by_the_new_rules(&c, other);
    it_reads_from_the_namespace_that_has_the_name_now(&c, other);
    its_upload_goes_by_a_limit_that_was_raised(&c, other);
    sherd_close(other);
    sherd_close(idle);
    cluster_down(&c);
    return test_end(&test);
}
