/* Which changes of the nodes the keeper accepts, and what they leave in the map (nodes.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "coord/membership/nodes.h"

enum { NOW_MS = 5000, SPARE = 3 };

static struct sherd_membership m;

/* One partition at 2+1 on the nodes 0 to 2, and a spare. */
static int set_up(void **state)
{
    struct sherd_map *map = calloc(1, sherd_map_size(1));
    struct sherd_partition *p = map->partitions;

    (void)state;
    sherd_map_begin(map, 2, 1, 1);
    map->version = 1;
    map->next_incarnation = 9;
    map->node_count = SPARE + 1;
    for (uint16_t i = 0; i < map->node_count; i++) {
        map->nodes[i] = (struct sherd_node){.id = i, .weight = 1, .incarnation = 100U + i};
        (void)snprintf(map->nodes[i].endpoint, SHERD_ENDPOINT_BYTES_MAX, "tcp://n%u:1", i);
    }
    p->k = 2;
    p->m = 1;
    p->open_count = 1;
    p->voters = p->open[0].voters = 7;
    for (uint16_t i = 0; i < (uint16_t)SPARE; i++)
        p->node[i] = p->open[0].node[i] = i;
    sherd_membership_init(&m, &(struct sherd_membership_config){0}, map, NULL);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    free(m.map);
    return 0;
}

/* Sends the change through its encoded form, and twice, as a failover may. */
static struct sherd_node_verdict change(struct sherd_node_change wanted)
{
    uint8_t bytes[SHERD_NODE_CHANGE_BYTES];
    struct sherd_node_change c;

    sherd_node_change_encode(&wanted, bytes);
    assert_int_equal(sherd_node_change_decode((struct sherd_bytes){bytes, sizeof(bytes)}, &c), 0);

    struct sherd_node_verdict first = sherd_node_change_judge(&c, &m, NOW_MS);
    for (int i = 0; i < 2 && first.refusal == SHERD_NODE_ACCEPTED; i++) {
        struct sherd_node_verdict again = sherd_node_change_judge(&c, &m, NOW_MS);

        assert_int_equal(again.refusal, SHERD_NODE_ACCEPTED);
        assert_int_equal(again.node, first.node);
        sherd_node_change_apply(&c, again.node, &m);
        assert_true(sherd_node_change_is_in(&c, m.map));
    }
    return first;
}

static enum sherd_node_refusal act(uint8_t action, uint16_t node)
{
    return change((struct sherd_node_change){.action = action, .node = node}).refusal;
}

static struct sherd_node_verdict add(unsigned host)
{
    struct sherd_node_change c = {.action = SHERD_NODE_ADD};

    (void)snprintf(c.endpoint, sizeof(c.endpoint), "tcp://n%u:1", host);
    return change(c);
}

static void codes_keep_their_nodes(void **state)
{
    (void)state;
    assert_int_equal(add(9).node, SPARE + 1); /* which has not started */
    assert_int_equal(act(SHERD_NODE_DRAIN, 0), SHERD_NODE_ACCEPTED);
    assert_int_equal(act(SHERD_NODE_DRAIN, 1), SHERD_NODE_NEEDED);
    assert_int_equal(act(SHERD_NODE_REMOVE, SPARE), SHERD_NODE_NEEDED);
    assert_int_equal(act(SHERD_NODE_ACTIVATE, 0), SHERD_NODE_ACCEPTED);
    sherd_settings_set(&m.map->settings, SHERD_SETTING_REPLICATION_FACTOR, 4);
    assert_int_equal(act(SHERD_NODE_DRAIN, 1), SHERD_NODE_REPLICATES);
    assert_int_equal(act(SHERD_NODE_REMOVE, SPARE + 1), SHERD_NODE_ACCEPTED);
}

static void a_node_stays_while_anything_names_it(void **state)
{
    struct sherd_partition *p = m.map->partitions;

    (void)state;
    p->move = (struct sherd_move){.incarnation = 8, .target = SPARE};
    act(SHERD_NODE_REMOVE, SPARE);
    assert_int_equal(m.map->nodes[SPARE].state, SHERD_NODE_DRAINING);
    p->move.incarnation = 0;
    p->open[0].node[1] = SPARE;
    act(SHERD_NODE_REMOVE, SPARE);
    assert_int_equal(m.map->nodes[SPARE].state, SHERD_NODE_DRAINING);
    p->open[0].node[1] = 1;
    act(SHERD_NODE_REMOVE, SPARE);
    assert_int_equal(m.map->nodes[SPARE].state, SHERD_NODE_REMOVED);
    assert_int_equal(sherd_map_count_nodes(m.map), SPARE);
    assert_int_equal(act(SHERD_NODE_ACTIVATE, SPARE), SHERD_NODE_UNKNOWN);
}

static void gaps_are_filled_last_and_forget_their_node(void **state)
{
    (void)state;
    act(SHERD_NODE_REMOVE, SPARE);
    assert_int_equal(add(SPARE).node, SPARE);
    assert_int_equal(m.map->nodes[SPARE].incarnation, 0);
    assert_int_equal(m.map->nodes[SPARE].since, m.map->next_incarnation);
    act(SHERD_NODE_REMOVE, SPARE);
    for (unsigned id = SPARE + 1; id < SHERD_NODES_MAX; id++)
        assert_int_equal(add(id).node, id);
    assert_int_equal(add(1000).node, SPARE);
    assert_int_equal(add(1001).refusal, SHERD_NODE_NO_ID);
}

static void malformed_changes_are_refused(void **state)
{
    struct sherd_node_change rows[] = {
        {.action = 0},
        {.action = SHERD_NODE_REMOVE + 1},
        {.action = SHERD_NODE_ADD},
        {.action = SHERD_NODE_DRAIN, .weight = 2},
        {.action = SHERD_NODE_SET},
    };
    uint8_t bytes[SHERD_NODE_CHANGE_BYTES];
    struct sherd_node_change c;

    (void)state;
    memset(rows[4].endpoint, 'x', sizeof(rows[4].endpoint));
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        sherd_node_change_encode(&rows[i], bytes);
        assert_true(sherd_node_change_decode((struct sherd_bytes){bytes, sizeof(bytes)}, &c) < 0);
    }
    sherd_node_change_encode(&(struct sherd_node_change){.action = SHERD_NODE_SET}, bytes);
    for (size_t size = 0; size < sizeof(bytes); size++)
        assert_true(sherd_node_change_decode((struct sherd_bytes){bytes, size}, &c) < 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(codes_keep_their_nodes, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_node_stays_while_anything_names_it, set_up, tear_down),
        cmocka_unit_test_setup_teardown(gaps_are_filled_last_and_forget_their_node, set_up,
                                        tear_down),
        cmocka_unit_test(malformed_changes_are_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
