/* The planner of moves, on maps that the keeper's own code has placed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "bench/balance/model.h"
#include "coord/balance/progress.h"
#include "coord/balance/shares.h"
#include "coord/map/placement.h"

enum { BATCH = 128, ROW_NODES = 8 };

static struct model *cluster_of(unsigned nodes, unsigned zones, uint8_t k, uint8_t parity)
{
    struct model *m = model_new();

    for (unsigned i = 0; i < nodes; i++)
        model_add_node(m, 1, zones != 0 ? 1 + i % zones : 0);
    model_add_namespace(m, k, parity);
    return m;
}

static uint32_t plan(struct model *m) { return sherd_balance_plan(&m->plan, m->map, m->usable); }

static void assert_slots(const struct model *m, uint16_t first, uint16_t end, uint32_t least,
                         uint32_t most)
{
    uint32_t slots[SHERD_NODES_MAX];

    model_count(m, slots);
    for (uint16_t i = first; i < end; i++)
        assert_in_range(slots[i], least, most);
}

/* The most slots that one zone has of any partition. */
static unsigned worst_crowd(const struct sherd_map *map)
{
    unsigned worst = 0;

    for (uint16_t i = 0; i < map->partition_count; i++) {
        const struct sherd_partition *p = &map->partitions[i];

        for (uint8_t a = 0; a < sherd_partition_slots(p); a++) {
            unsigned crowd = 0;

            for (uint8_t b = 0; b < sherd_partition_slots(p); b++)
                crowd +=
                    sherd_placement_same_zone(&map->nodes[p->node[a]], &map->nodes[p->node[b]]);
            if (crowd > worst) worst = crowd;
        }
    }
    return worst;
}

static void shares_follow_weights_within_the_rules(void **state)
{
    static const struct {
        uint8_t n;
        uint16_t weights[ROW_NODES];
        uint8_t zones[ROW_NODES];
        uint32_t slots[ROW_NODES]; /* of 120 partitions */
    } rows[] = {
        {2, {1, 2, 3, 2},    {0},             {30, 60, 90, 60}    },
        {2, {100, 1, 1, 2},  {0},             {120, 30, 30, 60}   }, /* one slot a node */
        {3, {1, 1, 1, 2},    {1, 2, 3, 3},    {120, 120, 40, 80}  }, /* one slot a zone */
        {3, {1, 50, 50, 50}, {1, 2, 2, 2},    {120, 80, 80, 80}   }, /* no zone is left out */
        {2, {1, 1, 1, 1, 1}, {1, 1, 1, 2, 3}, {40, 40, 40, 60, 60}},
        {3, {1, 65535},      {0},             {120, 120}          }, /* too few nodes */
    };

    (void)state;
    for (size_t r = 0; r < sizeof(rows) / sizeof(*rows); r++) {
        struct model *m = model_new();
        struct sherd_sharers sharers;
        uint32_t shares[SHERD_NODES_MAX];

        for (size_t i = 0; i < ROW_NODES; i++)
            model_add_node(m, rows[r].weights[i], rows[r].zones[i]);
        sherd_sharers_init(&sharers, m->map, m->usable);
        sherd_shares_of(&sharers, 120, rows[r].n, shares);
        for (size_t i = 0; i < ROW_NODES; i++)
            assert_int_equal((shares[i] + 64) / 128, rows[r].slots[i] * (SHERD_SHARE_SLOT / 128));
        model_free(m);
    }
}

static void six_nodes_become_nine_and_six_others(void **state)
{
    struct model *m = cluster_of(6, 3, 4, 2);
    uint32_t moved = 0, data[SHERD_NODES_MAX] = {0};

    (void)state;
    assert_int_equal(plan(m), 0);
    for (unsigned zone = 1; zone <= 3; zone++)
        model_add_node(m, 1, zone);
    for (uint32_t made; (made = model_step(m, 50)) != 0; moved += made)
        assert_int_equal(worst_crowd(m->map), 2);
    assert_in_range(moved, 3 * 170, 3 * 171);
    assert_slots(m, 0, 9, 170, 171);
    for (uint16_t i = 0; i < m->map->partition_count; i++)
        for (uint8_t slot = 0; slot < 4; slot++)
            data[m->map->partitions[i].node[slot]]++;
    for (uint16_t i = 0; i < 9; i++)
        assert_in_range(data[i], 102, 125); /* within 10 % of 114 */

    for (uint16_t i = 0; i < 3; i++)
        m->map->nodes[i].state = SHERD_NODE_DRAINING;
    assert_in_range(model_settle(m, BATCH), 3 * 170, 3 * 171);
    assert_slots(m, 0, 3, 0, 0);
    assert_slots(m, 3, 9, 256, 256);
    model_free(m);
}

static void new_zones_are_used(void **state)
{
    struct model *m = cluster_of(6, 1, 2, 1);

    (void)state;
    model_add_node(m, 1, 2);
    model_add_node(m, 1, 3);
    assert_in_range(model_settle(m, BATCH), 2 * 256, 2 * 256 + 5);
    assert_int_equal(worst_crowd(m->map), 1);
    assert_slots(m, 0, 6, 42, 43);
    model_free(m);
}

static void an_unreachable_node_causes_no_move(void **state)
{
    struct model *m = cluster_of(9, 0, 4, 2);

    (void)state;
    m->usable[4] = false;
    assert_int_equal(plan(m), 0);
    model_add_node(m, 1, 0);
    m->usable[9] = false; /* it was added, and has not started */
    assert_int_equal(plan(m), 0);
    m->usable[4] = m->usable[9] = true;
    assert_in_range(plan(m), 153, 154);
    model_free(m);
}

