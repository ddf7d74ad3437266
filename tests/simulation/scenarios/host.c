#include "tests/simulation/scenarios/host.h"

#include <string.h>
#include <sys/param.h>

#include "tests/simulation/actors/engine.h"
#include "tests/simulation/actors/load.h"
#include "tests/simulation/faults/faults.h"
#include "tests/simulation/network.h"
#include "tests/simulation/scenarios/transactions.h"

static constexpr uint64_t GOES_ON_US = UINT64_C(10) * SIM_SECOND;
static constexpr uint64_t CALL_US = UINT64_C(3) * SIM_SECOND;
static constexpr uint64_t AGAIN_US = UINT64_C(500) * SIM_MS;
static constexpr uint64_t OVERDUE_US = UINT64_C(65) * SIM_SECOND;
static constexpr uint64_t AWAY_US = UINT64_C(600) * SIM_SECOND;

enum fate : uint8_t { FATE_STOPS, FATE_LOSES_DISKS, FATE_IS_CUT_OFF, FATE_DISKS_FAIL, FATE_COUNT };

struct host {
    enum fate fate;
    uint32_t nodes;
    uint8_t client; /* the one that runs on if the host is cut off; never the first */
};

static uint32_t draw_nodes(struct sim_cluster *c, uint8_t count, uint32_t excluded)
{
    uint32_t nodes = 0;

    while (sherd_slots_count(nodes) < count)
        nodes |= (UINT32_C(1) << sim_below(&c->world, c->nodes)) & ~excluded;
    return nodes;
}

/* A few round trips, or long enough for a writer to give a straggler up. */
static void run_a_moment(struct sim_cluster *c)
{
    sim_run_for(c, sim_below(&c->world, sim_below(&c->world, 4) == 0 ? 30 * SIM_MS : 400));
}

/* The last messages of each client reach only some of the nodes. */
static void write_until_the_end(struct sim_cluster *c)
{
    bool cuts_first = sim_below(&c->world, 2) == 0;

    for (int step = 0; step < 2; step++) {
        for (uint8_t i = 0; cuts_first == (step == 0) && i < c->clients; i++)
            for (uint8_t node = 0; node < c->nodes; node++)
                if (sim_below(&c->world, 4) == 0)
                    sim_network_cut(c, SIM_CLIENT + i, node, UINT64_C(60) * SIM_MS);
        for (uint8_t i = 0; cuts_first != (step == 0) && i < c->clients; i++) {
            sim_load_offer(&c->client[i], i % 2 ? HISTORY_INCREMENT : HISTORY_SET,
                           (uint8_t)sim_below(&c->world, c->keys), CALL_US);
            sim_load_call(c);
        }
        if (step == 1 || !cuts_first) run_a_moment(c);
    }
}

static bool is_inside(const struct host *h, uint8_t address)
{
    return address < SIM_KEEPER ? h->nodes >> address & 1 : address == SIM_CLIENT + h->client;
}

/* Sometimes the nodes still reach each other. Then the host's read leases are renewed until the
 * very moment at which the others seal the map that marks it out. */
static void cut_off(struct sim_cluster *c, const struct host *h)
{
    bool spares_peers = sim_below(&c->world, 3) == 0;

    for (uint8_t from = 0; from < SIM_ADDRESSES; from++)
        for (uint8_t to = 0; to < SIM_ADDRESSES; to++)
            if (is_inside(h, from) != is_inside(h, to) &&
                !(spares_peers && from < SIM_KEEPER && to < SIM_KEEPER))
                sim_network_cut(c, from, to, AWAY_US);
}

static void strike(struct sim_cluster *c, const struct host *h)
{
    sim_trace(&c->world, "the host with the nodes %x meets fate %u", h->nodes, h->fate);
    for (uint8_t i = 0; i < c->clients; i++)
        if (i == 0 || sim_below(&c->world, 4) != 0) sim_faults_restart_client(&c->client[i]);
    if (sim_below(&c->world, 3) == 0) sim_faults_stop_keeper(c);
    if (h->fate == FATE_DISKS_FAIL) {
        for (uint32_t rest = h->nodes; rest != 0; rest &= rest - 1) {
            c->node[sherd_slots_first(rest)].full_until_us = UINT64_MAX;
            c->node[sherd_slots_first(rest)].cannot_write = true;
        }
        return;
    }
    if (h->fate != FATE_IS_CUT_OFF) {
        sim_faults_take_away(c, h->nodes, h->fate == FATE_LOSES_DISKS);
        return;
    }
    sim_run_for(c, SIM_MS); /* the new clients greet the nodes */
    cut_off(c, h);
}

