#include "coord/membership/succession.h"

#include <string.h>

#include "coord/balance/policy.h"
#include "coord/base/assert.h"
#include "coord/map/retained.h"
#include "coord/map/stand_in.h"
#include "coord/map/survivors.h"
#include "coord/membership/seal.h"

enum { DRAINING_SILENCE_MS = 3000 }; /* a node that is leaving anyway is not waited for longer */

static uint64_t since(uint64_t now_ms, uint64_t then_ms)
{
    return now_ms > then_ms ? now_ms - then_ms : 0;
}

static bool bit_of(const uint8_t *bits, uint16_t i) { return bits[i / 8] >> i % 8 & 1; }

/* Whether the holder of `slot` says, of the epoch that the partition is in and live in, what its
 * bit says. */
static bool reports(const struct sherd_membership *m, uint16_t index, uint8_t slot,
                    const uint8_t *bits)
{
    const struct sherd_partition *p = &m->map->partitions[index];

    return p->epoch <= m->map->live && bit_of(bits, index) &&
           sherd_seal_has_sealed(m, index, p->node[slot], p->incarnation[slot], p->epoch);
}

static bool is_rebuilt(const struct sherd_membership *m, uint16_t index, uint8_t slot)
{
    uint16_t node = m->map->partitions[index].node[slot];

    return reports(m, index, slot, m->members[node].rebuilt);
}

static bool awaits_scan(const struct sherd_map *map, const struct sherd_partition *p)
{
    return sherd_partition_needs_scan(p) && !p->lost && p->epoch <= map->live;
}

/* The scanner is the holder of the lowest voter slot. */
static bool is_scanned(const struct sherd_membership *m, uint16_t index)
{
    const struct sherd_partition *p = &m->map->partitions[index];
    uint8_t slot = sherd_slots_first(p->voters);

    return reports(m, index, slot, m->members[p->node[slot]].scanned);
}

/* Whether an epoch that is live for reads alone will soon be writable: enough voters can still seal
 * it. A new epoch now would make them begin again. */
static bool awaits_sealers(const struct sherd_membership *m, uint16_t index,
                           const struct sherd_succession_env *env)
{
    const struct sherd_partition *p = &m->map->partitions[index];
    uint8_t need = sherd_partition_quorum(p).q, sealed = 0, able = 0;

    if (p->open_count == 1 || p->lost || p->epoch > m->map->live) return false;
    for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        able += env->alive[p->node[slot]];
        sealed += sherd_seal_has_sealed(m, index, p->node[slot], p->incarnation[slot], p->epoch);
    }
    return sealed < need && able >= need;
}

static struct sherd_succession as_is(const struct sherd_partition *p)
{
    struct sherd_succession same = {
        .voters = p->voters, .learners = p->learners, .lost = p->lost != 0, .salvage = p->salvage};

    memcpy(same.node, p->node, sizeof(same.node));
    return same;
}

/* How many open epochs became live: all but the last, at least. */
static uint32_t live_epochs(const struct sherd_partition *p, uint64_t live)
{
    uint32_t count = 0;

    while (count < p->open_count && p->open[count].epoch <= live)
        count++;
    return count;
}

static uint32_t gone_slots(const struct sherd_membership *m, const struct sherd_partition *p,
                           uint32_t slots)
{
    uint16_t index = (uint16_t)(p - m->map->partitions);
    uint32_t gone = 0;

    for (uint32_t rest = slots; rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        if (sherd_seal_is_gone(m, index, p->node[slot], p->incarnation[slot]))
            gone |= sherd_slot(slot);
    }
    return gone;
}

static uint32_t slots_where(const struct sherd_partition *p, uint32_t slots, const bool *nodes)
{
    uint32_t where = 0;

    for (uint32_t rest = slots; rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        uint16_t node = p->node[slot];
        if (node != SHERD_NO_NODE && nodes[node]) where |= sherd_slot(slot);
    }
    return where;
}

uint32_t sherd_succession_leavers(const struct sherd_succession_env *env,
                                  const struct sherd_partition *p)
{
    return slots_where(p, p->voters, env->missed) | slots_where(p, p->voters, env->refuses);
}

static void lose(const struct sherd_membership *m, const struct sherd_partition *p,
                 struct sherd_succession *out)
{
    uint32_t gone = gone_slots(m, p, p->voters);

    out->voters &= ~gone;
    out->learners |= gone;
    out->fresh = gone | gone_slots(m, p, p->learners);
}

static const struct sherd_namespace *namespace_of(const struct sherd_membership *m, uint16_t index)
{
    return sherd_namespaces_of_partition(&m->map->namespaces, index);
}

static bool is_writable(const struct sherd_succession_env *env, uint16_t index)
{
    const struct sherd_partition *p = &env->m->map->partitions[index];
    uint8_t alive = sherd_slots_count(slots_where(p, p->voters, env->alive));

    return alive >= sherd_partition_quorum(p).q &&
           sherd_slots_count(slots_where(p, sherd_partition_counted(p), env->alive)) >=
               sherd_namespace_min_shards(namespace_of(env->m, index));
}

/* Admits all learners of the partition together, since each new epoch makes the others begin again;
 * a node that is done everywhere waits for no other learner. Unless they are needed to have k, or
 * nobody can write anyway, they wait until the last map is live: a new epoch would stop the writes
 * that go on now, and some absent node may put that off for long. */
