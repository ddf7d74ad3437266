/* test_stale_map.c - a client that was idle while another changed the namespaces does not go by its
 * old map. */
#include <stdio.h>

#include "tests/cluster/cluster.h"

enum { CLIENT_MS = 10000, IDLE_MS = 1100 };

/* One that knows the keeper. */
static struct sherd_client *open_client(const struct cluster *c)
{
    char path[CLUSTER_DIR_SIZE + 32], error[256] = "";
    const struct sherd_options options = {.conf = path, .timeout_ms = CLIENT_MS};
    struct sherd_client *client = NULL;

    snprintf(path, sizeof(path), "%s/cluster.conf", c->dir);
    if (sherd_open(&options, &client, error, sizeof(error)) < 0) test_fail("%s", error);
    return client;
}

static void create(struct sherd_client *client)
{
    const struct sherd_ns ns = {.name = "a", .k = 2, .m = 1, .ttl_ms = 60000};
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

static void it_writes_by_the_new_rules(struct sherd_client *idle, struct sherd_client *other)
{
    const struct sherd_ns lasting = {.name = "a"};
    struct sherd_op op = {
        .kind = SHERD_OP_SET, .ns = find(idle), .key = {"k", 1}
    };
    enum sherd_outcome outcome = SHERD_LOST;

    TEST_CHECK(sherd_ns_set(other, &lasting, &outcome) == 0 && outcome == SHERD_OK);
    test_pause_ms(IDLE_MS);
    TEST_CHECK(sherd_run(idle, &op) == 0 && op.outcome == SHERD_OK);
    op.kind = SHERD_OP_GET;
    TEST_CHECK(sherd_run(other, &op) == 0 && op.outcome == SHERD_OK);
    if (op.result.expires_ms != 0) test_fail("the value expires");
    sherd_value_fini(&op.result);
}

int main(int argc, char **argv)
{
    struct sherd_client *idle, *other;
    struct test test;
    struct cluster c;

    test_begin(&test, "stale_map", argc, argv);
    cluster_up(&c, "1+2", NULL);
    idle = open_client(&c);
    other = open_client(&c);
    its_change_is_proved_by_a_new_map(idle, other);
    it_writes_by_the_new_rules(idle, other);
    sherd_close(other);
    sherd_close(idle);
    cluster_down(&c);
    return test_end(&test);
}
