/* Pools, their policies and the relief of loaded nodes, on maps that the keeper's code places. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "bench/balance/model.h"
#include "coord/balance/policy.h"
#include "coord/map/placement.h"
#include "coord/membership/map_codec.h"
#include "coord/membership/nodes.h"
#include "coord/membership/pools.h"

enum { NODES = 9, BATCH = 256, HOT = 4, EVEN = 256 * 3 / NODES, HOUR_S = 3600 };

static struct model *nodes_of(uint8_t policy, unsigned zones)
{
    struct model *m = model_new();

    for (unsigned i = 0; i < NODES; i++) {
        model_add_node(m, 1, zones != 0 ? 1 + i % zones : 0);
        m->map->nodes[i].incarnation = 1;
    }
    m->map->pools.list[0].policy = policy;
    return m;
}

static struct model *cluster_of(uint8_t policy, unsigned zones)
{
    struct model *m = nodes_of(policy, zones);

    model_add_namespace(m, 2, 1);
    m->map->namespaces.next_id = 1;
    return m;
}

static uint32_t slots_of(const struct model *m, uint16_t node)
{
    uint32_t slots[SHERD_NODES_MAX];

    model_count(m, slots);
    return slots[node];
}

static void assert_zones_apart(const struct sherd_map *map)
{
    for (uint16_t i = 0; i < map->partition_count; i++)
        assert_int_equal(sherd_placement_crowded(map->nodes, &map->partitions[i]), 0);
}

static struct sherd_pool_change change_of(uint8_t action, const char *name, uint32_t nodes)
{
    struct sherd_pool_change c = {.action = action, .has_nodes = nodes != 0};

    memcpy(c.name, name, strlen(name));
    for (uint8_t i = 0; i < 32; i++)
        c.nodes[i] = (nodes >> i & 1) != 0;
    return c;
}

/* Takes the way of a request. */
static enum sherd_pool_refusal ask(struct model *m, struct sherd_pool_change wanted)
{
    struct sherd_map *own = m->membership.map;
    uint8_t body[SHERD_POOL_CHANGE_BYTES];
    struct sherd_pool_change c;

    sherd_pool_change_encode(&wanted, body);
    assert_int_equal(sherd_pool_change_decode((struct sherd_bytes){body, sizeof(body)}, &c), 0);
    m->membership.map = m->map;

    struct sherd_pool_verdict v = sherd_pool_change_judge(&c, &m->membership);

    if (v.refusal == SHERD_POOL_ACCEPTED) {
        sherd_pool_change_apply(&c, v.pool, &m->membership);
        assert_true(sherd_pool_change_is_in(&c, m->map));
    }
    m->membership.map = own;
    return v.refusal;
}

static void every_policy_keeps_zones_apart_and_begins_at_rest(void **state)
{
    (void)state;
    for (uint8_t policy = 0; policy < (uint8_t)SHERD_POLICIES; policy++) {
        struct model *m = cluster_of(policy, 3);
        uint32_t play = policy == SHERD_POLICY_RANDOM ? EVEN / 4 + 1 : 1;

        assert_zones_apart(m->map);
        assert_int_equal(model_settle(m, BATCH), 0);
        for (uint16_t i = 0; i < (uint16_t)NODES; i++)
            assert_in_range(slots_of(m, i), EVEN - play, EVEN + play);
        model_free(m);
    }
}

static void slots_follow_the_nodes_of_their_pool(void **state)
{
    (void)state;
    for (uint8_t policy = 0; policy < (uint8_t)SHERD_POLICIES; policy++) {
        struct model *m = cluster_of(SHERD_POLICY_RENDEZVOUS, 3);
        struct sherd_pool_change create = change_of(SHERD_POOL_CREATE, "fast", 0x3f);

        create.has_policy = true;
        create.policy = policy;
        assert_int_equal(ask(m, create), SHERD_POOL_ACCEPTED);
        m->map->namespaces.list[0].pool = 1;
        assert_in_range(model_settle(m, BATCH), 3 * EVEN, 3 * EVEN + 6);
        assert_int_equal(slots_of(m, 6) + slots_of(m, 7) + slots_of(m, 8), 0);
        assert_int_equal(ask(m, change_of(SHERD_POOL_SET, "fast", 0x1c0)), SHERD_POOL_ACCEPTED);
        assert_int_equal(model_settle(m, BATCH), 3 * 256);
        assert_int_equal(slots_of(m, 6) + slots_of(m, 7) + slots_of(m, 8), 3 * 256);
        assert_zones_apart(m->map);
        model_free(m);
    }
}

