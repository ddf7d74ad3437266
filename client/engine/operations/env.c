#include "client/engine/operations/env.h"

#include "coord/base/assert.h"
#include "coord/membership/nodes.h"

enum { FAVOUR_US = 10000, SMALL_BYTES = 128 << 10 };

/* splitmix64 (Steele, Lea and Flood 2014): for backing off, nothing secret. */
static uint64_t next_random(struct sherd_env_builder *b)
{
    uint64_t z = (b->random_state += UINT64_C(0x9e3779b97f4a7c15));

    z = (z ^ (z >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
    z = (z ^ (z >> 27)) * UINT64_C(0x94d049bb133111eb);
    return z ^ (z >> 31);
}

/* A step out of these phases binds the newest map; the others look at the map bound to. */
static bool is_between_rounds(const struct sherd_operation *op)
{
    return op->phase == SHERD_PHASE_IDLE || op->phase == SHERD_PHASE_WAITING ||
           op->phase == SHERD_PHASE_COMPUTING || op->phase == SHERD_PHASE_QUEUEING;
}

static const struct sherd_map *map_of_step(const struct sherd_env_builder *b,
                                           const struct sherd_operation *op)
{
    return op->map && !is_between_rounds(op) ? op->map : b->current->map;
}

/* A node that has lost its state since the epoch began has no vote in it: the map does not know its
 * new life yet, or knows it, and has not begun the epoch that makes a learner of it. To count on
 * such nodes would send writes that can only get to the others, where they may look as if they were
 * complete: with m nodes lost the key would be, too, when the next epoch comes between
 * (PROTOCOL 7.8). */
static bool is_same_life(const struct sherd_map *map, const struct sherd_partition *p, uint8_t slot,
                         const struct sherd_peer *peer)
{
    return sherd_map_is_same_life(map, p->node[slot], p->incarnation[slot], peer->incarnation);
}

/* Who missed a straggler deadline is not waited for again, and not asked first; but a write does
 * not go without a quorum because of that. */
static bool counts_stragglers(const struct sherd_operation *op)
{
    bool writes = op->goal == SHERD_GOAL_SET || op->goal == SHERD_GOAL_UPDATE;

    return writes && is_between_rounds(op);
}

/* What a small read costs is its messages, and fewer nodes mean more reads in each. A large value
 * is read from its data shards, which need no decoding; so is one value alone. A cache counts how
 * often a value is read where its lowest slot is, and sheds parity. */
static bool shares_messages(const struct sherd_env_builder *b, const struct sherd_operation *op)
{
    const struct sherd_namespaces *all = &b->current->map->namespaces;
    const struct sherd_namespace *ns = sherd_namespaces_of_key(all, op->key);

    return b->flow->read_bytes <= SMALL_BYTES && b->pool->active_runs > 1 &&
           (!ns || ns->kind != SHERD_CACHE);
}

/* The same for all reads that begin within FAVOUR_US. */
static uint16_t first_node(const struct sherd_env_builder *b, const struct sherd_map *map)
{
    return (uint16_t)((b->timekeeper->client + b->peers->now_us / FAVOUR_US) % map->node_count);
}

/* Returns the slot whose node has the most requests to answer. All of them must be reachable. */
static uint8_t longest_queue(const struct sherd_env_builder *b, const struct sherd_partition *p,
                             uint32_t slots)
{
    uint8_t found = 0;
    size_t most = 0;

    for (; slots != 0; slots &= slots - 1) {
        uint8_t slot = sherd_slots_first(slots);
        const struct sherd_peer *peer = sherd_peers_of(b->peers, p->node[slot]);
        size_t waiting = peer->unanswered + peer->queued_count;

        if (waiting < most) continue;
        most = waiting;
        found = slot;
    }
    return found;
}

/* Where answers wait in queues, a read joins the shortest ones, so that no link runs dry. */
static uint32_t favoured_of(const struct sherd_env_builder *b, const struct sherd_map *map,
                            const struct sherd_partition *p, uint32_t prompt)
{
    uint32_t slots = p->voters & prompt;

    if (!sherd_hedge_sees_queues(b->hedge))
        return sherd_reader_favoured(p, prompt, first_node(b, map));
    while (sherd_slots_count(slots) > sherd_partition_quorum(p).r)
        slots &= ~sherd_slot(longest_queue(b, p, slots));
    return slots;
}

static bool are_all_well(const struct sherd_env_builder *b)
{
    if (!b->current->map || b->current->ref->has_earlier_lives) return false;
    for (uint16_t node = 0; node < b->current->map->node_count; node++) {
        if (!sherd_map_counts_node(b->current->map, node)) continue;

        const struct sherd_peer *peer = sherd_peers_of(b->peers, node);
        if (!sherd_peer_is_reachable(peer, false) || peer->slow || peer->overdue || peer->is_busy ||
            peer->incarnation != b->current->map->nodes[node].incarnation)
            return false;
    }
    return true;
}

void sherd_env_builder_survey(struct sherd_env_builder *b) { b->are_all_well = are_all_well(b); }

void sherd_env_builder_stay_away(struct sherd_env_builder *b, struct sherd_ballot id)
{
    sherd_met_stay_away(&b->met, id, b->peers->now_us, next_random(b));
}

/* Returns the slots that reads had better avoid, since their nodes are overdue or busy. */
static uint32_t look_at_each(const struct sherd_env_builder *b, const struct sherd_map *map,
                             const struct sherd_partition *p, bool stragglers_too,
                             struct sherd_env *env)
{
    uint32_t avoided = 0;

    for (uint32_t rest = sherd_partition_holders(p); rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        const struct sherd_peer *peer = sherd_peers_of(b->peers, p->node[slot]);
        if (peer && peer->state == SHERD_PEER_READY && peer->late) env->late |= sherd_slot(slot);
        if (!sherd_peer_is_reachable(peer, true) || !is_same_life(map, p, slot, peer)) continue;
        if (peer->straggling) env->straggling |= sherd_slot(slot);
        if (peer->straggling && !stragglers_too) continue;
        env->reachable |= sherd_slot(slot);
        if (peer->slow) env->slow |= sherd_slot(slot);
        if (peer->overdue || peer->is_busy) avoided |= sherd_slot(slot);
    }
    return avoided;
}

/* Sets which slots of the key's partition can be reached, which are slow, and which late. */
static void look_at_nodes(const struct sherd_env_builder *b, const struct sherd_operation *op,
                          struct sherd_env *env)
{
    const struct sherd_map *map = map_of_step(b, op);
    const struct sherd_partition *p =
        map == op->map ? op->partition : sherd_map_find(map, op->key, op->key_hash);
    uint32_t avoided = 0, prompt;

    if (b->are_all_well && map == b->current->map)
        env->reachable = sherd_partition_holders(p);
    else
        avoided = look_at_each(b, map, p, counts_stragglers(op), env);
    prompt = env->reachable & ~env->slow & ~avoided;
    if (op->phase == SHERD_PHASE_IDLE && op->goal != SHERD_GOAL_SET && shares_messages(b, op))
        env->favoured = favoured_of(b, map, p, prompt);
    else if (avoided != 0) /* of a cache too: at worst a round trip more, for shed parity */
        env->favoured = prompt;
}

/* Nodes answer in order: who has not answered a later PING is behind. It is worth waiting for only
 * if it is well, and others have queues too. With a newer map there may be others to ask. */
static void look_at_queues(const struct sherd_env_builder *b, const struct sherd_run *run,
                           struct sherd_env *env)
{
    const struct sherd_partition *p = run->op.partition;
    uint64_t left_us =
        run->op.deadline_us > b->peers->now_us ? run->op.deadline_us - b->peers->now_us : 0;
    uint32_t well = env->reachable & ~env->slow;

    if (run->op.map != b->current->map) return;
    for (uint32_t rest = sherd_partition_holders(p); rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        const struct sherd_peer *peer = sherd_peers_of(b->peers, p->node[slot]);
        if (!peer || peer->ponged_id > run->ping_before) continue;
        env->behind |= sherd_slot(slot);
        if (sherd_slots_has(well, slot) &&
            sherd_hedge_is_in_vain(b->hedge, b->peers->polled_us - peer->heard_us, left_us))
            env->queued |= sherd_slot(slot);
    }
    if (env->queued != 0 && !sherd_peers_are_loaded(b->peers)) env->queued = 0;
}

/* A session ends with its connection, and so with the process of its node. */
static uint32_t unbroken_slots(const struct sherd_env_builder *b, const struct sherd_operation *op)
{
    uint32_t slots = 0;

    for (uint32_t rest = op->partition->voters; rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        const struct sherd_peer *peer = sherd_peers_of(b->peers, op->partition->node[slot]);

        if (peer && peer->state == SHERD_PEER_READY && peer->ready_us <= op->attempt_us)
            slots |= sherd_slot(slot);
    }
    return slots;
}

static bool may_ask_again(const struct sherd_operation *op)
{
    return op->phase == SHERD_PHASE_READING || op->phase == SHERD_PHASE_PROMISING ||
           op->phase == SHERD_PHASE_PROPOSING;
}

void sherd_env_builder_build(struct sherd_env_builder *b, const struct sherd_run *run,
                             const struct sherd_event *event, struct sherd_env *env)
{
    SHERD_ASSERT(b->current->map); /* no operation starts without one */
    *env = (struct sherd_env){
        .map = b->current->map,
        .clock = &b->timekeeper->clock,
        .met = &b->met,
        .client = b->timekeeper->client,
        .now_us = b->peers->now_us,
        .wall_ms = b->peers->wall_ms,
        .random = next_random(b),
        .hedge_us = b->hedge->delay_us,
        .straggler_us = (uint32_t)b->peers->straggler_us,
    };
    look_at_nodes(b, &run->op, env);
    if (run->op.phase == SHERD_PHASE_RECALLING) env->unbroken = unbroken_slots(b, &run->op);
    if (event->kind == SHERD_EVENT_TIMER && may_ask_again(&run->op)) look_at_queues(b, run, env);
}