static void admit(const struct sherd_succession_env *env, uint16_t index,
                  struct sherd_succession *out)
{
    const struct sherd_partition *p = &env->m->map->partitions[index];
    uint32_t present = out->voters & ~slots_where(p, out->voters, env->out);
    uint32_t ready = 0, were_ready = 0;

    for (uint32_t rest = p->learners & ~out->fresh; rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        if (is_rebuilt(env->m, index, slot)) ready |= sherd_slot(slot);
        if (reports(env->m, index, slot, env->m->members[p->node[slot]].was_rebuilt))
            were_ready |= sherd_slot(slot);
    }
    ready = slots_where(p, ready, env->alive);
    were_ready = slots_where(p, were_ready, env->alive) & ~ready;
    if (were_ready != 0 && sherd_slots_count(present | ready) < p->k) {
        ready |= were_ready; /* they cannot be rebuilt again, and lack only what they missed */
    } else if (sherd_slots_count(out->voters) >= p->k) {
        bool writable = is_writable(env, index), paced = writable ? env->paced : env->paced_urgent;
        if (env->sealing && writable) return;
        if (ready != out->learners || !paced) ready = slots_where(p, ready, env->done);
    }
    out->voters |= ready;
    out->learners &= ~ready;
}

static bool is_traceable(const struct sherd_membership *m, const struct sherd_partition *p,
                         uint32_t slots)
{
    return sherd_partition_is_traceable(p, live_epochs(p, m->map->live), slots);
}

bool sherd_succession_suffices(const struct sherd_membership *m, const struct sherd_partition *p,
                               uint32_t voters)
{
    return sherd_slots_count(voters) >= p->k && is_traceable(m, p, voters);
}

/* Whether what is heard now suffices to end all open epochs. */
static bool can_be_retired(const struct sherd_succession_env *env, const struct sherd_partition *p)
{
    uint16_t index = (uint16_t)(p - env->m->map->partitions);
    uint32_t count = live_epochs(p, env->m->map->live);

    for (uint32_t i = 0; i < count; i++) {
        const struct sherd_epoch *x = &p->open[i];
        struct sherd_quorum quorum = sherd_epoch_quorum(p, x);
        uint64_t after = i + 1 < count ? x[1].epoch : UINT64_MAX;
        uint8_t silent = 0;

        for (uint32_t rest = x->voters; rest != 0; rest &= rest - 1) {
            uint8_t slot = sherd_slots_first(rest);
            if (env->alive[x->node[slot]]) continue;
            if (sherd_seal_can_answer(env->m, index, x, slot, after)) silent++;
        }
        if (silent >= quorum.q) return false;
        if (silent >= quorum.r && !(env->has_majority && sherd_seal_has_lease(env->m, quorum)))
            return false;
    }
    return true;
}

static uint8_t count_alive(const struct sherd_succession_env *env, const uint16_t *nodes,
                           uint32_t slots)
{
    uint8_t alive = 0;

    for (uint32_t rest = slots; rest != 0; rest &= rest - 1)
        alive = (uint8_t)(alive + env->alive[nodes[sherd_slots_first(rest)]]);
    return alive;
}

/* Whether what is heard now suffices to make an epoch live in which these `nodes` vote. */
static bool can_be_live_with(const struct sherd_succession_env *env,
                             const struct sherd_partition *p, const uint16_t *nodes,
                             uint32_t voters)
{
    struct sherd_quorum next = sherd_quorum_of(sherd_slots_count(voters), p->k, p->m);

    return count_alive(env, nodes, voters) >= next.q && can_be_retired(env, p);
}

static bool can_be_live(const struct sherd_succession_env *env, const struct sherd_partition *p,
                        uint32_t voters)
{
    return can_be_live_with(env, p, p->node, voters);
}

static void look_at_partition(const struct sherd_membership *m, uint16_t index,
                              struct sherd_succession_env *env, bool *undone)
{
    const struct sherd_partition *p = &m->map->partitions[index];

    if (awaits_scan(m->map, p) && !is_scanned(m, index)) env->scanned = false;
    if (awaits_sealers(m, index, env)) env->sealing = true;
    if (!p->lost && p->epoch > m->map->live && !can_be_live(env, p, p->voters))
        env->is_stuck = true;
    for (uint32_t rest = sherd_partition_rebuilders(p); rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        env->done[p->node[slot]] = true;
        if (!is_rebuilt(m, index, slot)) undone[p->node[slot]] = true;
    }
}

