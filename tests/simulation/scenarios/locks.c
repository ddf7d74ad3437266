#include "tests/simulation/scenarios/locks.h"

#include "tests/simulation/actors/engine.h"
#include "tests/simulation/actors/load.h"
#include "tests/simulation/faults/faults.h"
#include "tests/simulation/network.h"
#include "tests/simulation/scenarios/transactions.h"

enum {
    OWNER = 0, /* of the clients */
    PASSER = 1,
    MOMENT_US = 20 * SIM_MS,
    CALL_US = 100 * SIM_MS,
    EPOCH_US = 400 * SIM_MS,          /* from a loss to the epoch that follows it, mostly */
    LEARN_US = 600 * SIM_MS,          /* ... to the map that admits the learner */
    PASS_US = EPOCH_US + 2 * CALL_US, /* ... until the set and the get are over */
};

static const struct sherd_partition *partition_of(const struct sim_cluster *c)
{
    return &c->keeper.file->map->partitions[sim_partition_of(c, 0)];
}

static void forget(struct sim_cluster *c, uint8_t slot)
{
    sim_faults_forget(c, (uint8_t)partition_of(c)->node[slot], sim_partition_of(c, 0));
}

/* They would rebuild, or end the transaction. */
static void pause_daemons_for(struct sim_cluster *c, uint64_t time_us)
{
    for (uint8_t node = 0; node < c->nodes; node++)
        c->node[node].daemon.frozen_until_us = c->world.now_us + time_us;
}

static void set(void *client, uint64_t key)
{
    sim_load_offer(client, HISTORY_SET, (uint8_t)key, CALL_US);
}

static void get(void *client, uint64_t key)
{
    sim_load_offer(client, HISTORY_GET, (uint8_t)key, CALL_US);
}

/* Often the most that a partition goes on with: values may be lost by that. */
static uint8_t draw_learners(struct sim_cluster *c, struct sherd_quorum quorum)
{
    uint8_t most = quorum.n - quorum.r;

    return sim_below(&c->world, 2) == 0 ? most : (uint8_t)sim_below(&c->world, most + 1u);
}

static void lose_and_pass(void *context, uint64_t losses)
{
    struct sim_cluster *c = context;

    pause_daemons_for(c, PASS_US);
    for (uint8_t slot = 0; slot < losses; slot++)
        forget(c, slot);
    sim_after(&c->world, EPOCH_US, set, &c->client[PASSER], 0);
    sim_after(&c->world, EPOCH_US + CALL_US, get, &c->client[PASSER], 1);
}

static void learn(void *context, uint64_t slot)
{
    struct sim_cluster *c = context;

    forget(c, (uint8_t)slot);
    c->node[partition_of(c)->node[slot]].daemon.frozen_until_us = 0;
}

/* Voters get the PREPARE when learners have been rebuilt, and just before the map that admits
 * these. One learner in four is never rebuilt. */
static void hasten_learners(struct sim_cluster *c)
{
    const struct sherd_partition *p = partition_of(c);

    for (uint8_t slot = 0; slot < sherd_partition_slots(p); slot++) {
        uint8_t node = (uint8_t)p->node[slot];

        if (sherd_slots_has(p->voters, slot)) {
            sim_network_hold(c, SIM_CLIENT + OWNER, node, LEARN_US);
            sim_network_hold(c, SIM_KEEPER, node, LEARN_US + MOMENT_US);
        } else if (sim_below(&c->world, 4) != 0) {
            sim_after(&c->world, MOMENT_US, learn, c, slot);
        }
    }
}

static uint64_t late_us_of(bool has_learners)
{
    uint64_t prepared_us = has_learners ? LEARN_US + CALL_US : MOMENT_US;

    return prepared_us + PASS_US;
}

/* The highest voters do not get it. */
static void prepare(void *context, uint64_t has_learners)
{
    struct sim_cluster *c = context;
    const struct sherd_partition *p = partition_of(c);
    struct sherd_quorum quorum = sherd_partition_quorum(p);
    uint64_t late_us = late_us_of(has_learners);
    uint64_t held = quorum.q + (uint64_t)(sim_below(&c->world, 4) == 0);

    if (!sim_client_is_running(&c->client[OWNER]) || p->lost) return;
    sim_client_take_map(&c->client[OWNER], c->keeper.file);
    for (uint64_t slot = held; slot < quorum.n; slot++)
        sim_network_cut(c, SIM_CLIENT + OWNER, (uint8_t)p->node[slot], late_us - CALL_US);
    pause_daemons_for(c, late_us);
    if (has_learners) hasten_learners(c);
    sim_transaction_set_all(&c->client[OWNER], late_us);
    sim_after(&c->world, late_us - PASS_US, lose_and_pass, c, sim_below(&c->world, quorum.q));
}

uint64_t sim_locks_thin_out(struct sim_cluster *c)
{
    struct sherd_quorum quorum = sherd_partition_quorum(partition_of(c));
    uint8_t learners = sim_below(&c->world, 2) == 0 ? 0 : draw_learners(c, quorum);
    uint64_t before_us = learners != 0 ? EPOCH_US : 0;

    pause_daemons_for(c, before_us + MOMENT_US);
    for (uint8_t slot = quorum.n - learners; slot < quorum.n; slot++)
        forget(c, slot);
    sim_after(&c->world, before_us, prepare, c, learners != 0);
    return before_us + late_us_of(learners != 0) + CALL_US;
}
