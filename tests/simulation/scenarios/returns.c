#include "tests/simulation/scenarios/returns.h"

#include <string.h>
#include <sys/param.h>

#include "tests/simulation/faults/faults.h"
#include "tests/simulation/scenarios/audit.h"

static constexpr uint64_t AWAY_US = UINT64_C(600) * SIM_SECOND;

/* Cuts a node off until it is marked out of key 0's partition. False: the others cannot go on. */
static bool mark_out(struct sim_cluster *c, uint8_t node)
{
    uint64_t until_us = c->world.now_us + 2 * (uint64_t)c->vacate_ms * SIM_MS + SIM_SCAN_US;
    uint16_t index = sim_partition_of(c, 0);

    sim_audit_cut_off(c, node, AWAY_US);
    while (!c->world.failed && c->world.now_us < until_us) {
        sim_run_for(c, SIM_MS);
        if (sherd_partition_slot_of(&c->keeper.file->map->partitions[index], node) < 0) return true;
    }
    return false;
}

void sim_returns_salvage(struct sim_cluster *c)
{
    uint16_t index = sim_partition_of(c, 0);
    const struct sherd_partition p = c->keeper.file->map->partitions[index];
    uint8_t out = (uint8_t)(1 + sim_below(&c->world, p.m)), left = (uint8_t)(p.k + p.m - out);
    struct sherd_quorum quorum = sherd_quorum_of(left, p.k, p.m);
    uint8_t wiped = (uint8_t)(left - p.k + 1);

    if (c->cache || c->partitions != c->default_partitions || c->nodes != p.k + p.m || c->expiry ||
        c->undone)
        return;
    if (wiped >= quorum.q || wiped > p.m) wiped = 0;
    if (c->has_transactions && c->vacate_ms > 10000) return; /* their judge needs tombstones */
    sim_ask(c, HISTORY_GET, 0, 0);                           /* brings the client the newest map */
    sim_ask(c, HISTORY_SET, 0, 0);
    if (c->keys > 1) sim_ask(c, HISTORY_SET, 1, 0);
    sim_settle(c);
    if (c->world.failed) return;
    for (uint8_t slot = 0; slot < out; slot++)
        if (!mark_out(c, (uint8_t)p.node[slot])) wiped = 0;
    if (c->keys > 1) sim_call(c, HISTORY_REMOVE, 1);
    c->idle = c->config.seed % 64 < 32 && !c->has_transactions;
    sim_run_for(c, c->idle ? 130 * (uint64_t)SIM_SECOND : SIM_SECOND); /* tombstones go */
    c->idle = false;
    sim_run_for(c, SIM_SCAN_US);
    if (c->keeper.file->map->partitions[index].open_count > 1) wiped = 0;
    for (uint8_t slot = out; slot < out + wiped; slot++)
        sim_faults_forget(c, (uint8_t)p.node[slot], index);
    c->accepts_no_loss = true;
    sim_run_for(c, sim_below(&c->world, SIM_SECOND));
    memset(c->network.cut_until_us, 0, sizeof(c->network.cut_until_us));
    sim_settle(c);
    c->accepts_no_loss = false;

    const struct sim_op *o = c->world.failed ? NULL : sim_call(c, HISTORY_GET, 0);
    if (o && o->op.outcome != SHERD_OK)
        sim_fail(&c->world, "key 0 has k shards on returned nodes, and a get ends with %s",
                 sherd_outcome_name(o->op.outcome));
}

static void expect_get(struct sim_cluster *c, enum sherd_outcome outcome, const char *when)
{
    const struct sim_op *o = c->world.failed ? NULL : sim_call(c, HISTORY_GET, 0);

    if (o && o->op.outcome != outcome)
        sim_fail(&c->world, "%s, a get of key 0 ends with %s", when,
                 sherd_outcome_name(o->op.outcome));
}

static void rot(struct sim_cluster *c, uint16_t node)
{
    struct sherd_entry *e = &c->node[node].cells[0].record.entries[0];

    e->has_shard = false;
    e->shard = (struct sherd_bytes){NULL, 0};
    c->lossy = true;
}