void sherd_succession_look(const struct sherd_membership *m, struct sherd_succession_env *env)
{
    bool undone[SHERD_NODES_MAX] = {0};
    unsigned alive = 0;

    *env = (struct sherd_succession_env){.m = m, .scanned = true};
    env->sealing = sherd_membership_is_sealing(m);
    env->paced_urgent =
        since(m->now_ms, m->map_ms) >= (uint64_t)(env->sealing ? SHERD_SEAL_MS : SHERD_URGENT_MS);
    env->paced = env->paced_urgent && since(m->now_ms, m->batch_ms) >= SHERD_BATCH_MS;
    for (uint16_t i = 0; i < m->map->node_count; i++) {
        bool is_active = m->map->nodes[i].state == SHERD_NODE_ACTIVE;

        env->out[i] = m->members[i].silent_ms >= m->config.vacate_after_ms ||
                      (!is_active && m->members[i].silent_ms >= DRAINING_SILENCE_MS) ||
                      m->members[i].behind_ms >= m->config.vacate_after_ms;
        env->missed[i] = env->out[i] || (m->config.needed_after_ms != 0 &&
                                         (m->members[i].down_ms >= m->config.needed_after_ms ||
                                          m->members[i].refuses_ms >= m->config.needed_after_ms));
        env->excused[i] = env->missed[i] && is_active && m->map->nodes[i].has_disk &&
                          m->members[i].silent_ms < m->config.move_after_ms &&
                          m->members[i].behind_ms < m->config.move_after_ms;
        env->refuses[i] = m->members[i].refuses_ms >= m->config.vacate_after_ms;
        env->may_vacate |= env->missed[i] || env->refuses[i];
        env->alive[i] = !env->out[i] && sherd_member_can_seal(&m->members[i], m->now_ms);
        alive += env->alive[i] && sherd_map_counts_node(m->map, i);
        env->unconfirmed[i] = env->alive[i] && m->members[i].is_unconfirmed;
        env->awaited[i] = !env->alive[i] && !env->out[i] && !env->refuses[i];
        env->full[i] = m->members[i].is_full && m->members[i].full_ms >= m->config.vacate_after_ms;
        env->strains[i] = m->members[i].strain;
        env->roomy[i] =
            env->alive[i] && !m->members[i].is_full && m->now_ms >= m->members[i].shunned_until_ms;
    }
    env->has_majority = 2 * alive > sherd_map_count_nodes(m->map);
    for (uint16_t i = 0; i < m->map->partition_count; i++)
        look_at_partition(m, i, env, undone);
    for (uint16_t i = 0; i < m->map->node_count; i++)
        env->done[i] = env->done[i] && !undone[i];
}

/* Whether the partition can do without all but these voters. Who is vacated forgets what it holds:
 * k must stay, and so must enough of every open epoch for an answer to be fresh (PROTOCOL 7.4), or
 * the absence of a few nodes would become the loss of their data. */
static bool can_go_on(const struct sherd_succession_env *env, const struct sherd_partition *p,
                      uint32_t voters)
{
    return sherd_succession_suffices(env->m, p, voters) && can_be_live(env, p, voters);
}

static bool is_cache(const struct sherd_membership *m, uint16_t index)
{
    const struct sherd_namespace *ns = namespace_of(m, index);

    return ns && sherd_namespace_is_expendable(ns);
}

/* Whether the quorums alone say that every value can be read from these slots. */
static bool holds_all_values(const struct sherd_partition *p, uint32_t slots)
{
    for (const struct sherd_epoch *x = p->open; x < p->open + p->open_count; x++) {
        struct sherd_quorum quorum = sherd_epoch_quorum(p, x);

        if (quorum.n - sherd_epoch_survivors(p, x, slots) > sherd_quorum_losses(quorum))
            return false;
    }
    return true;
}

/* Whether all voters but `stay` may go now. *audit: the slots that must pass one for that. */
static bool may_leave(const struct sherd_succession_env *env, uint16_t index, uint32_t stay,
                      uint32_t *audit)
{
    const struct sherd_partition *p = &env->m->map->partitions[index];
    const struct sherd_audit *a = &env->m->audits[index];
    uint8_t alive = sherd_slots_count(slots_where(p, p->voters, env->alive));

    if (is_cache(env->m, index) || holds_all_values(p, stay)) return true;
    /* No key can be listed before the epoch is live; if it cannot be, no later map is either. */
    if (p->epoch > env->m->map->live) return !sherd_seal_are_enough(p, alive, true);
    *audit = stay;
    if (a->state != SHERD_AUDIT_PASSED || a->slots != stay || a->epoch != p->epoch) return false;
    return env->paced_urgent; /* audits end one after the other, and share maps */
}

static bool is_holder(const struct sherd_succession *plan, uint16_t node)
{
    for (uint32_t rest = plan->voters | plan->learners; rest != 0; rest &= rest - 1)
        if (plan->node[sherd_slots_first(rest)] == node) return true;
    return false;
}

/* Of these slots, those whose node is missed, but may only be rebooting. */
static uint32_t excused_slots(const struct sherd_succession_env *env, uint16_t index,
                              uint32_t slots)
{
    if (namespace_of(env->m, index)->tier != SHERD_TIER_DISK) return 0;
    return slots_where(&env->m->map->partitions[index], slots, env->excused);
}

static bool retains(const struct sherd_membership *m, uint16_t node, uint16_t index, uint8_t slot)
{
    return (m->members[node].retained[index] & ~SHERD_RETAINED_OFFERED) ==
           sherd_retained_of(slot, true);
}

bool sherd_succession_can_salvage(const struct sherd_membership *m, uint16_t index, uint32_t voters,
                                  const bool *nodes)
{
    const struct sherd_partition *p = &m->map->partitions[index];
    uint32_t slots = voters;

    for (uint32_t rest = sherd_partition_code_slots(p) & ~p->voters; rest != 0; rest &= rest - 1)
        for (uint16_t node = 0; node < m->map->node_count; node++)
            if (nodes[node] && retains(m, node, index, sherd_slots_first(rest)))
                slots |= sherd_slot(sherd_slots_first(rest));
    return sherd_slots_count(slots) >= p->k && is_traceable(m, p, voters);
}

/* The learners of `plan` that have voted, and keep that memory (stand_in.h). */
static uint32_t parked_in(const struct sherd_partition *p, const struct sherd_succession *plan)
{
    return plan->learners & ~plan->fresh & sherd_partition_survivors(p);
}

