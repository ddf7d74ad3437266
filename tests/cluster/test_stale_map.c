/* test_stale_map.c - a client that was idle while another changed the namespaces does not take its
 * old map for proof of its own change. */
#include <stdio.h>

#include "tests/cluster/cluster.h"

enum { CLIENT_MS = 10000 };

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
    const struct sherd_ns ns = {.name = "a", .k = 2, .m = 1};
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

int main(int argc, char **argv)
{
    struct sherd_client *idle, *other;
    struct test test;
    struct cluster c;
    uint32_t dropped;

    test_begin(&test, "stale_map", argc, argv);
    cluster_up(&c, "1+2", NULL);
    idle = open_client(&c);
    other = open_client(&c);
    create(idle);
    dropped = find(idle);
    drop(other);
    create(idle);
    if (find(idle) == dropped) test_fail("it has the number of the one that was dropped");
    sherd_close(other);
    sherd_close(idle);
    cluster_down(&c);
    return test_end(&test);
}