/* Whether most of the partition's nodes are left, or spares can stand in. */
static bool must_go_on(const struct sim_cluster *c, const struct sherd_map *map,
                       const struct host *h, uint8_t key)
{
    const struct sherd_partition *p = &map->partitions[sim_partition_of(c, key)];
    unsigned left = c->nodes - sherd_slots_count(h->nodes), voters = 0;

    for (uint8_t slot = 0; slot < sherd_partition_slots(p); slot++)
        voters += !(h->nodes >> p->node[slot] & 1);
    if (voters >= sherd_partition_quorum(p).q || 2 * left > c->nodes) return true;
    /* With half of the nodes, a decision record may lie in a partition that has lost most of its
     * own. */
    return 2 * left == c->nodes && !c->has_transactions && 2 * voters > sherd_partition_slots(p) &&
           sherd_partition_slots(p) - voters < sherd_partition_quorum(p).r;
}

static void expect(struct sim_cluster *c, enum history_kind kind, uint8_t key, uint64_t until_us)
{
    const struct sim_op *o;

    do {
        o = sim_load_ask(&c->client[0], kind, key, CALL_US);
        while (o && !o->over && !c->world.failed)
            sim_run_for(c, SIM_MS);
        if (!o || o->op.outcome == SHERD_OK || o->op.outcome == SHERD_NOT_FOUND) return;
        sim_run_for(c, AGAIN_US); /* else quick refusals would fill the history, and end the test */
    } while (!c->world.failed && o->op.outcome != SHERD_LOST && c->world.now_us < until_us);
    sim_fail(&c->world, "without a host, key %u: call %d ends with %s", key, kind,
             sherd_outcome_name(o->op.outcome));
}

/* A client of a host that is cut off must not read what the others have overwritten. */
static void use_keys(struct sim_cluster *c, const struct sherd_map *map, const struct host *h)
{
    uint64_t until_us = c->world.now_us + GOES_ON_US;

    for (uint8_t key = 0; key < c->keys && !c->world.failed; key++) {
        if (!must_go_on(c, map, h, key)) continue;
        if (sim_below(&c->world, 2) == 0) expect(c, HISTORY_GET, key, until_us);
        expect(c, HISTORY_SET, key, until_us);
        sim_load_offer(&c->client[h->client], HISTORY_GET, key, CALL_US);
        c->counts->went_on++;
    }
}

/* In a large store, rebuilds and scans take far longer than writes may pause. */
static void use_keys_without_daemons(struct sim_cluster *c, const struct sherd_map *map,
                                     const struct host *h)
{
    uint64_t until_us = c->world.now_us + GOES_ON_US + CALL_US;

    for (uint8_t i = 0; i < c->nodes; i++)
        c->node[i].daemon.frozen_until_us = until_us;
    use_keys(c, map, h);
    if (c->world.now_us < until_us) sim_run_for(c, until_us - c->world.now_us);
}

/* As many as the code allows, or as are left beyond k where the host was marked out. */
static uint8_t further_losses(const struct sim_cluster *c, const struct host *h)
{
    const struct sherd_map *map = c->keeper.file->map;
    int most = c->nodes - sherd_slots_count(h->nodes);

    for (const struct sherd_partition *p = map->partitions; p < map->partitions + c->partitions;
         p++)
        most = p->open_count > 1 ? 0 : MIN(most, sherd_slots_count(p->voters) - p->k);
    return (uint8_t)most;
}

static bool is_any_absent_awaited(const struct sim_cluster *c, const struct host *h)
{
    for (uint8_t key = 0; key < c->keys; key++)
        if (!must_go_on(c, c->keeper.file->map, h, key)) return true;
    return c->config.code.k <= c->config.code.m && c->keeper.machine.due_ms != 0;
}