/* Gives each of `slots` to a node that retains its shards, in the place of a learner that would
 * have to rebuild them. */
static void return_slots(const struct sherd_succession_env *env, uint16_t index, uint32_t slots,
                         struct sherd_succession *out)
{
    const struct sherd_membership *m = env->m;
    const struct sherd_partition *p = &m->map->partitions[index];

    for (uint32_t rest = slots & ~parked_in(p, out); rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        bool has_learner = sherd_slots_has(out->learners, slot);
        const bool *able = has_learner ? env->roomy : env->alive;

        if (has_learner && (retains(m, out->node[slot], index, slot) || is_rebuilt(m, index, slot)))
            continue;
        for (uint16_t node = 0; node < m->map->node_count; node++) {
            if (!able[node] || !retains(m, node, index, slot) ||
                sherd_partition_slot_of(p, node) >= 0)
                continue;
            out->node[slot] = node;
            out->learners |= sherd_slot(slot);
            out->fresh |= sherd_slot(slot);
            break;
        }
    }
}

/* A node drops what it has retained when it gets another slot. So it must have offered that first,
 * unless writes wait for it and there is no other. */
static uint16_t find_spare(const struct sherd_succession_env *env, uint16_t index, const bool *able,
                           const struct sherd_succession *plan)
{
    const struct sherd_membership *m = env->m;
    const struct sherd_namespace *ns = namespace_of(m, index);
    uint32_t holders = plan->voters | plan->learners;
    uint16_t taken[SHERD_SLOTS_MAX];
    bool usable[SHERD_NODES_MAX],
        is_urgent = count_alive(env, plan->node, holders) < sherd_namespace_min_shards(ns);
    struct sherd_candidates from = {m->map, ns, usable, env->strains};

    for (uint8_t slot = 0; slot < SHERD_SLOTS_MAX; slot++)
        taken[slot] = sherd_slots_has(holders, slot) ? plan->node[slot] : SHERD_NO_NODE;
    for (uint16_t node = 0; node < m->map->node_count; node++)
        usable[node] = able[node] && !is_holder(plan, node) &&
                       !sherd_retained_awaits_offer(m->members[node].retained[index]);

    uint16_t spare = sherd_policy_choose(&from, index, taken);

    if (spare != SHERD_NO_NODE || !is_urgent) return spare;
    for (uint16_t node = 0; node < m->map->node_count; node++)
        usable[node] = able[node] && !is_holder(plan, node);
    return sherd_policy_choose(&from, index, taken);
}

/* A learner without room would never be done. It keeps its slot only while no spare has any. */
static void replace_full(const struct sherd_succession_env *env, uint16_t index,
                         struct sherd_succession *out)
{
    const struct sherd_map *map = env->m->map;
    const struct sherd_partition *p = &map->partitions[index];
    uint32_t full =
        slots_where(p, sherd_partition_rebuilders(p) & out->learners & ~out->fresh, env->full);

    for (uint32_t rest = full; rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        uint16_t node = find_spare(env, index, env->roomy, out);

        if (node == SHERD_NO_NODE || is_rebuilt(env->m, index, slot)) continue;
        out->node[slot] = node;
        out->fresh |= sherd_slot(slot);
    }
}

/* Whether the node of a vacant slot may only be restarting. A cache does not wait for that. */
static bool is_expected_back(const struct sherd_succession_env *env, uint16_t index, uint8_t slot)
{
    uint16_t node = env->m->map->partitions[index].node[slot];

    return excused_slots(env, index, sherd_slot(slot)) ||
           (node != SHERD_NO_NODE && env->missed[node] && !env->out[node] && !env->refuses[node] &&
            !is_cache(env->m, index));
}

static void fill(const struct sherd_succession_env *env, uint16_t index,
                 struct sherd_succession *out)
{
    const struct sherd_map *map = env->m->map;
    uint8_t n = sherd_partition_slots(&map->partitions[index]);
    uint8_t min_shards = sherd_namespace_min_shards(namespace_of(env->m, index));

    return_slots(env, index, sherd_slots_below(n) & ~out->voters, out);
    uint32_t vacant = sherd_slots_below(n) & ~(out->voters | out->learners);
    for (int spares = 0; spares <= 1; spares++) { /* first those who come back to their own slot */
        for (uint32_t rest = vacant; rest != 0; rest &= rest - 1) {
            uint8_t slot = sherd_slots_first(rest);
            uint16_t node = out->node[slot];

            if (spares && is_expected_back(env, index, slot) &&
                sherd_slots_count(out->voters | out->learners) >= min_shards)
                continue;
            if (spares)
                node = find_spare(env, index, env->alive, out);
            else if (node != SHERD_NO_NODE && map->nodes[node].state != SHERD_NODE_ACTIVE)
                continue;
            if (node == SHERD_NO_NODE || !env->alive[node] || is_holder(out, node)) continue;
            out->node[slot] = node;
            out->learners |= sherd_slot(slot);
            out->fresh |= sherd_slot(slot);
            vacant &= ~sherd_slot(slot);
        }
    }
    replace_full(env, index, out);
}

static bool has_new_holders(const struct sherd_partition *p, const struct sherd_succession *s)
{
    return s->voters != p->voters || s->learners != p->learners ||
           (s->fresh & sherd_partition_survivors(p)) != 0 ||
           memcmp(s->node, p->node, sizeof(s->node)) != 0;
}

