#include "coord/membership/move.h"

#include <string.h>

#include "coord/base/assert.h"
#include "coord/map/placement.h"
#include "coord/membership/seal.h"

enum {
    GATHER_MS = 50,    /* so long a move that can be handed over waits for those frozen with it */
    REST_MIN_MS = 100, /* between maps that start or freeze moves: every client fetches them */
    REST_MAX_MS = 500,
    ROUND_MS = 5000, /* the rests add up to this while each partition moves once */
    GENTLENESS = 4,  /* the pace is so many times lower while clients are served */
    BACKOFF_MS = 1000,
    BACKOFF_DOUBLINGS = 6,
};

static bool bit_of(const uint8_t *bits, uint16_t i) { return bits[i / 8] >> i % 8 & 1; }

static uint64_t later(uint64_t a_ms, uint64_t b_ms) { return a_ms > b_ms ? a_ms : b_ms; }

static bool is_moving(const struct sherd_partition *p) { return p->move.incarnation != 0; }

/* Each freeze, seal and scan takes time from the clients. Returns by how much to slow down. */
static int slowdown(const struct sherd_membership *m)
{
    for (uint16_t i = 0; i < m->map->node_count; i++)
        if (m->members[i].is_serving && sherd_member_is_alive(&m->members[i], m->now_ms))
            return GENTLENESS;
    return 1;
}

static bool is_any_voter(const struct sherd_partition *p, const bool *nodes, bool value)
{
    for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1)
        if (nodes[p->node[sherd_slots_first(rest)]] == value) return true;
    return false;
}

/* Whether every slot has a voter with its state, and they all have every value. */
static bool is_whole(const struct sherd_membership *m, uint16_t index)
{
    const struct sherd_partition *p = &m->map->partitions[index];

    if (!sherd_partition_is_clean(p) || p->salvage || p->epoch > m->map->live ||
        p->voters != sherd_partition_code_slots(p))
        return false;
    for (uint8_t slot = 0; slot < sherd_partition_slots(p); slot++)
        if (sherd_seal_is_gone(m, index, p->node[slot], p->incarnation[slot])) return false;
    return true;
}

/* Whether a repair waits for a quiet moment without maps (env->paced_urgent). */
static bool is_repairing(const struct sherd_membership *m)
{
    static const uint8_t none[SHERD_PARTITIONS / 8];
    size_t size = (m->map->partition_count + 7u) / 8;

    for (uint16_t i = 0; i < m->map->partition_count; i++)
        if (m->map->partitions[i].learners != 0) return true;
    for (uint16_t i = 0; i < m->map->node_count; i++)
        if (memcmp(m->members[i].frozen, none, size) != 0) return true;
    return m->audit_count != 0;
}

/* Moves under way */

static bool has_target_failed(const struct sherd_membership *m, uint16_t index)
{
    const struct sherd_move *move = &m->map->partitions[index].move;
    const struct sherd_member *target = &m->members[move->target];

    return target->is_full || target->refuses ||
           sherd_seal_is_gone(m, index, move->target, move->incarnation);
}

/* A node that only restarts costs a move none of its progress. */
static bool must_cancel(const struct sherd_succession_env *env, uint16_t index)
{
    const struct sherd_membership *m = env->m;
    const struct sherd_partition *p = &m->map->partitions[index];

    return !is_whole(m, index) || is_any_voter(p, env->out, true) || env->out[p->move.target] ||
           !sherd_placement_takes_partition(m->map, index, p->move.target) ||
           has_target_failed(m, index);
}

static bool are_all_here(const struct sherd_succession_env *env, const struct sherd_partition *p)
{
    return env->alive[p->move.target] && !is_any_voter(p, env->alive, false);
}

/* The target clears the bit whenever frozen_in changes, so an earlier freeze cannot have set it. */
static bool is_copied(const struct sherd_membership *m, uint16_t index)
{
    const struct sherd_move *move = &m->map->partitions[index].move;

    return sherd_seal_has_sealed(m, index, move->target, move->incarnation, move->frozen_in) &&
           bit_of(m->members[move->target].scanned, index);
}

static bool has_frozen_for(const struct sherd_membership *m, uint64_t time_ms)
{
    return m->now_ms >= later(m->moves.frozen_ms, m->began_ms) + time_ms;
}

static enum sherd_move_step end_freeze(const struct sherd_succession_env *env, uint16_t index)
{
    const struct sherd_membership *m = env->m;

    if (!env->sealing && are_all_here(env, &m->map->partitions[index]) && is_copied(m, index))
        return SHERD_MOVE_HAND_OVER;
    return has_frozen_for(m, SHERD_THAW_MS) ? SHERD_MOVE_THAW : SHERD_MOVE_WAIT;
}

/* A node that lags behind the maps would make the pause longer. */
static bool may_freeze(const struct sherd_succession_env *env, uint16_t index)
{
    const struct sherd_membership *m = env->m;
    const struct sherd_partition *p = &m->map->partitions[index];
    const struct sherd_member *target = &m->members[p->move.target];

    return is_moving(p) && m->now_ms >= m->moves.partitions[index].until_ms &&
           are_all_here(env, p) && bit_of(target->rebuilt, index) &&
           target->map_version == m->map->version &&
           m->members[p->node[p->move.slot]].map_version == m->map->version;
}