static void spares_come_from_the_pool_and_by_the_policy(void **state)
{
    static const struct sherd_strain strains[NODES] = {[HOT] = {.busy_percent = 60}};
    static const uint16_t taken[] = {0, SHERD_NO_NODE, 1};

    (void)state;
    for (uint8_t policy = 0; policy < (uint8_t)SHERD_POLICIES; policy++) {
        struct model *m = cluster_of(SHERD_POLICY_RENDEZVOUS, 0);
        struct sherd_candidates from = {m->map, m->map->namespaces.list, m->usable, strains};
        unsigned chosen[NODES] = {0};

        assert_int_equal(ask(m, change_of(SHERD_POOL_CREATE, "a", 0x3f)), SHERD_POOL_ACCEPTED);
        m->map->pools.list[1].policy = policy;
        m->map->namespaces.list[0].pool = 1;
        for (uint16_t i = 0; i < 256; i++)
            chosen[sherd_policy_choose(&from, i, taken)]++;
        assert_int_equal(chosen[2] + chosen[3] + chosen[4] + chosen[5], 256);
        assert_int_equal(chosen[HOT] == 0, sherd_policy_follows_load(policy));
        assert_in_range(chosen[3], 32, 128);
        memset(m->usable + 2, false, 4);
        assert_int_equal(sherd_policy_choose(&from, 0, taken), SHERD_NO_NODE);
        model_free(m);
    }
}

static void changes_are_judged(void **state)
{
    static const struct {
        const char *name;
        uint8_t action;
        uint32_t nodes;
        enum sherd_pool_refusal refusal;
    } rows[] = {
        {"used",    SHERD_POOL_CREATE, 0x7,   SHERD_POOL_ACCEPTED },
        {"used",    SHERD_POOL_CREATE, 0xf,   SHERD_POOL_TAKEN    },
        {"used",    SHERD_POOL_SET,    0x3,   SHERD_POOL_TOO_SMALL},
        {"used",    SHERD_POOL_SET,    0x207, SHERD_POOL_NO_NODE  },
        {"used",    SHERD_POOL_REMOVE, 0,     SHERD_POOL_IN_USE   },
        {"default", SHERD_POOL_REMOVE, 0,     SHERD_POOL_FIXED    },
        {"default", SHERD_POOL_SET,    0x7,   SHERD_POOL_FIXED    },
        {"other",   SHERD_POOL_SET,    0x1,   SHERD_POOL_UNKNOWN  },
        {"other",   SHERD_POOL_CREATE, 0x1,   SHERD_POOL_ACCEPTED },
        {"other",   SHERD_POOL_REMOVE, 0,     SHERD_POOL_ACCEPTED },
    };
    struct model *m = cluster_of(SHERD_POLICY_RENDEZVOUS, 0);
    char name[] = "pa";

    (void)state;
    assert_int_equal(ask(m, change_of(SHERD_POOL_CREATE, "used", 0x7)), SHERD_POOL_ACCEPTED);
    m->map->namespaces.list[0].pool = 1;
    for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++)
        assert_int_equal(ask(m, change_of(rows[i].action, rows[i].name, rows[i].nodes)),
                         rows[i].refusal);
    for (int count = 2; count <= SHERD_POOLS_MAX; count++) {
        name[0] = (char)('a' + count / 10);
        name[1] = (char)('0' + count % 10);
        assert_int_equal(ask(m, change_of(SHERD_POOL_CREATE, name, 1)),
                         count < SHERD_POOLS_MAX ? SHERD_POOL_ACCEPTED : SHERD_POOL_TOO_MANY);
    }
    model_free(m);
}

