#include "tests/simulation/faults/losses.h"

#include <sys/param.h>

#include "coord/map/decision.h"

bool sim_losses_is_intact(const struct sim_cluster *c, uint16_t partition,
                          const struct sherd_partition *p, const struct sherd_epoch *x,
                          uint8_t slot)
{
    if (p->incarnation[slot] != x->incarnation[slot]) return false;

    uint16_t node = p->node[slot]; /* after a move, not the one that voted in `x` */
    const struct sim_node *n = &c->node[node];
    const struct sherd_partition_state *state = &n->states[partition];

    if (!sherd_map_descends(c->keeper.file->map, n->all.term, n->all.version)) return false;
    if (n->all.version >= x->epoch)
        return sherd_partition_state_stored(state) == x->incarnation[slot];
    /* It has yet to seal the map that began this epoch, and is still the life that is named there.
     */
    return sim_map_find(c, x->epoch)->nodes[node].incarnation == n->incarnation &&
           state->forgotten != x->incarnation[slot];
}

/* A takeover may need the node that voted as a witness, also after it has handed its slot over. */
static bool lacks_witness(const struct sim_cluster *c, const struct sherd_epoch *x, uint8_t slot)
{
    const struct sim_node *n = &c->node[x->node[slot]];

    return c->config.takeover &&
           (sim_map_find(c, x->epoch)->nodes[n->id].incarnation != n->incarnation ||
            !sherd_map_descends(c->keeper.file->map, n->all.term, n->all.version));
}

/* How many more voters of `x` may lose their state before a value is lost (PROTOCOL 9.2); negative:
 * too many have. A value without parity needs them all. */
static int to_spare(const struct sim_cluster *c, uint16_t partition,
                    const struct sherd_partition *p, const struct sherd_epoch *x)
{
    struct sherd_quorum quorum = sherd_epoch_quorum(p, x);
    int left = c->was_lenient ? sherd_quorum_losses(quorum) : quorum.n - quorum.k;

    if (c->shed) left = 0;
    for (uint32_t rest = x->voters; rest; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        bool rots = c->weather.rot != 0 && p->node[slot] == c->weather.rotten;
        if (rots || !sim_losses_is_intact(c, partition, p, x, slot) || lacks_witness(c, x, slot))
            left--;
    }
    return left;
}

/* The slot whose votes the node may inherit before the keeper hears of its loss, or -1. */
static int inherits(const struct sherd_partition *p, uint8_t node)
{
    return p->move.frozen_in != 0 && p->move.target == node ? p->move.slot : -1;
}

/* A node that has handed its slot over matters only as a witness in a takeover. */
static bool is_voter(const struct sim_cluster *c, const struct sherd_partition *p,
                     const struct sherd_epoch *x, uint8_t node)
{
    for (uint32_t rest = x->voters; rest; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        bool is_kept = x->incarnation[slot] == p->incarnation[slot];

        if (is_kept && p->node[slot] == node) return true;
        if (x->node[slot] == node && (!is_kept || c->config.takeover)) return true;
    }
    return inherits(p, node) >= 0;
}

enum sim_danger sim_losses_danger_there(const struct sim_cluster *c, uint16_t partition,
                                        uint8_t node)
{
    const struct sherd_partition *p = &c->keeper.file->map->partitions[partition];
    enum sim_danger danger = SIM_SAFE;
    uint8_t intact = 0;

    for (uint32_t j = 0; j < p->open_count; j++)
        if (is_voter(c, p, &p->open[j], node) && to_spare(c, partition, p, &p->open[j]) < 1)
            danger = SIM_LOSSY;
    for (uint32_t rest = p->voters; rest; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        if (p->node[slot] != node && inherits(p, node) != slot &&
            sim_losses_is_intact(c, partition, p, &p->open[p->open_count - 1], slot))
            intact++;
    }
    if (intact >= p->k) return danger;
    return c->weather.ruin ? SIM_LOSSY : SIM_FORBIDDEN;
}

enum sim_danger sim_losses_danger_of(const struct sim_cluster *c, uint8_t node)
{
    enum sim_danger worst = SIM_SAFE;

    for (uint16_t i = 0; i < c->partitions; i++) {
        enum sim_danger danger = sim_losses_danger_there(c, i, node);
        if (danger > worst) worst = danger;
    }
    return worst;
}

/* Nothing that was written before may be read once the loss is accepted; when that is, nobody says.
 */
static void begin_anew(struct sim_cluster *c, uint16_t partition, uint64_t version)
{
    c->lossy = true;
    c->lost_version[partition] = version;
    c->counts->ruins++;
    for (uint8_t key = 0; key < c->keys; key++)
        if (sim_partition_of(c, key) == partition)
            history_add(&c->history[key], HISTORY_LOSS, c->world.order);
    for (uint8_t record = c->keys; record < c->names; record++)
        if (sim_partition_of(c, record) == partition) c->undone = true;
}

/* Voters of the oldest open epoch that have not their memory. */
static uint8_t count_lost(const struct sim_cluster *c, uint16_t partition,
                          const struct sherd_partition *p)
{
    const struct sherd_epoch *x = &p->open[0];
    uint8_t lost = 0;

    for (uint32_t rest = x->voters; rest; rest &= rest - 1)
        if (!sim_losses_is_intact(c, partition, p, x, sherd_slots_first(rest))) lost++;
    return lost;
}

/* Whether, in a clean partition, so many voters have their memory that each value that q of them
 * hold is met, and k shards are there. */
static bool can_be_traced(const struct sim_cluster *c, uint16_t partition,
                          const struct sherd_partition *p)
{
    struct sherd_quorum quorum = sherd_epoch_quorum(p, &p->open[0]);

    return p->open_count == 1 && quorum.n - count_lost(c, partition, p) >= quorum.r;
}