/* The learners that can start anew without a new epoch. Not a parked one: who has the map before
 * would count its answers. */
static uint32_t gone_learners(const struct sherd_membership *m, const struct sherd_partition *p)
{
    return gone_slots(m, p, p->learners & ~sherd_partition_parked(p));
}

/* The same holders; only learners whose memory is gone start anew. */
static void stay(const struct sherd_membership *m, const struct sherd_partition *p,
                 struct sherd_succession *out)
{
    uint32_t audit = out->audit;

    *out = as_is(p);
    out->audit = audit;
    out->fresh = gone_learners(m, p);
}

/* Whether `open` has room for an epoch with these voters and learners, and for what may have to
 * follow. Only a clean epoch gives room back, and only a partition whose voters all answer, without
 * learners, becomes clean. So room is kept for the learners' admission, and for the loss of every
 * voter beyond k, one by one: after that the partition is lost, and needs none. */
static bool has_room(const struct sherd_map *map, const struct sherd_partition *p, uint32_t voters,
                     uint32_t learners)
{
    uint32_t room = SHERD_OPEN_EPOCHS_MAX - live_epochs(p, map->live);
    uint32_t losses = sherd_slots_count(voters | learners) - p->k;
    uint32_t now = learners != 0 ? 2 : 1;

    if (losses > SHERD_OPEN_EPOCHS_MAX / 2) losses = SHERD_OPEN_EPOCHS_MAX / 2;
    return room >= now + losses;
}

/* Whether a learner would begin: in a vacant slot, or in that of one without room. */
static bool would_fill(const struct sherd_succession_env *env, uint16_t index,
                       const struct sherd_succession *plan)
{
    const struct sherd_map *map = env->m->map;
    struct sherd_succession filled = *plan;

    fill(env, index, &filled);
    return (filled.learners != plan->learners || filled.fresh != plan->fresh) &&
           has_room(map, &map->partitions[index], filled.voters, filled.learners);
}

/* Whether a holder lacks space because of tombstones, which stay until every voter has them. */
static bool is_pressed(const struct sherd_succession_env *env, uint16_t index)
{
    const struct sherd_partition *p = &env->m->map->partitions[index];
    uint32_t alive = slots_where(p, sherd_partition_holders(p), env->alive);

    for (uint32_t rest = alive; rest != 0; rest &= rest - 1) {
        const struct sherd_member *member = &env->m->members[p->node[sherd_slots_first(rest)]];

        if (member->pressed_tiers >> namespace_of(env->m, index)->tier & 1) return true;
    }
    return false;
}

/* Of these slots, those whose node is not waited for any longer, even if writes go on with it. */
static uint32_t overdue_slots(const struct sherd_succession_env *env, uint16_t index,
                              uint32_t slots)
{
    const struct sherd_partition *p = &env->m->map->partitions[index];
    uint32_t missed = slots_where(p, slots, env->missed);

    if (missed == 0) return 0;
    if (env->m->config.needed_after_ms != 0 && is_cache(env->m, index) && is_pressed(env, index))
        return missed;
    return slots_where(p, slots, env->out) & ~excused_slots(env, index, slots);
}

/* The absent voters that may leave. Those that are not overdue stay if the others can take writes
 * with them, or could not take any without them either. */
static uint32_t absent_voters(const struct sherd_succession_env *env, uint16_t index,
                              const struct sherd_succession *plan)
{
    const struct sherd_partition *p = &env->m->map->partitions[index];
    /* Those that are absent may be the only ones that can expose an old copy. */
    bool is_in_doubt = slots_where(p, plan->voters, env->unconfirmed) != 0;
    uint32_t absent = slots_where(p, plan->voters, is_in_doubt ? env->out : env->missed);
    uint8_t min_shards = sherd_namespace_min_shards(namespace_of(env->m, index));
    uint32_t overdue = overdue_slots(env, index, plan->voters);
    uint32_t rest = plan->voters & ~overdue;
    struct sherd_succession filled = *plan;

    if ((absent & ~overdue) == 0 || sherd_slots_count(rest) < p->k) return overdue;

    uint8_t alive = sherd_slots_count(slots_where(p, rest, env->alive));

    if (alive >= sherd_quorum_of(sherd_slots_count(rest), p->k, p->m).q && alive >= min_shards)
        return overdue;
    filled.voters &= ~absent;
    fill(env, index, &filled);
    return count_alive(env, filled.node, filled.voters | filled.learners) >= min_shards
               ? absent | overdue
               : overdue;
}

/* A voter whose store takes no changes still answers reads: it leaves only when the voters change
 * anyway, or a learner is to begin, and the new epoch could not be live with it. */
static uint32_t staying_voters(const struct sherd_succession_env *env, uint16_t index,
                               const struct sherd_succession *plan)
{
    const struct sherd_partition *p = &env->m->map->partitions[index];
    uint32_t kept = plan->voters & ~absent_voters(env, index, plan);
    uint32_t able = kept & ~slots_where(p, kept, env->refuses);
    bool is_in_the_way = able != kept && would_fill(env, index, plan);

    if (kept == p->voters && !is_in_the_way) return plan->voters;
    if (can_go_on(env, p, kept)) return kept;
    return can_go_on(env, p, able) ? able : plan->voters;
}