static void small_namespaces_add_up_evenly(void **state)
{
    struct model *m = cluster_of(100, 0, 1, 0);

    (void)state;
    for (unsigned i = 0; i < 21; i++) { /* none has a slot for every node */
        model_add_namespace(m, 1, 0);
        assert_int_equal(plan(m), 0);
    }
    assert_slots(m, 0, 100, 16, 16);
    for (unsigned i = 0; i < 60; i++)
        model_add_node(m, 1, 0);
    assert_in_range(model_settle(m, BATCH), 600, 660);
    assert_slots(m, 0, 160, 10, 10);
    model_free(m);
}

static void progress_tells_why_slots_stay(void **state)
{
    struct model *m = cluster_of(3, 0, 2, 1);
    struct sherd_partition *p = m->map->partitions;
    struct sherd_progress_of_moves progress;

    (void)state;
    m->map->nodes[0].state = SHERD_NODE_DRAINING;
    sherd_balance_progress(&m->plan, m->map, m->usable, &progress);
    assert_int_equal(progress.remaining, 0);
    assert_int_equal(progress.stranded, 256);

    model_add_node(m, 1, 0);
    p[0].move = (struct sherd_move){
        .incarnation = 9999, .target = 3, .slot = (uint8_t)sherd_partition_slot_of(&p[0], 0)};
    p[1].lost = 1;
    p[2].voters &= ~sherd_slot(p[2].node[0] == 0 ? 1 : 0); /* not that of node 0 */
    m->usable[3] = false;
    sherd_balance_progress(&m->plan, m->map, m->usable, &progress);
    assert_int_equal(m->plan.moving[0] | m->plan.moving[1] | m->plan.moving[2], 0);
    assert_int_equal(progress.remaining, 254);
    assert_int_equal(progress.remaining_in[0], 254);
    assert_int_equal(progress.moving, 1);
    assert_int_equal(progress.blocked, 253);
    assert_int_equal(progress.stranded, 1);
    model_free(m);
}

static void the_pace_counts_hand_overs_and_no_pauses(void **state)
{
    struct model *idle = cluster_of(4, 0, 2, 1), *busy = cluster_of(4, 0, 2, 1);
    struct model *done = cluster_of(4, 0, 2, 1);
    struct sherd_move_pace pace = {0};

    (void)state;
    busy->map->partitions[7].move = (struct sherd_move){.incarnation = 9999, .slot = 1};
    done->map->partitions[7].incarnation[1] = 9999;
    sherd_move_pace_note(&pace, idle->map, busy->map, 1000);
    sherd_move_pace_note(&pace, busy->map, done->map, 1400);
    sherd_move_pace_note(&pace, busy->map, idle->map, 1500); /* cancelled */
    idle->map->is_rebalance_paused = true;
    sherd_move_pace_note(&pace, idle->map, busy->map, 90000);
    sherd_move_pace_note(&pace, busy->map, done->map, 90100);
    assert_int_equal(pace.moved_in[0], 2);
    assert_int_equal(pace.busy_ms, 500);
    sherd_move_pace_note(&pace, done->map, busy->map, 200000); /* after a rest */
    assert_int_equal(pace.moved_in[0], 0);
    model_free(idle);
    model_free(busy);
    model_free(done);
}

static unsigned draw(uint64_t *seed, unsigned below)
{
    *seed = *seed * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (unsigned)(*seed >> 33) % below;
}

static void any_cluster_comes_to_rest_near_its_shares(void **state)
{
    (void)state;
    for (uint64_t round = 0; round < 40; round++) {
        uint64_t seed = round;
        unsigned zones = 1 + draw(&seed, 6), nodes = 9 + draw(&seed, 12);
        uint8_t k = (uint8_t)(1 + draw(&seed, 4)), parity = (uint8_t)draw(&seed, 3);
        struct model *m = model_new();
        uint32_t slots[SHERD_NODES_MAX], shares[SHERD_NODES_MAX];
        struct sherd_sharers sharers;

        for (unsigned i = 0; i < nodes; i++)
            model_add_node(m, (uint16_t)(1 + draw(&seed, 5)), draw(&seed, zones));
        model_add_namespace(m, k, parity);
        assert_int_equal(plan(m), 0);
        model_add_node(m, (uint16_t)(1 + draw(&seed, 9)), draw(&seed, zones + 1));
        m->map->nodes[draw(&seed, nodes)].state = SHERD_NODE_DRAINING;
        m->map->nodes[draw(&seed, nodes)].weight = (uint16_t)draw(&seed, 9);

        uint32_t planned = plan(m), moved = model_settle(m, BATCH);

        assert_in_range(moved, 0, planned + planned / 5);
        model_count(m, slots);
        sherd_sharers_init(&sharers, m->map, m->usable);
        sherd_shares_of(&sharers, m->map->partition_count, (uint8_t)(k + parity), shares);
        for (uint16_t i = 0; i < m->map->node_count; i++) {
            uint32_t share = shares[i] / SHERD_SHARE_SLOT;

            assert_in_range(slots[i] + 2, share, share != 0 ? share + 5 : 3);
            if (!sherd_placement_is_open(&m->map->nodes[i])) assert_int_equal(slots[i], 0);
        }
        model_free(m);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(shares_follow_weights_within_the_rules),
        cmocka_unit_test(six_nodes_become_nine_and_six_others),
        cmocka_unit_test(new_zones_are_used),
        cmocka_unit_test(an_unreachable_node_causes_no_move),
        cmocka_unit_test(small_namespaces_add_up_evenly),
        cmocka_unit_test(progress_tells_why_slots_stay),
        cmocka_unit_test(the_pace_counts_hand_overs_and_no_pauses),
        cmocka_unit_test(any_cluster_comes_to_rest_near_its_shares),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