static void bring_back(struct sim_cluster *c)
{
    memset(c->network.cut_until_us, 0, sizeof(c->network.cut_until_us));
    for (uint8_t i = 0; i < c->nodes; i++)
        c->node[i].full_until_us = 0;
    sim_faults_return(c);
}

/* Two copies, both needed for a write, on more nodes. A draining node is not waited for. */
static bool uses_stand_ins(const struct sherd_map *map)
{
    const struct sherd_namespace *ns = map->namespaces.list;

    for (uint16_t i = 0; i < map->node_count; i++)
        if (map->nodes[i].state != SHERD_NODE_ACTIVE) return false;
    return ns->k == 1 && ns->m == 1 && sherd_namespace_min_shards(ns) == 2 && map->node_count > 2;
}

/* The host may return, and others restart in turn. At any moment of that,
 * any one node may lose its disk. Returns whether one has. */
static bool restart_in_turn(struct sim_cluster *c, const struct sherd_map *map, struct host h)
{
    for (uint64_t left = sim_below(&c->world, 4); left > 0; left--) {
        bring_back(c);
        h.nodes = 0;
        sim_run_for(c,
                    sim_below(&c->world, sim_below(&c->world, 2) == 0 ? SIM_SECOND : 20 * SIM_MS));
        if (sim_below(&c->world, 2) == 0) break;
        h.nodes = draw_nodes(c, 1, 0);
        write_until_the_end(c);
        sim_faults_take_away(c, h.nodes, false);
        use_keys(c, map, &h);
    }
    if (sim_below(&c->world, 3) == 0) return false;
    write_until_the_end(c);
    c->counts->further++;
    sim_faults_take_away(c, draw_nodes(c, 1, h.nodes), true);
    if (sim_below(&c->world, 2) == 0) sim_faults_bring_back(c, c->away & ~h.nodes);
    sim_run_for(c, sim_below(&c->world, 16) == 0 ? OVERDUE_US : sim_below(&c->world, CALL_US));
    return true;
}

static void expect_same_holders(struct sim_cluster *c, const struct sherd_map *before)
{
    for (uint16_t i = 0; i < c->partitions; i++) {
        const struct sherd_partition *p = &c->keeper.file->map->partitions[i];

        if (memcmp(p->incarnation, before->partitions[i].incarnation, sizeof(p->incarnation)) != 0)
            sim_fail(&c->world, "restarts have moved the data of partition %u", i);
    }
}

void sim_host_lose(struct sim_cluster *c)
{
    const struct sherd_map *map = c->keeper.file->map;
    uint8_t m = c->config.code.m;
    uint8_t count = sim_below(&c->world, 4) != 0 ? m : (uint8_t)(1 + sim_below(&c->world, m));
    struct host h = {.fate = (enum fate)sim_below(&c->world, FATE_COUNT),
                     .nodes = draw_nodes(c, count, 0),
                     .client = (uint8_t)(c->clients - 1)};

    if (c->lossy || m == 0) return;
    c->counts->hosts++;
    c->accepts_no_loss = true;
    write_until_the_end(c);
    strike(c, &h);
    if (h.fate == FATE_LOSES_DISKS && sim_below(&c->world, 2) == 0) {
        sim_faults_return(c);
        h.nodes = 0;
    }
    if (sim_below(&c->world, 8) == 0)
        use_keys_without_daemons(c, map, &h);
    else
        use_keys(c, map, &h);

    bool has_stand_ins = uses_stand_ins(map) && h.fate != FATE_LOSES_DISKS;
    bool only_restarted = has_stand_ins && !restart_in_turn(c, map, h);

    if (!has_stand_ins && h.fate != FATE_LOSES_DISKS && sim_below(&c->world, 2) == 0) {
        sim_run_for(c, sim_below(&c->world, GOES_ON_US));
        if (!is_any_absent_awaited(c, &h)) {
            c->counts->further += further_losses(c, &h) != 0;
            sim_faults_take_away(c, draw_nodes(c, further_losses(c, &h), h.nodes), true);
        }
    }
    bring_back(c);
    sim_run_for(c, UINT64_C(10) * SIM_MS); /* what dead clients have sent may still be on its way */
    sim_settle(c);
    c->accepts_no_loss = false;
    if (only_restarted) expect_same_holders(c, map);
    if (c->lossy) sim_fail(&c->world, "the loss of a host was taken for more than the code bears");
}