static void vacate(const struct sherd_succession_env *env, uint16_t index,
                   struct sherd_succession *out)
{
    const struct sherd_partition *p = &env->m->map->partitions[index];
    uint32_t leaving =
        overdue_slots(env, index, out->learners) | slots_where(p, out->learners, env->refuses);
    uint32_t parked = parked_in(p, out), voters = 0;

    if (!is_traceable(env->m, p, (out->voters | parked) & ~leaving)) leaving &= ~parked;
    out->learners &= ~leaving;
    voters = staying_voters(env, index, out);
    if (voters != out->voters && may_leave(env, index, voters, &out->audit)) out->voters = voters;
    out->fresh &= out->voters | out->learners;
}

/* Parked holders vote again when they are back. The stand-in's slot is never rebuilt. */
static void recall(const struct sherd_succession_env *env, uint16_t index,
                   struct sherd_succession *out)
{
    const struct sherd_partition *p = &env->m->map->partitions[index];
    uint32_t parked = parked_in(p, out);
    uint32_t back = slots_where(p, parked, env->alive) & ~slots_where(p, parked, env->unconfirmed);

    out->learners &= sherd_partition_code_slots(p) | parked;
    out->fresh &= out->learners;
    if (back == 0 || (env->sealing && is_writable(env, index))) return;
    out->voters |= back;
    out->learners &= ~back;
}

/* Gives the extra slot to a spare, if that is all which `min_shards` lacks beside parked holders.
 */
static bool recruit(const struct sherd_succession_env *env, uint16_t index,
                    struct sherd_succession *out)
{
    const struct sherd_partition *p = &env->m->map->partitions[index];
    uint32_t extra = sherd_partition_extra_slot(p);
    uint8_t min_shards = sherd_namespace_min_shards(namespace_of(env->m, index));

    if (out->learners == 0 || out->learners != parked_in(p, out) ||
        ((out->voters | out->learners) & extra) != 0 ||
        sherd_slots_count(out->voters) + 1 != min_shards)
        return false;

    uint16_t node = find_spare(env, index, env->roomy, out);

    if (node == SHERD_NO_NODE) node = find_spare(env, index, env->alive, out);
    if (node == SHERD_NO_NODE) return false;
    out->node[sherd_slots_first(extra)] = node;
    out->voters |= extra;
    out->fresh |= extra;
    return true;
}

/* Lets writes go on with a stand-in, while voters that may be restarting keep their memory. Returns
 * whether it has changed `out`. */
static bool park(const struct sherd_succession_env *env, uint16_t index,
                 struct sherd_succession *out)
{
    const struct sherd_partition *p = &env->m->map->partitions[index];

    if (sherd_partition_extra_slot(p) == 0 || is_cache(env->m, index)) return false;

    uint32_t absent = absent_voters(env, index, out);
    bool has_stand_in = ((out->voters | out->learners) & sherd_partition_extra_slot(p)) != 0;
    struct sherd_succession plan = *out;

    plan.voters &= ~absent;
    plan.learners |= absent;
    fill(env, index, &plan); /* a node that is back in its own slot needs no stand-in */
    if (plan.voters == 0 || overdue_slots(env, index, parked_in(p, &plan) & ~out->learners) != 0 ||
        !(has_stand_in ? absent != 0 : recruit(env, index, &plan)) ||
        !has_room(env->m->map, p, plan.voters, plan.learners) ||
        !can_be_live_with(env, p, plan.node, plan.voters))
        return false;
    *out = plan;
    return true;
}

/* The stand-in votes while a slot of the code does not, or no answers can be fresh without it. */
static void relieve(const struct sherd_membership *m, const struct sherd_partition *p,
                    struct sherd_succession *out)
{
    uint32_t code = sherd_partition_code_slots(p);

    if ((code & ~out->voters) == 0 && is_traceable(m, p, code)) {
        out->learners |= out->voters & ~code;
        out->voters = code;
    }
    if (sherd_partition_extra_slot(p) != 0 && ((out->voters | out->learners) & ~code) == 0)
        out->node[sherd_partition_slots(p)] = SHERD_NO_NODE;
}

/* Behind a map that cannot be live it would serve no more. But without k voters it does not anyway,
 * and would be lost by the silence of a learner that it has not admitted. */
static bool is_held(const struct sherd_succession_env *env, const struct sherd_partition *p)
{
    return env->is_stuck &&
           sherd_slots_count(p->voters & ~gone_slots(env->m, p, p->voters)) >= p->k;
}

/* Keeps to the room in `open`: without it nobody begins to learn, and the learners leave their
 * slots, so that the partition can be scanned; the slots are filled again afterwards. For who is
 * admitted, room was kept. */
static void fit(const struct sherd_succession_env *env, const struct sherd_partition *p,
                struct sherd_succession *out)
{
    const struct sherd_map *map = env->m->map;

    if (!has_room(map, p, out->voters, out->learners)) {
        out->learners = parked_in(p, out);
        out->fresh = 0;
        memcpy(out->node, p->node, sizeof(out->node));
        relieve(env->m, p, out);
    }
    if (live_epochs(p, map->live) == SHERD_OPEN_EPOCHS_MAX ||
        (p->epoch <= map->live &&
         (is_held(env, p) || !can_be_live_with(env, p, out->node, out->voters))))
        stay(env->m, p, out);
}

/* Whether learners that are not heard now would make up k voters, if they are rebuilt: a keeper
 * that has just started knows of none that is. A loss is for good, so a store waits for them. None
 * is rebuilt in an epoch that is not live; and where the keeper hears few, none is ever out. */