static bool ends_takeover(const struct sherd_map *map)
{
    return map->term_before != 0 && map->version == map->term + 1u;
}

/* Whether a takeover ends here that may have known no live epoch of the partition. */
static bool was_in_doubt(const struct sim_cluster *c, const struct sherd_map *map,
                         const struct sherd_partition *p)
{
    return ends_takeover(map) && p->open[0].epoch > sim_map_find(c, map->term)->live;
}

/* Whether so many nodes have lost their state that they could have gone on alone before. With the
 * keeper's file gone too, nobody can know that they have not (PROTOCOL 10). */
static bool lacks_witnesses(const struct sim_cluster *c, const struct sherd_map *map, uint16_t i)
{
    const struct sherd_partition *p = &map->partitions[i];
    unsigned intact = 0;

    for (uint8_t node = 0; node < c->nodes; node++)
        intact += c->node[node].incarnation == sim_map_find(c, map->term)->nodes[node].incarnation;
    for (const struct sherd_epoch *x = p->open; x < p->open + p->open_count; x++) {
        struct sherd_quorum quorum = sherd_epoch_quorum(p, x);
        int witnesses = 0;

        for (uint32_t rest = x->voters; rest; rest &= rest - 1)
            witnesses += sim_losses_is_intact(c, i, p, x, sherd_slots_first(rest)) &&
                         !lacks_witness(c, x, sherd_slots_first(rest));
        if (witnesses < quorum.r ||
            (witnesses < quorum.q && sherd_quorum_needs_lease(quorum, c->nodes) &&
             2 * intact < c->nodes))
            return true;
    }
    return false;
}

static bool may_be_given_up(const struct sim_cluster *c, const struct sherd_map *map, uint16_t i)
{
    const struct sherd_partition *p = &map->partitions[i];

    if (sherd_map_is_fence(map)) return true; /* that only repeats a map */
    if (ends_takeover(map) && p->k <= p->m && lacks_witnesses(c, map, i)) return true;
    /* For a new namespace that may take fewer losses than its code bears (PROTOCOL 10). */
    if (was_in_doubt(c, map, p))
        return c->lossy || (i >= c->default_partitions && count_lost(c, i, p) >= p->k);
    return c->lossy && !can_be_traced(c, i, p);
}

/* Where parity goes, a learner may have the only copy of a data shard. It need not have lost that
 * after the SHED: one may be on its way. */
static void note_learners(struct sim_cluster *c, uint16_t partition,
                          const struct sherd_partition *p)
{
    for (uint8_t slot = 0; slot < p->k; slot++) {
        uint32_t *learner = &c->data_learner[partition][slot];

        if (*learner != 0 && *learner != p->incarnation[slot]) c->has_lost_data_learner = true;
        *learner = sherd_slots_has(p->learners, slot) ? p->incarnation[slot] : 0;
    }
    if (c->shed && c->has_lost_data_learner) c->lossy = true;
}

void sim_losses_judge_map(struct sim_cluster *c, const struct sherd_map *map)
{
    for (uint16_t i = 0; i < c->partitions; i++) {
        const struct sherd_partition *p = &map->partitions[i];
        bool is_lost = p->lost && p->k != 0; /* else no namespace has it */

        note_learners(c, i, p);
        for (uint32_t j = 0; j < p->open_count; j++)
            if (to_spare(c, i, p, &p->open[j]) < 0) c->lossy = true;
        if (is_lost && !c->lost[i] && !may_be_given_up(c, map, i))
            sim_fail(&c->world, "partition %u is given up, and too little was lost for it", i);
        if (is_lost && !c->lost[i]) begin_anew(c, i, map->version);
        c->counts->salvages += c->salvage[i] && !p->salvage && !is_lost && p->open_count > 1;
        c->lost[i] = is_lost;
        c->salvage[i] = p->salvage;
    }
}

void sim_losses_note_transaction(struct sim_cluster *c, uint8_t record, const struct sherd_map *map)
{
    uint64_t of_nodes = UINT64_MAX;

    for (uint8_t node = 0; node < c->nodes; node++)
        of_nodes = MIN(of_nodes, c->node[node].all.version);
    c->key[record].known_version = MAX(map->version, of_nodes);
}

void sim_losses_judge_transaction(struct sim_cluster *c, uint8_t key, struct sherd_ballot id)
{
    uint8_t name[SHERD_DECISION_KEY_BYTES];
    int record = sim_key_of(c, sherd_decision_key(id, name));

    SHERD_ASSERT(record >= 0);
    const struct sim_key *k = &c->key[record];
    if (!k->is_marked && c->lost_version[k->partition] <= k->known_version)
        sim_fail(&c->world, "key %u is called lost, for a transaction that began after the loss",
                 key);
}

void sim_losses_judge_write(const struct sim_op *o)
{
    struct sim_cluster *c = o->client->cluster;
    bool writes = o->op.goal == SHERD_GOAL_SET || o->op.goal == SHERD_GOAL_UPDATE;

    if (!writes || o->op.outcome != SHERD_OK || o->key >= c->keys ||
        o->client->address >= SIM_DAEMON || sherd_ballot_is_zero(o->op.attempt))
        return;

    const struct sherd_namespace *ns = sherd_namespaces_of_key(&o->op.map->namespaces, o->op.key);
    if (ns && sherd_slots_count(sherd_partition_counted(o->op.partition)) <
                  sherd_namespace_min_shards(ns))
        sim_fail(&c->world, "key %u: a write is acknowledged with too few shards", o->key);
}