/* Each of the nodes of the first `count` slots is rebuilt before the next is back. */
static void return_in_turn(struct sim_cluster *c, const struct sherd_partition *p, uint8_t count)
{
    for (uint8_t back = 1; back < count; back++) {
        memset(c->network.cut_until_us, 0, sizeof(c->network.cut_until_us));
        for (uint8_t slot = back; slot < count; slot++)
            sim_audit_cut_off(c, (uint8_t)p->node[slot], AWAY_US);
        sim_run_for(c, SIM_SCAN_US);
    }
}

/* Whether the voters that stay need no read lease, or are enough to get it. */
static bool can_be_read(const struct sim_cluster *c, const struct sherd_partition *p, uint8_t out)
{
    uint8_t left = (uint8_t)(c->nodes - out);

    return 2 * left >= c->nodes ||
           !sherd_quorum_needs_lease(sherd_quorum_of(left, p->k, p->m), c->nodes);
}

static bool overwrite(struct sim_cluster *c)
{
    const struct sim_op *o = sim_call(c, HISTORY_SET, 0);

    return o && o->op.outcome == SHERD_OK;
}

/* A spare has taken the slot for good when the node with the missing shard returns. */
static void return_without_slot(struct sim_cluster *c, const struct sherd_partition *p)
{
    if (mark_out(c, (uint8_t)p->node[0])) {
        for (uint8_t slot = 1; slot <= p->m; slot++)
            rot(c, p->node[slot]);
        sim_run_for(c, (uint64_t)c->vacate_ms * SIM_MS + 2 * (uint64_t)SIM_SCAN_US);
        expect_get(c, SHERD_LOST, "without k shards");
    }
    memset(c->network.cut_until_us, 0, sizeof(c->network.cut_until_us));
    sim_settle(c);
    expect_get(c, SHERD_OK, "with the missing shard on a node without a slot");
}

void sim_returns_revive(struct sim_cluster *c)
{
    const struct sherd_partition p = c->keeper.file->map->partitions[sim_partition_of(c, 0)];
    uint8_t out = (uint8_t)(1 + sim_below(&c->world, p.m));
    uint8_t lacking = (uint8_t)(1 + sim_below(&c->world, MIN(out, p.k))); /* of k shards */
    bool are_out = true, stays_lost = false;

    if (c->cache || c->partitions != c->default_partitions || c->expiry || c->uploads ||
        c->undone || (c->has_transactions && c->vacate_ms > 10000))
        return;
    if (!can_be_read(c, &p, out)) return;
    sim_ask(c, HISTORY_GET, 0, 0); /* brings the client the newest map */
    sim_ask(c, HISTORY_SET, 0, 0);
    sim_settle(c);
    if (c->history[0].count + 8 > SIM_HISTORY_MAX) return;
    if (c->nodes > p.k + p.m) {
        return_without_slot(c, &p);
        return;
    }
    for (uint8_t slot = 0; slot < out; slot++)
        are_out &= mark_out(c, (uint8_t)p.node[slot]);
    if (are_out && sim_below(&c->world, 4) == 0) { /* those that return have an older value */
        stays_lost = overwrite(c);
        are_out = stays_lost;
        lacking = p.k;
    }
    sim_run_for(c, SIM_SCAN_US);
    if (are_out) {
        for (uint8_t slot = out; slot < p.m + lacking; slot++)
            rot(c, p.node[slot]);
        expect_get(c, SHERD_LOST, "without k shards");
    }
    if (are_out && sim_below(&c->world, 4) == 0 && overwrite(c)) stays_lost = false;
    if (are_out && sim_below(&c->world, 2) == 0) return_in_turn(c, &p, out);
    memset(c->network.cut_until_us, 0, sizeof(c->network.cut_until_us));
    sim_settle(c);
    if (stays_lost)
        expect_get(c, SHERD_LOST, "with the shards of an older value back");
    else
        expect_get(c, SHERD_OK, "with the missing shards back");
}