static bool may_be_saved(const struct sherd_succession_env *env, uint16_t index,
                         const struct sherd_succession *plan)
{
    const struct sherd_membership *m = env->m;
    const struct sherd_partition *p = &m->map->partitions[index];
    uint32_t awaited = slots_where(p, plan->learners & ~plan->fresh, env->awaited);

    if (p->epoch > m->map->live || since(m->now_ms, m->loss_ms) >= m->config.vacate_after_ms)
        return false;
    return !is_cache(m, index) && sherd_succession_suffices(m, p, plan->voters | awaited);
}

/* Of a cache nobody is asked. */
static bool is_accepted(const struct sherd_membership *m, uint16_t index)
{
    return bit_of(m->accepted, index) || is_cache(m, index);
}

/* The operator accepted the loss: those who are here begin anew with nothing (PROTOCOL 7.8). */
static bool begin_anew(const struct sherd_succession_env *env, uint16_t index,
                       struct sherd_succession *out)
{
    const struct sherd_membership *m = env->m;
    const struct sherd_partition *p = &m->map->partitions[index];

    /* An epoch in which somebody could still answer would be forgotten unsealed. */
    if (!is_accepted(m, index) || !sherd_seal_is_shut(m, p)) return false;
    out->voters =
        slots_where(p, sherd_partition_holders(p) & sherd_partition_code_slots(p), env->alive);
    out->learners = 0;
    relieve(env->m, p, out);
    if (sherd_slots_count(out->voters) < p->k) return false;
    out->fresh = out->voters;
    out->lost = out->salvage = false;
    out->epoch = out->reset = true;
    return true;
}

/* Whether a node that was marked out, and may retain shards, has yet to return. */
static bool misses_a_node(const struct sherd_succession_env *env, const struct sherd_partition *p)
{
    uint32_t others = sherd_partition_code_slots(p) & ~p->voters;

    return slots_where(p, others, env->alive) != others;
}

/* Learners that hold what the voters know of: by a rebuild, or by the comparison of a salvage. */
static uint32_t ready_learners(const struct sherd_succession_env *env, uint16_t index)
{
    const struct sherd_membership *m = env->m;
    const struct sherd_partition *p = &m->map->partitions[index];
    uint32_t ready = 0;

    for (uint32_t rest = slots_where(p, p->learners, env->alive); rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);

        if (is_rebuilt(m, index, slot) ||
            reports(m, index, slot, m->members[p->node[slot]].was_rebuilt))
            ready |= sherd_slot(slot);
    }
    return ready;
}

/* Whether an epoch with these voters could follow, by what is known of their nodes in `plan`. */
static bool could_follow(const struct sherd_succession_env *env, const struct sherd_partition *p,
                         const struct sherd_succession *plan, uint32_t voters)
{
    return count_alive(env, plan->node, voters) >= p->k && is_traceable(env->m, p, voters) &&
           can_be_retired(env, p) && live_epochs(p, env->m->map->live) < SHERD_OPEN_EPOCHS_MAX;
}

/* Ends a salvage: the learners that are ready become voters. The scan then marks as lost what has
 * fewer than k shards, so nodes that return at about the same time are waited for. */
static void end_salvage(const struct sherd_succession_env *env, uint16_t index, uint32_t voters,
                        struct sherd_succession *out)
{
    const struct sherd_membership *m = env->m;
    const struct sherd_partition *p = &m->map->partitions[index];

    if (env->is_stuck || !could_follow(env, p, out, voters) || !can_be_live(env, p, voters)) return;
    if (misses_a_node(env, p) && since(m->now_ms, m->loss_ms) < m->config.vacate_after_ms) return;
    out->voters = voters;
    out->fresh = gone_slots(m, p, p->voters);
    out->learners = (p->learners & ~voters) | out->fresh;
    out->lost = out->salvage = false;
    out->epoch = true;
}

/* Returns whether nodes at hand retain enough shards to save the partition (retained.h). They
 * become learners without a new epoch, which could not be live; no write can complete meanwhile. */
static bool salvage(const struct sherd_succession_env *env, uint16_t index, uint32_t intact,
                    struct sherd_succession *out)
{
    const struct sherd_membership *m = env->m;
    const struct sherd_partition *p = &m->map->partitions[index];
    uint32_t present = intact & ~slots_where(p, intact, env->out), retaining = 0;
    uint32_t ready = ready_learners(env, index);
    struct sherd_succession plan = *out;

    plan.fresh = gone_learners(m, p);
    return_slots(env, index, sherd_partition_code_slots(p) & ~p->voters, &plan);
    for (uint32_t rest = plan.learners; rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);

        if (retains(m, plan.node[slot], index, slot)) retaining |= sherd_slot(slot);
    }
    if (!could_follow(env, p, &plan, present | retaining | ready)) return false;
    *out = plan;
    if (p->salvage && plan.fresh == 0) end_salvage(env, index, present | ready, out);
    return true;
}

/* Too few voters have their state for the partition to go on as it is. `out` has the holders as
 * they would be without those voters. */
static bool plan_shortage(const struct sherd_succession_env *env, uint16_t index,
                          struct sherd_succession *out)
{
    const struct sherd_membership *m = env->m;
    const struct sherd_partition *p = &m->map->partitions[index];
    uint32_t intact = p->voters & ~gone_slots(m, p, p->voters);
    bool may_wait = may_be_saved(env, index, out);

