#include "tests/simulation/faults/clocks.h"

#include <stdlib.h>

#include "tests/simulation/actors/engine.h"
#include "tests/simulation/actors/load.h"
#include "tests/simulation/faults/faults.h"
#include "tests/simulation/scenarios/transactions.h"
#include "tests/simulation/story.h"

enum {
    DAY_MS = 86400000,
    ANSWER_US = 10 * SIM_MS, /* in the calm all answers have come by then */
    CALL_US = 20 * SIM_SECOND,
};

static const uint64_t ping_id = UINT64_C(1) << 63;

/* It begins anywhere, as each machine's does. */
static uint64_t monotonic_us(const struct sim_client *cl)
{
    return cl->cluster->world.now_us + cl->address * UINT64_C(77777777777);
}

static void set_skew(struct sim_client *cl, int64_t skew_ms)
{
    struct sim_cluster *c = cl->cluster;

    if (skew_ms > c->ahead_ms) c->ahead_ms = skew_ms;
    if (skew_ms < cl->skew_ms) c->clock_set_order = c->world.order;
    cl->skew_ms = skew_ms;
}

struct sherd_request sim_clocks_ping(const struct sim_client *cl)
{
    return (struct sherd_request){
        .kind = SHERD_PING, .id = ping_id | monotonic_us(cl), .shard_frame = -1};
}

void sim_clocks_take_pong(struct sim_client *cl, uint8_t node, const struct sherd_answer *pong)
{
    struct sim_time *t = &cl->time;
    struct sherd_node_clock clocks[SIM_NODES_MAX];
    uint64_t now_us = monotonic_us(cl);
    uint64_t asked_us = pong->id & ~ping_id;
    size_t count = 0, absent = 0;

    /* A connection keeps its order, but the calm ends a pause without delivering what it held. */
    if (cl->cluster->calm && asked_us < t->answered_us[node]) return;
    t->answered_us[node] = asked_us;
    sherd_node_clock_read(&t->nodes[node], pong->body, asked_us, now_us);
    for (uint8_t i = 0; i < cl->cluster->nodes; i++) {
        if (t->nodes[i].read_us == 0) continue;
        if (cl->connected[i])
            clocks[count++] = t->nodes[i];
        else
            absent++;
    }
    sherd_cluster_time_update(&t->estimate, clocks, count, absent);
    if (t->is_misled) return;
    set_skew(cl, (int64_t)sherd_cluster_time_ms(&t->estimate, now_us) -
                     (int64_t)sim_wall_ms(cl->cluster, 0));
}

void sim_clocks_mislead(struct sim_client *cl, int64_t skew_ms)
{
    cl->time.is_misled = true;
    set_skew(cl, skew_ms);
}

static bool is_frozen(const struct sim_node *n, uint16_t partition, struct sherd_ballot b)
{
    return sherd_ballot_freezes(b, n->states[partition].epoch, sim_wall_ms(n->cluster, n->skew_ms));
}

void sim_clocks_report_frozen(const struct sim_node *n, uint8_t *bits)
{
    const struct sim_cluster *c = n->cluster;

    for (uint8_t key = 0; c->ahead_ms > SHERD_CLOCK_AHEAD_MAX_MS && key < c->names; key++) {
        const struct sherd_record *r = &n->cells[key].record;
        uint16_t i = sim_partition_of(c, key);

        if (is_frozen(n, i, n->states[i].floor) || is_frozen(n, i, r->promised) ||
            is_frozen(n, i, r->refused) ||
            (r->count > 0 && is_frozen(n, i, r->entries[r->count - 1].ballot)))
            bits[i / 8] |= (uint8_t)(1U << i % 8);
    }
}

static void run_for(struct sim_cluster *c, uint64_t time_us)
{
    uint64_t until_us = c->world.now_us + time_us;

    while (!c->world.failed && sim_world_step(&c->world, until_us))
        c->counts->events++;
}

