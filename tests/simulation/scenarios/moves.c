#include "tests/simulation/scenarios/moves.h"

#include "coord/membership/takeover.h"
#include "tests/simulation/actors/load.h"
#include "tests/simulation/actors/node.h"
#include "tests/simulation/faults/faults.h"

enum { ODDS = 11, STORM_MS = 3000, BURST_CALLS = 4 };

void sim_moves_plan(struct sim_cluster *c)
{
    c->plan.moves = c->config.moves || c->config.seed % ODDS == 0;
    if (!c->plan.moves) return;
    if (c->nodes == c->config.code.k + c->config.code.m) c->nodes++;
    c->plan.storm_ms += STORM_MS;
}

void sim_moves_drain(struct sim_cluster *c)
{
    uint8_t node = (uint8_t)sim_below(&c->world, c->nodes);
    int spares = c->nodes - c->config.code.k - c->config.code.m;

    if (sherd_slots_count(c->draining) >= spares) c->draining &= c->draining - 1;
    c->draining ^= UINT32_C(1) << node;
    c->counts->drains++;
    sim_trace(&c->world, "the operator drains the nodes %x", c->draining);
}

static uint8_t wanted_state(const struct sim_cluster *c, uint8_t node)
{
    return c->draining >> node & 1 ? SHERD_NODE_DRAINING : SHERD_NODE_ACTIVE;
}

/* The seed picks the policy. Under one that follows the load, the node after each draining one is
 * relieved, so relief meets every fault that drains do. */
static void tell_pool(struct sim_keeper *k)
{
    const struct sim_cluster *c = k->cluster;
    struct sherd_node_pool wanted = {.policy = (uint8_t)(c->config.seed % SHERD_POLICIES)};

    for (uint8_t i = 0; sherd_policy_follows_load(wanted.policy) && i < c->nodes; i++)
        if (c->draining >> i & 1) wanted.relief[(i + 1) % c->nodes] = SHERD_RELIEF_MAX;
    if (!c->plan.moves || memcmp(&k->map->pools.list[0], &wanted, sizeof(wanted)) == 0) return;
    k->map->pools.list[0] = wanted;
    k->machine.config.republish = true;
}

void sim_moves_tell_keeper(struct sim_keeper *k)
{
    if (k->map->version == 0 || sherd_takeover_is_under_way(&k->machine)) return;
    tell_pool(k);
    for (uint8_t i = 0; i < k->cluster->nodes; i++) {
        if (k->map->nodes[i].state == wanted_state(k->cluster, i)) continue;
        k->map->nodes[i].state = wanted_state(k->cluster, i);
        k->machine.config.republish = true;
    }
}

static void call(void *context, uint64_t argument)
{
    struct sim_cluster *c = context;

    (void)argument;
    if (!c->calm && !c->is_staged && !sim_load_is_over(c)) sim_load_call(c);
}

static void drain_again(void *context, uint64_t argument)
{
    struct sim_cluster *c = context;

    (void)argument;
    if (!c->calm && !c->is_staged && c->weather.drain != 0) sim_moves_drain(c);
}

static void strike(void *context, uint64_t argument)
{
    struct sim_cluster *c = context;

    (void)argument;
    if (!c->calm && !c->is_staged) sim_faults_strike(c);
}

/* Calls and faults that meet the map of a step on its way are the hard ones. */
static void burst(struct sim_cluster *c)
{
    for (int i = 0; i < BURST_CALLS; i++)
        sim_after(&c->world, sim_below(&c->world, 3 * c->weather.delay_us), call, c, 0);
    while (sim_below(&c->world, 2) == 0)
        sim_after(&c->world, sim_below(&c->world, 12 * c->weather.delay_us), strike, c, 0);
}

/* Either node may have lost its state since the target reported. */
static void judge_copy(struct sim_cluster *c, uint16_t index, const struct sherd_partition *p)
{
    const struct sim_node *from = &c->node[p->node[p->move.slot]], *to = &c->node[p->move.target];

    if (from->states[index].outgoing != p->move.incarnation ||
        to->states[index].incoming != p->move.incarnation)
        return;
    for (uint8_t key = 0; key < c->names; key++)
        if (sim_partition_of(c, key) == index &&
            !sim_record_is_same(&from->cells[key].record, &to->cells[key].record))
            sim_fail(&c->world, "key %u: a slot is handed over to a node with another record", key);
}

static void note_move(struct sim_cluster *c, uint16_t index, const struct sherd_partition *before,
                      const struct sherd_partition *p)
{
    const struct sherd_move *was = &before->move, *move = &p->move;
    bool goes_on = move->incarnation == was->incarnation;

    if (move->incarnation != 0)
        sim_trace(&c->world, "keeper: slot %u of partition %u moves to node %u, frozen in map %u",
                  move->slot, index, move->target, move->frozen_in);
    c->counts->moves += !goes_on && move->incarnation != 0;
    c->counts->moves_thawed += goes_on && move->frozen_in < was->frozen_in;
    c->counts->moves_frozen += move->frozen_in > was->frozen_in;
    if (!goes_on || move->frozen_in != was->frozen_in) burst(c);
    if (was->incarnation == 0 || p->incarnation[was->slot] != was->incarnation) return;
    sim_trace(&c->world, "keeper: slot %u of partition %u is handed over", was->slot, index);
    c->counts->moves_done++;
    c->counts->moves_in_storm += !c->calm;
    sim_after(&c->world, sim_below(&c->world, SIM_SECOND), drain_again, c, 0);
    judge_copy(c, index, before);
}

void sim_moves_note_map(struct sim_cluster *c, const struct sherd_map *before,
                        const struct sherd_map *map)
{
    if (!c->plan.moves || map->version != before->version + 1) return;
    for (uint16_t i = 0; i < c->partitions; i++)
        note_move(c, i, &before->partitions[i], &map->partitions[i]);
}

static bool has_free_node(const struct sim_cluster *c, const struct sherd_partition *p)
{
    for (uint8_t i = 0; i < c->nodes; i++)
        if (wanted_state(c, i) == SHERD_NODE_ACTIVE && sherd_partition_slot_of(p, i) < 0 &&
            !sim_node_says_full(&c->node[i]) &&
            c->keeper.machine.members[i].shunned_until_ms <= c->world.now_us / SIM_MS)
            return true;
    return false;
}

bool sim_moves_are_over(const struct sim_cluster *c)
{
    for (uint16_t i = 0; c->plan.moves && i < c->partitions; i++) {
        const struct sherd_partition *p = &c->keeper.map->partitions[i];

        for (uint32_t rest = c->draining; rest != 0; rest &= rest - 1)
            if (sherd_partition_slot_of(p, sherd_slots_first(rest)) >= 0 && has_free_node(c, p))
                return false;
    }
    return true;
}

void sim_moves_end(struct sim_cluster *c)
{
    c->plan.moves = c->keeper.machine.config.rebalances = false;
}