static void a_pool_keeps_the_nodes_it_needs_and_forgets_removed_ones(void **state)
{
    struct model *m = cluster_of(SHERD_POLICY_RENDEZVOUS, 0);
    struct sherd_map *own = m->membership.map;
    struct sherd_node_change remove = {.action = SHERD_NODE_REMOVE, .node = 0};

    (void)state;
    ask(m, change_of(SHERD_POOL_CREATE, "used", 0x7));
    ask(m, change_of(SHERD_POOL_CREATE, "empty", 0x180));
    m->map->namespaces.list[0].pool = 1;
    model_settle(m, BATCH);
    m->membership.map = m->map;
    assert_int_equal(sherd_node_change_judge(&remove, &m->membership, 1).refusal,
                     SHERD_NODE_NEEDED);
    remove.node = 8;
    assert_int_equal(sherd_node_change_judge(&remove, &m->membership, 1).refusal,
                     SHERD_NODE_ACCEPTED);
    sherd_node_change_apply(&remove, 8, &m->membership);
    assert_false(sherd_pool_has(&m->map->pools, 2, 8));
    m->membership.map = own;
    model_free(m);
}

static int recode(const struct sherd_map *map, struct sherd_map *out)
{
    size_t size = sherd_map_encoded_max(map);
    uint8_t *bytes = malloc(size);
    int rc = sherd_map_decode((struct sherd_bytes){bytes, sherd_map_encode(map, bytes, size)}, out);

    free(bytes);
    return rc;
}

static void the_map_carries_pools_and_refuses_wrong_ones(void **state)
{
    struct model *m = cluster_of(SHERD_POLICY_TWO_CHOICES, 0);
    struct sherd_map *out = malloc(sherd_map_size(m->map->partition_count));
    struct sherd_pools *pools = &m->map->pools;

    (void)state;
    ask(m, change_of(SHERD_POOL_CREATE, "gone", 0x7));
    ask(m, change_of(SHERD_POOL_CREATE, "fast", 0x105));
    ask(m, change_of(SHERD_POOL_REMOVE, "gone", 0));
    pools->list[0].relief[HOT] = SHERD_RELIEF_MAX;
    assert_int_equal(recode(m->map, out), 0);
    assert_memory_equal(&out->pools, pools, sizeof(*pools));

    uint8_t *fields[] = {&m->map->namespaces.list[0].pool, &pools->list[0].relief[HOT],
                         &pools->list[1].policy, &pools->list[2].relief[0]};
    for (size_t i = 0; i < sizeof(fields) / sizeof(*fields); i++) {
        ++*fields[i];
        assert_int_not_equal(recode(m->map, out), 0);
        --*fields[i];
    }
    free(out);
    model_free(m);
}

/* The load of node HOT: `base`, and `own` more with an even share of the slots. */
struct weather {
    unsigned base, own, others;
    bool is_fill;
    unsigned period_s; /* not 0: `base` is there only in every second period */
};

/* Returns how often a share has changed. */
static unsigned run(struct model *m, struct weather w, unsigned seconds)
{
    struct sherd_relief *relief = &m->membership.moves.relief;
    struct sherd_strain strains[SHERD_NODES_MAX] = {0};
    unsigned changes = 0, slots = slots_of(m, HOT);

    for (unsigned s = 0; s < seconds; s++) {
        unsigned load = (w.period_s != 0 && s / w.period_s % 2 ? 0 : w.base) + w.own * slots / EVEN;

        for (uint16_t i = 0; i < (uint16_t)NODES; i++)
            *(w.is_fill ? &strains[i].full_percent : &strains[i].busy_percent) =
                (uint8_t)(i != HOT     ? w.others
                          : load < 100 ? load
                                       : 100);
        if (!sherd_relief_step(relief, m->map, strains, m->usable, relief->looked_ms + 1000))
            continue;
        changes++;
        model_settle(m, BATCH);
        slots = slots_of(m, HOT);
    }
    return changes;
}