static bool plan_freezes(const struct sherd_succession_env *env, struct sherd_move_plan *out)
{
    uint16_t partitions = env->m->map->partition_count;
    int share = SHERD_FROZEN_SHARE * slowdown(env->m);
    int most = partitions < share ? 1 : partitions / share, count = 0;

    for (uint16_t i = 0; i < partitions && count < most; i++) {
        if (out->steps[i] != SHERD_MOVE_WAIT || !may_freeze(env, i)) continue;
        out->steps[i] = SHERD_MOVE_FREEZE;
        count++;
    }
    return count != 0;
}

/* Returns whether a map is due for that. */
static bool plan_ends(const struct sherd_succession_env *env, struct sherd_move_plan *out,
                      bool *is_any_frozen)
{
    const struct sherd_membership *m = env->m;
    bool ends = false, waits = false;

    for (uint16_t i = 0; i < m->map->partition_count; i++) {
        const struct sherd_partition *p = &m->map->partitions[i];
        bool is_frozen = p->move.frozen_in != 0;

        if (is_moving(p) && must_cancel(env, i))
            out->steps[i] = SHERD_MOVE_CANCEL;
        else if (is_frozen)
            out->steps[i] = (uint8_t)end_freeze(env, i);
        *is_any_frozen |= is_frozen;
        ends |= out->steps[i] != SHERD_MOVE_WAIT;
        waits |= is_frozen && out->steps[i] == SHERD_MOVE_WAIT;
    }
    return ends && (!waits || has_frozen_for(m, GATHER_MS));
}

/* New moves */

/* A node that is being rebuilt has enough to copy. */
static void find_targets(const struct sherd_succession_env *env, bool usable[SHERD_NODES_MAX])
{
    const struct sherd_membership *m = env->m;

    for (uint16_t i = 0; i < m->map->node_count; i++)
        usable[i] = env->roomy[i] && m->now_ms >= m->moves.targets[i].until_ms;
    for (uint16_t i = 0; i < m->map->partition_count; i++) {
        const struct sherd_partition *p = &m->map->partitions[i];

        for (uint32_t rest = p->learners; rest != 0; rest &= rest - 1)
            usable[p->node[sherd_slots_first(rest)]] = false;
    }
}

static void count_moves(const struct sherd_map *map, uint16_t busy[SHERD_NODES_MAX])
{
    memset(busy, 0, map->node_count * sizeof(busy[0]));
    for (uint16_t i = 0; i < map->partition_count; i++) {
        const struct sherd_partition *p = &map->partitions[i];

        if (!is_moving(p)) continue;
        busy[p->node[p->move.slot]]++;
        busy[p->move.target]++;
    }
}

/* Picks one of the moves that the planner wants in the partition, if it can begin now. */
static bool pick_start(const struct sherd_succession_env *env, uint16_t index, const bool *usable,
                       uint16_t *busy, struct sherd_move *out)
{
    const struct sherd_membership *m = env->m;
    const struct sherd_partition *p = &m->map->partitions[index];

    if (m->balance.moving[index] == 0 || is_moving(p) || !is_whole(m, index) ||
        is_any_voter(p, env->alive, false) || m->now_ms < m->moves.partitions[index].until_ms)
        return false;

    int most = SHERD_MOVES_PER_NODE / slowdown(m);
    for (uint32_t rest = m->balance.moving[index]; rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        uint16_t from = p->node[slot], to = m->balance.node[index][slot];

        if (!usable[to] || !sherd_placement_takes_partition(m->map, index, to) ||
            sherd_partition_slot_of(p, to) >= 0 || busy[from] >= most || busy[to] >= most)
            continue;
        if (m->members[to].retained[index] != 0) continue; /* it would drop that unoffered */
        busy[from]++;
        busy[to]++;
        *out = (struct sherd_move){.target = to, .slot = slot};
        return true;
    }
    return false;
}

static bool plan_starts(struct sherd_membership *m, const struct sherd_succession_env *env,
                        struct sherd_move_plan *out)
{
    bool usable[SHERD_NODES_MAX], is_any = false;
    uint16_t busy[SHERD_NODES_MAX];

    find_targets(env, usable);
    if (!m->moves.is_planned || memcmp(usable, m->moves.usable, m->map->node_count) != 0) {
        sherd_balance_plan(&m->balance, m->map, usable);
        memcpy(m->moves.usable, usable, m->map->node_count);
        m->moves.is_planned = true;
    }
    if (m->balance.moves == 0) return false;
    count_moves(m->map, busy);
    for (uint16_t i = 0; i < m->map->partition_count; i++) {
        if (!pick_start(env, i, usable, busy, &out->starts[i])) continue;
        out->steps[i] = SHERD_MOVE_START;
        is_any = true;
    }
    return is_any;
}

