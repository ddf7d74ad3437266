#include "tests/simulation/straddle.h"

#include "coord/decision.h"
#include "tests/simulation/engine.h"
#include "tests/simulation/load.h"
#include "tests/simulation/network.h"
#include "tests/simulation/node.h"
#include "tests/simulation/story.h"
#include "tests/simulation/transactions.h"

enum {
    OWNER = 0, /* of the clients */
    ENDER = 1,
    APART_US = 500 * SIM_MS,
    LIVE_WITHIN_US = 600 * SIM_MS, /* after that, mostly; the PREPAREs still have time then */
    HELD_BACK_US = 100 * SIM_MS,
    MEET_AFTER_US = 20 * SIM_MS,
};

static void meet(void *context, uint64_t key) { sim_load_get(context, (uint8_t)key, APART_US); }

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

/* The daemons too, and for longer: their scan would hand the tombstone to who lacks it. */
static void pause_owner(struct sim_cluster *c)
{
    uint64_t until_us = c->world.now_us + APART_US + sim_below(&c->world, LIVE_WITHIN_US);

    c->client[OWNER].frozen_until_us = until_us;
    for (uint8_t node = 0; node < c->nodes; node++)
        c->node[node].daemon.frozen_until_us = until_us + sim_below(&c->world, APART_US);
}

/* Whether this map begins a partition anew, whose loss was accepted. */
static bool is_reset(const struct sherd_map *map)
{
    for (uint16_t i = 0; map->version > 1 && i < map->partition_count; i++)
        if (map->partitions[i].epoch == map->version && map->partitions[i].open_count == 1)
            return true;
    return false;
}

/* The ender believes in the loss for a little longer: about as long as it waits for a newer map. */
static void hold_back(struct sim_cluster *c)
{
    uint64_t time_us = sim_below(&c->world, HELD_BACK_US);

    sim_trace(&c->world, "no node hears the keeper, for %u us", (unsigned)time_us);
    for (uint8_t node = 0; node < c->nodes; node++)
        sim_network_cut(c, SIM_KEEPER, node, time_us);
    if (c->client[ENDER].up) sim_client_take_map(&c->client[ENDER], &c->maps[c->map_count - 2]);
}

static void begin_and_meet(struct sim_cluster *c)
{
    struct sim_client *owner = &c->client[OWNER], *ender = &c->client[ENDER];

    sim_client_take_map(owner, c->keeper.file);
    sim_transaction_set_all(owner);
    pause_owner(c);
    ender->skew_ms = owner->skew_ms + 2 * SHERD_DECIDE_WITHIN_MS; /* so it does not wait */
    sim_after(&c->world, MEET_AFTER_US, meet, ender, sim_below(&c->world, c->keys));
}

void sim_straddle_published(struct sim_cluster *c)
{
    uint16_t admitted = find_admitted(c->keeper.file->map);

    if (!sim_client_is_running(&c->client[OWNER])) return;
    if (is_reset(c->keeper.file->map)) { /* the operator comes in the calm */
        hold_back(c);
        begin_and_meet(c);
    } else if (admitted != SHERD_NO_NODE && !c->calm) {
        keep_apart(c, (uint8_t)admitted);
        begin_and_meet(c);
    }
}

void sim_straddle_ruin(struct sim_cluster *c)
{
    uint16_t partition = (uint16_t)sim_below(&c->world, c->partitions);

    c->lossy = true;
    for (uint8_t node = 0; node < c->nodes; node++)
        if (c->node[node].states[partition].incarnation != 0)
            sim_node_forget(&c->node[node], partition);
}