static void loaded_nodes_are_relieved_without_oscillation(void **state)
{
    static const struct {
        struct weather weather;
        unsigned changes, slots;
    } rows[] = {
        {{.base = 95, .others = 20},                  3, 0   },
        {{.own = 90, .others = 20},                   1, 45  },
        {{.own = 85, .others = 40, .is_fill = true},  1, 45  },
        {{.own = 190, .others = 40, .is_fill = true}, 2, 23  },
        {{.base = 100, .others = 90},                 0, EVEN}, /* all are loaded */
        {{.base = 70, .others = 5},                   0, EVEN}, /* it copes */
        {{.base = 100, .others = 5, .period_s = 4},   0, EVEN}, /* bursts */
    };

    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
        struct model *m = cluster_of(SHERD_POLICY_TWO_CHOICES, 0);

        assert_int_equal(run(m, rows[i].weather, 9), 0);
        assert_int_equal(run(m, rows[i].weather, HOUR_S), rows[i].changes);
        assert_in_range(slots_of(m, HOT) + 1, rows[i].slots, rows[i].slots + 2);
        assert_int_equal(run(m, (struct weather){0}, 200), rows[i].changes);
        assert_in_range(slots_of(m, HOT), EVEN, EVEN + 1);
        model_free(m);
    }
}

/* This node is idle without slots and overloaded with any, which no prediction can tell. */
static void relapses_become_rare(void **state)
{
    struct model *m = cluster_of(SHERD_POLICY_LEAST_USED, 0);
    struct weather w = {.own = 1000, .others = 20};

    (void)state;
    assert_in_range(run(m, w, 5 * HOUR_S), 3, 20);
    assert_in_range(run(m, w, 4 * HOUR_S), 0, 2);
    model_free(m);
}

static void only_some_policies_relieve_and_only_at_rest(void **state)
{
    struct model *m = cluster_of(SHERD_POLICY_ROUND_ROBIN, 3);
    struct weather w = {.base = 100};

    (void)state;
    assert_int_equal(run(m, w, 60), 0);
    m->map->pools.list[0].policy = SHERD_POLICY_LEAST_USED;
    m->map->is_rebalance_paused = true;
    assert_int_equal(run(m, w, 60), 0);
    m->map->is_rebalance_paused = false;
    m->map->partitions[0].move.incarnation = 1;
    assert_int_equal(run(m, w, 60), 0);
    m->map->partitions[0].move.incarnation = 0;
    m->map->nodes[HOT - 3].state = m->map->nodes[HOT + 3].state = SHERD_NODE_DRAINING;
    assert_int_equal(run(m, w, 60), 3);
    assert_int_equal(slots_of(m, HOT), 256); /* it is all that is left of its zone */
    model_free(m);
}

static void the_first_namespace_follows_the_loads_at_once(void **state)
{
    struct model *m = nodes_of(SHERD_POLICY_TWO_CHOICES, 0);

    (void)state;
    m->membership.members[HOT].strain.full_percent = 90;
    m->membership.members[0].strain.busy_percent = 50;
    model_add_namespace(m, 2, 1);
    assert_int_equal(slots_of(m, HOT), 0);
    assert_in_range(slots_of(m, 0), 51, 52);
    assert_int_equal(model_settle(m, BATCH), 0);
    model_free(m);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_policy_keeps_zones_apart_and_begins_at_rest),
        cmocka_unit_test(slots_follow_the_nodes_of_their_pool),
        cmocka_unit_test(spares_come_from_the_pool_and_by_the_policy),
        cmocka_unit_test(changes_are_judged),
        cmocka_unit_test(a_pool_keeps_the_nodes_it_needs_and_forgets_removed_ones),
        cmocka_unit_test(the_map_carries_pools_and_refuses_wrong_ones),
        cmocka_unit_test(loaded_nodes_are_relieved_without_oscillation),
        cmocka_unit_test(relapses_become_rare),
        cmocka_unit_test(only_some_policies_relieve_and_only_at_rest),
        cmocka_unit_test(the_first_namespace_follows_the_loads_at_once),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