/* A keeper that has just begun first hears who is there. */
static bool may_begin(const struct sherd_succession_env *env, const struct sherd_move_plan *plan)
{
    const struct sherd_membership *m = env->m;

    return m->config.rebalances && !m->map->is_rebalance_paused && !env->sealing &&
           m->now_ms >= later(m->moves.rest_ms, m->began_ms + SHERD_ALIVE_MS) &&
           (plan->may_clean || env->paced_urgent);
}

static void follow_loads(struct sherd_membership *m, const struct sherd_succession_env *env)
{
    if (!m->config.rebalances ||
        !sherd_relief_step(&m->moves.relief, m->map, env->strains, env->alive, m->now_ms))
        return;
    m->config.republish = true;
    m->moves.is_planned = false;
}

bool sherd_move_plan(struct sherd_membership *m, const struct sherd_succession_env *env,
                     struct sherd_move_plan *out)
{
    bool is_any_frozen = false;

    memset(out->steps, SHERD_MOVE_WAIT, m->map->partition_count);
    out->may_clean = !is_repairing(m);
    follow_loads(m, env);

    bool is_due = plan_ends(env, out, &is_any_frozen);

    if (is_any_frozen || !may_begin(env, out)) return is_due;
    is_due |= plan_freezes(env, out);
    is_due |= plan_starts(m, env, out);
    return is_due;
}

/* The next map */

/* The target inherits the slot's votes in the old epoch. That epoch still names the old holder as
 * its node, because a takeover may count it as a witness: so it is that node whose seal ends the
 * epoch (PROTOCOL 7.15). */
static void hand_over(struct sherd_map *next, struct sherd_partition *p)
{
    struct sherd_move move = p->move;

    SHERD_ASSERT(p->open_count == 1);
    p->node[move.slot] = move.target;
    p->incarnation[move.slot] = p->open[0].incarnation[move.slot] = move.incarnation;
    p->move = (struct sherd_move){0};
    sherd_succession_open_epoch(next, p, false);
}

static void start(struct sherd_map *next, struct sherd_partition *p, struct sherd_move move)
{
    if (!sherd_partition_is_clean(p) || p->salvage) return; /* a repair begins in this map */
    SHERD_ASSERT(next->next_incarnation != UINT32_MAX);
    p->move = move;
    p->move.incarnation = next->next_incarnation++;
}

void sherd_move_apply(struct sherd_membership *m, const struct sherd_move_plan *plan)
{
    for (uint16_t i = 0; i < m->map->partition_count; i++) {
        struct sherd_partition *p = &m->next->partitions[i];

        if (is_moving(p) != is_moving(&m->map->partitions[i])) continue; /* a repair has ended it */
        switch ((enum sherd_move_step)plan->steps[i]) {
        case SHERD_MOVE_WAIT: break;
        case SHERD_MOVE_START: start(m->next, p, plan->starts[i]); break;
        case SHERD_MOVE_FREEZE: p->move.frozen_in = (uint32_t)m->next->version; break;
        case SHERD_MOVE_HAND_OVER: hand_over(m->next, p); break;
        case SHERD_MOVE_THAW: p->move.frozen_in = 0; break;
        case SHERD_MOVE_CANCEL: p->move = (struct sherd_move){0}; break;
        }
    }
}

/* Many moves that fail together are one failure. */
static void back_off(struct sherd_backoff *b, uint64_t now_ms)
{
    if (now_ms < b->until_ms) return;
    b->until_ms = now_ms + ((uint64_t)BACKOFF_MS << b->failures);
    if (b->failures < BACKOFF_DOUBLINGS) b->failures++;
}

static void note_outcome(struct sherd_membership *m, uint16_t index)
{
    const struct sherd_move *move = &m->map->partitions[index].move;
    const struct sherd_partition *after = &m->next->partitions[index];

    if (after->incarnation[move->slot] == move->incarnation) {
        m->moves.partitions[index].failures = m->moves.targets[move->target].failures = 0;
        return;
    }
    if (!is_moving(after) || (move->frozen_in != 0 && after->move.frozen_in == 0))
        back_off(&m->moves.partitions[index], m->now_ms);
    if (!is_moving(after) && has_target_failed(m, index))
        back_off(&m->moves.targets[move->target], m->now_ms);
}

void sherd_move_commit(struct sherd_membership *m)
{
    uint16_t partitions = m->map->partition_count;
    uint64_t resumed = 0;
    bool has_started = false;

    for (uint16_t i = 0; i < partitions; i++) {
        const struct sherd_move *before = &m->map->partitions[i].move;
        const struct sherd_move *after = &m->next->partitions[i].move;

        if (before->incarnation != 0) note_outcome(m, i);
        if (after->frozen_in == m->next->version) m->moves.frozen_ms = m->now_ms;
        resumed += before->frozen_in != 0 && after->frozen_in == 0;
        has_started |= before->incarnation == 0 && after->incarnation != 0;
    }
    m->moves.is_planned = false;
    if (resumed == 0 && !has_started) return;

    uint64_t rest_ms = resumed * ROUND_MS * (uint64_t)slowdown(m) / partitions;

    if (rest_ms > REST_MAX_MS) rest_ms = REST_MAX_MS;

    m->moves.rest_ms = later(m->moves.rest_ms, m->now_ms + later(rest_ms, REST_MIN_MS));
}