/* Sets the clocks of the first `count` nodes. Everybody has heard of it afterwards. */
static void set_clocks(struct sim_cluster *c, uint8_t count, int64_t skew_ms)
{
    sim_trace(&c->world, "the clocks of %u nodes are set to %+lld ms", count, (long long)skew_ms);
    if (skew_ms > c->ahead_ms) c->ahead_ms = skew_ms;
    for (uint8_t i = 0; i < count; i++)
        c->node[i].skew_ms = skew_ms;
    for (uint8_t i = 0; i < c->nodes; i++)
        sim_client_ask_time(&c->node[i].daemon);
    for (uint8_t i = 0; i < c->clients; i++) {
        c->client[i].time.is_misled = false;
        sim_client_ask_time(&c->client[i]);
    }
    run_for(c, ANSWER_US);
}

static void expect_time(struct sim_cluster *c, int64_t skew_ms)
{
    for (uint8_t i = 0; i < c->clients; i++)
        if (llabs(c->client[i].skew_ms - skew_ms) > 100)
            sim_fail(&c->world, "%s is %lld ms off the cluster's time",
                     sim_who(c->client[i].address).text,
                     (long long)(c->client[i].skew_ms - skew_ms));
}

static enum sherd_outcome call_once(struct sim_cluster *c, enum history_kind kind, uint8_t key)
{
    const struct sim_op *o = sim_load_ask(&c->client[0], kind, key, CALL_US);

    while (o && !o->over && !c->world.failed)
        run_for(c, SIM_MS);
    return o ? o->op.outcome : SHERD_OK;
}

static void call(struct sim_cluster *c, enum history_kind kind, uint8_t key)
{
    enum sherd_outcome outcome = call_once(c, kind, key);

    /* The protocol allows UNCERTAIN even in the calm (PROTOCOL 3.3): a server that finishes the key
     * may see the write and supersede it. And on links without order, the answer to an ABORT can
     * overtake the NACK that proves the write dead. */
    if (outcome == SHERD_UNCERTAIN) outcome = call_once(c, kind, key);
    if (outcome == SHERD_OK || outcome == SHERD_NOT_FOUND) return;
    sim_fail(&c->world, "after the clocks were set, key %u: call %d ends with %s", key, kind,
             sherd_outcome_name(outcome));
}

static void leave_undecided(struct sim_cluster *c)
{
    struct sim_client *cl = &c->client[0];

    if (c->has_transactions && sim_below(&c->world, 4) != 0)
        sim_transaction_set_all(cl, 0);
    else
        sim_load_ask(cl, HISTORY_SET, 0, CALL_US);
    run_for(c, sim_below(&c->world, 800));
    sim_faults_restart_client(cl);
    run_for(c, ANSWER_US);
}

void sim_clocks_go_ahead_and_back(struct sim_cluster *c)
{
    /* The judges of these assume that no clock is minutes off. */
    if (c->expiry || c->uploads || c->config.namespaces || c->lossy) return;
    set_clocks(c, c->nodes, 0);
    if (c->nodes >= 3) set_clocks(c, 1, -DAY_MS);
    expect_time(c, 0);
    set_clocks(c, c->nodes, DAY_MS);
    expect_time(c, DAY_MS);
    for (uint8_t key = 0; key < c->keys; key++)
        call(c, sim_below(&c->world, 2) == 0 ? HISTORY_SET : HISTORY_REMOVE, key);
    if (sim_below(&c->world, 2) == 0) { /* tombstones go, and leave their floors in the future */
        set_clocks(c, c->nodes, DAY_MS + 2 * SHERD_FLOOR_BEHIND_MS);
        run_for(c, 2 * (uint64_t)SIM_SECOND);
    }
    leave_undecided(c);
    set_clocks(c, c->nodes, 0);
    expect_time(c, 0);
    for (uint8_t key = 0; key < c->keys; key++) {
        if (sim_below(&c->world, 2) == 0) call(c, HISTORY_GET, key);
        call(c, HISTORY_SET, key);
    }
    c->counts->set_back++;
}
