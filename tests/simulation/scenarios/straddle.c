#include "tests/simulation/scenarios/straddle.h"

#include "coord/map/decision.h"
#include "tests/simulation/actors/engine.h"
#include "tests/simulation/actors/load.h"
#include "tests/simulation/actors/node.h"
#include "tests/simulation/faults/clocks.h"
#include "tests/simulation/network.h"
#include "tests/simulation/scenarios/locks.h"
#include "tests/simulation/scenarios/transactions.h"
#include "tests/simulation/story.h"

enum {
    OWNER = 0, /* of the clients */
    ENDER = 1,
    APART_US = 500 * SIM_MS,
    LIVE_WITHIN_US = 600 * SIM_MS, /* after that, mostly; the PREPAREs still have time then */
    HELD_BACK_US = 100 * SIM_MS,
    MEET_AFTER_US = 20 * SIM_MS,
    SEALED_AFTER_US = 10 * SIM_MS, /* all nodes have a map by then, mostly */
    LEFT_BEHIND_US = 2 * SHERD_ALIVE_MS * SIM_MS,
};

static void meet(void *context, uint64_t key)
{
    sim_load_offer(context, HISTORY_GET, (uint8_t)key, APART_US);
}

static void keep_apart(struct sim_cluster *c, uint8_t first)
{
    sim_trace(&c->world, "only node %u hears the keeper, and %s not that node, for %u us", first,
              sim_who(SIM_CLIENT + ENDER).text, APART_US);
    for (uint8_t node = 0; node < c->nodes; node++)
        if (node != first) sim_network_cut(c, SIM_KEEPER, node, APART_US);
    sim_network_cut(c, SIM_CLIENT + ENDER, first, APART_US);
}

/* A node that votes in an epoch which this map begins, and did not before; or SHERD_NO_NODE. */
static uint16_t find_admitted(const struct sherd_map *map)
{
    for (uint16_t i = 0; i < map->partition_count; i++) {
        const struct sherd_partition *p = &map->partitions[i];
        if (p->epoch != map->version || p->open_count < 2) continue;
        uint32_t admitted = p->voters & ~p->open[p->open_count - 2].voters;
        if (admitted) return p->node[sherd_slots_first(admitted)];
    }
    return SHERD_NO_NODE;
}

static void pause_daemons(struct sim_cluster *c, uint64_t least_until_us)
{
    for (uint8_t node = 0; node < c->nodes; node++)
        c->node[node].daemon.frozen_until_us = least_until_us + sim_below(&c->world, APART_US);
}

/* The daemons too, and for longer: their scan would hand the tombstone to who lacks it. */
static void pause_owner(struct sim_cluster *c)
{
    uint64_t until_us = c->world.now_us + APART_US + sim_below(&c->world, LIVE_WITHIN_US);

    c->client[OWNER].frozen_until_us = until_us;
    pause_daemons(c, until_us);
}

/* Whether this map begins a partition anew, whose loss was accepted, or whose namespace is made. */
static bool is_reset(const struct sherd_map *map)
{
    for (uint16_t i = 0; map->version > 1 && i < map->partition_count; i++)
        if (map->partitions[i].epoch == map->version && map->partitions[i].open_count == 1)
            return true;
    return false;
}

static bool tells_of_loss(const struct sim_cluster *c, const struct sherd_map *map)
{
    for (uint16_t i = 0; i < c->partitions; i++)
        if (c->lost_version[i] == map->version) return true;
    return false;
}

/* The ender believes in the loss for a little longer: about as long as it waits for a newer map.
 * Half of the time the nodes do, too. */
static void hold_back(struct sim_cluster *c)
{
    struct sim_client *ender = &c->client[ENDER];
    uint64_t time_us = sim_below(&c->world, HELD_BACK_US);
    bool with_nodes = sim_below(&c->world, 2) == 0;

    sim_trace(&c->world, "%s gets no map%s, for %u us", sim_who(ender->address).text,
              with_nodes ? ", nor does any node" : "", (unsigned)time_us);
    for (uint8_t node = 0; with_nodes && node < c->nodes; node++)
        sim_network_cut(c, SIM_KEEPER, node, time_us);
    if (ender->up) sim_client_take_map(ender, &c->maps[c->map_count - 2]);
    ender->no_map_until_us = c->world.now_us + time_us;
}

/* For so long that the keeper makes its next map without it. */
static void leave_behind(struct sim_cluster *c)
{
    uint8_t node = (uint8_t)sim_below(&c->world, c->nodes);

    sim_trace(&c->world, "node %u does not hear the keeper, for %u us", node, LEFT_BEHIND_US);
    sim_network_cut(c, SIM_KEEPER, node, LEFT_BEHIND_US);
}

static void begin_and_meet(void *context, uint64_t argument)
{
    struct sim_cluster *c = context;
    struct sim_client *owner = &c->client[OWNER], *ender = &c->client[ENDER];

    (void)argument;
    if (!sim_client_is_running(owner)) return;
    sim_client_take_map(owner, c->keeper.file);
    sim_transaction_set_all(owner, 0);
    pause_owner(c);
    sim_clocks_mislead(ender,
                       owner->skew_ms + 2 * SHERD_DECIDE_WITHIN_MS); /* so it does not wait */
    sim_after(&c->world, MEET_AFTER_US, meet, ender, sim_below(&c->world, c->keys));
}

void sim_straddle_published(struct sim_cluster *c)
{
    const struct sherd_map *map = c->keeper.file->map;
    uint16_t admitted = find_admitted(map);

    if (c->is_staged || !sim_client_is_running(&c->client[OWNER])) return;
    if (is_reset(map)) { /* the operator comes in the calm */
        hold_back(c);
        sim_after(&c->world, SEALED_AFTER_US, begin_and_meet, c, 0);
    } else if (tells_of_loss(c, map) && !c->calm) {
        bool is_accepted = sim_below(&c->world, 2) == 0;
        if (is_accepted || sim_below(&c->world, 2) == 0) leave_behind(c);
        if (is_accepted)
            sherd_membership_accept_loss(&c->keeper.machine);
        else
            sim_after(&c->world, SEALED_AFTER_US, begin_and_meet, c, 0);
    } else if (admitted != SHERD_NO_NODE && !c->calm) {
        keep_apart(c, (uint8_t)admitted);
        begin_and_meet(c, 0);
    }
}

/* All nodes forget one partition, so that there is a loss to accept. */
static void ruin(struct sim_cluster *c)
{
    uint16_t partition = (uint16_t)sim_below(&c->world, c->partitions);

    c->lossy = true;
    for (uint8_t node = 0; node < c->nodes; node++)
        if (c->node[node].states[partition].incarnation != 0)
            sim_node_forget(&c->node[node], partition);
}

uint64_t sim_straddle_storm(struct sim_cluster *c)
{
    uint64_t what = sim_below(&c->world, 4);

    if (what == 0) ruin(c);
    return what == 1 ? sim_locks_thin_out(c) : 0;
}