    *out = as_is(p);
    out->salvage = !is_cache(m, index) && is_traceable(m, p, intact);
    if (!(out->salvage && p->epoch <= m->map->live && salvage(env, index, intact, out)) &&
        !may_wait)
        out->lost = true;
    return out->epoch || out->fresh != 0 || out->lost != (p->lost != 0) ||
           out->salvage != p->salvage;
}

/* Whether the partition gets a new epoch for the same holders, because a voter holds a ballot from
 * a time when the clocks were ahead. Every ballot of the new epoch is higher. */
static bool must_thaw(const struct sherd_succession_env *env, uint16_t index)
{
    const struct sherd_membership *m = env->m;
    const struct sherd_partition *p = &m->map->partitions[index];

    for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);

        if (reports(m, index, slot, m->members[p->node[slot]].frozen))
            return env->paced_urgent && !env->is_stuck && gone_slots(m, p, p->voters) == 0 &&
                   has_room(m->map, p, p->voters, p->learners) && can_be_live(env, p, p->voters);
    }
    return false;
}

static void fill_if_room(const struct sherd_succession_env *env, uint16_t index,
                         struct sherd_succession *out)
{
    const struct sherd_map *map = env->m->map;
    struct sherd_succession filled = *out;

    fill(env, index, &filled);
    if (has_room(map, &map->partitions[index], filled.voters, filled.learners)) *out = filled;
}

/* The stand-in lacks values, and must leave in the map that closes the older epochs. */
static void dismiss(const struct sherd_succession_env *env, uint16_t index,
                    struct sherd_succession *out)
{
    const struct sherd_partition *p = &env->m->map->partitions[index];
    uint32_t voters = out->voters & sherd_partition_code_slots(p);

    out->epoch = out->clean = voters != 0 && !env->is_stuck && can_be_live(env, p, voters);
    if (!out->clean) return;
    out->voters = voters;
    out->learners = 0;
    relieve(env->m, p, out);
    fill_if_room(env, index, out);
}

bool sherd_succession_plan(const struct sherd_succession_env *env, uint16_t index,
                           struct sherd_succession *out)
{
    const struct sherd_membership *m = env->m;
    const struct sherd_partition *p = &m->map->partitions[index];

    *out = as_is(p);
    if (p->k == 0) return false; /* its namespace was dropped */
    if (p->lost && (is_accepted(m, index) || !p->salvage)) return begin_anew(env, index, out);

    lose(m, p, out);
    if (p->salvage) return plan_shortage(env, index, out);
    admit(env, index, out);
    if (sherd_slots_count(out->voters) < p->k || !is_traceable(m, p, ~out->fresh))
        return plan_shortage(env, index, out);
    recall(env, index, out);
    if (!park(env, index, out)) vacate(env, index, out);
    relieve(env->m, p, out);
    fill_if_room(env, index, out);
    if (has_new_holders(p, out)) fit(env, p, out);
    out->epoch = has_new_holders(p, out) || must_thaw(env, index);
    out->clean = !out->epoch && out->fresh == 0 && awaits_scan(m->map, p) &&
                 (env->paced || (env->scanned && !env->sealing)) && is_scanned(m, index);
    if (out->clean && sherd_partition_has_stand_in(p)) dismiss(env, index, out);
    return out->epoch || out->clean || out->fresh != 0;
}

void sherd_succession_open_epoch(const struct sherd_map *next, struct sherd_partition *p,
                                 bool reset)
{
    /* Nothing was ever stored in an epoch that did not become live: it need not stay open. */
    uint32_t at = reset ? 0 : live_epochs(p, next->live);
    struct sherd_epoch *x = &p->open[at];

    SHERD_ASSERT(at < SHERD_OPEN_EPOCHS_MAX && next->version <= UINT32_MAX);
    p->epoch = (uint32_t)next->version;
    p->open_count = at + 1;
    *x = (struct sherd_epoch){.epoch = p->epoch, .voters = p->voters};
    for (size_t slot = 0; slot < SHERD_SLOTS_MAX; slot++) {
        bool votes = sherd_slots_has(p->voters, (uint8_t)slot);
        x->node[slot] = votes ? p->node[slot] : (uint16_t)SHERD_NO_NODE;
        x->incarnation[slot] = votes ? p->incarnation[slot] : 0;
    }
}

void sherd_succession_apply(struct sherd_map *next, uint16_t index,
                            const struct sherd_succession *plan)
{
    struct sherd_partition *p = &next->partitions[index];

    p->move = (struct sherd_move){0};
    p->voters = plan->voters;
    p->learners = plan->learners;
    p->lost = plan->lost;
    p->salvage = plan->salvage;
    memcpy(p->node, plan->node, sizeof(p->node));
    for (size_t slot = 0; slot < SHERD_SLOTS_MAX; slot++) {
        if (sherd_slots_has(plan->fresh, (uint8_t)slot)) {
            SHERD_ASSERT(next->next_incarnation != UINT32_MAX);
            p->incarnation[slot] = next->next_incarnation++;
        } else if (!sherd_slots_has(plan->voters | plan->learners, (uint8_t)slot)) {
            p->incarnation[slot] = 0;
        }
    }
    if (plan->clean) {
        p->open[0] = p->open[p->open_count - 1];
        p->open_count = 1;
    }
    if (plan->epoch) sherd_succession_open_epoch(next, p, plan->reset);
}
