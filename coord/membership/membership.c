#include "coord/membership/membership.h"

#include <string.h>

#include "coord/base/assert.h"
#include "coord/base/sparse.h"
#include "coord/membership/move.h"
#include "coord/membership/namespaces.h"
#include "coord/membership/newcomer.h"
#include "coord/membership/nodes.h"
#include "coord/membership/seal.h"
#include "coord/membership/succession.h"
#include "coord/membership/takeover.h"

enum {
    SHUNNED_TIMES = 10, /* vacate_after: so many other spares can be tried meanwhile */
    STARTS_MAX = 3,     /* that are waited for: who ends after each would never be replaced */
};

static void note_holders(struct sherd_membership *m)
{
    memset(m->holds, 0, sizeof(m->holds));
    for (uint16_t i = 0; i < m->map->partition_count; i++) {
        const struct sherd_partition *p = &m->map->partitions[i];
        for (uint32_t rest = sherd_partition_holders(p); rest != 0; rest &= rest - 1)
            m->holds[p->node[sherd_slots_first(rest)]] = true;
    }
}

/* Whether some map since the last live one may have: a keeper that starts has only the newest. */
static bool may_have_made_or_dropped(const struct sherd_map *map)
{
    for (const struct sherd_partition *p = map->partitions;
         p < map->partitions + map->partition_count; p++)
        if (p->k == 0 || (p->epoch > map->live && p->open_count == 1)) return true;
    return false;
}

static bool makes_or_drops(const struct sherd_namespace_change *change)
{
    return change->action == SHERD_NAMESPACE_CREATE || change->action == SHERD_NAMESPACE_DROP;
}

void sherd_membership_init(struct sherd_membership *m, const struct sherd_membership_config *config,
                           struct sherd_map *map, struct sherd_map *next)
{
    SHERD_ASSERT(map->namespaces.count >= 1 && map->namespaces.list[0].k >= 1);
    SHERD_ASSERT(map->node_count <= SHERD_NODES_MAX && map->partition_count <= SHERD_PARTITIONS);
    /* Nodes there are not are never looked at, and there is room for many. */
    sherd_sparse_zero(m, offsetof(struct sherd_membership, members));
    sherd_sparse_zero(m->members, map->node_count * sizeof(m->members[0]));
    m->config = *config;
    m->map = map;
    m->next = next;
    m->made_or_dropped = may_have_made_or_dropped(map) ? map->version : 0;
    if (map->version == 0) map->next_incarnation = 1; /* 0 names no memory */
    note_holders(m);
}

void sherd_membership_recall_endpoints(struct sherd_membership *m, const struct sherd_map *before)
{
    for (uint16_t i = 0; i < before->node_count && i < m->map->node_count; i++)
        m->members[i].endpoint = sherd_newcomer_hash(before->nodes[i].endpoint);
}

static void begin_life(struct sherd_member *member, uint64_t incarnation)
{
    uint64_t past[SHERD_PAST_LIVES] = {member->incarnation};

    memcpy(&past[1], member->past, sizeof(past) - sizeof(past[0]));
    sherd_sparse_zero(member, sizeof(*member));
    member->incarnation = incarnation;
    memcpy(member->past, past, sizeof(past));
}

bool sherd_membership_knows_map(const struct sherd_membership *m, const struct sherd_report *r)
{
    const struct sherd_map *map = m->map;

    if (r->cluster == 0) return r->map_version == 0;
    return r->cluster == map->cluster && r->map_version <= map->version &&
           sherd_map_descends(map, r->term, r->map_version);
}

/* Whatever it had done there, it has nothing of it any more. But a report under an older map may
 * speak of an incarnation that is not the present one: the node says it again under this one. */
static void note_forgotten(struct sherd_membership *m, const struct sherd_report *r)
{
    struct sherd_member *member = &m->members[r->node];

    for (size_t i = 0; 8 * i < m->map->partition_count; i++) {
        member->rebuilt[i] &= (uint8_t)~r->forgotten[i];
        member->scanned[i] &= (uint8_t)~r->forgotten[i];
        member->was_rebuilt[i] &= (uint8_t)~r->forgotten[i];
    }
    if (r->map_version != m->map->version) return;
    for (uint16_t i = 0; i < m->map->partition_count; i++) {
        uint32_t incarnation = 0;
        if (r->forgotten[i / 8] >> i % 8 & 1)
            incarnation = sherd_partition_incarnation_of(&m->map->partitions[i], r->node);
        if (incarnation == 0 || member->forgotten[i] == incarnation) continue;
        member->forgotten[i] = incarnation;
        m->loss_ms = m->now_ms;
    }
}

/* Whether a partition of this node stands still until it seals what most others did. */
static bool is_behind(const struct sherd_membership *m, uint16_t node)
{
    const struct sherd_member *member = &m->members[node];

    if (!m->is_sealed || member->map_version >= m->map->version ||
        !sherd_member_is_alive(member, m->now_ms))
        return false;
    for (uint16_t i = 0; i < m->map->partition_count; i++)
        if (m->map->partitions[i].epoch > member->map_version &&
            sherd_partition_slot_of(&m->map->partitions[i], node) >= 0)
            return true;
    return false;
}

/* Time that passes counts against nodes only while the keeper hears most of those that hold
 * something: cut off, or paused, it knows nothing of the others, and they come back to it one after
 * the other. Who was replaced and switched off does not count. */
static void pass_time(struct sherd_membership *m, uint64_t now_ms)
{
    uint64_t passed_ms = m->now_ms != 0 && now_ms > m->now_ms ? now_ms - m->now_ms : 0;
    unsigned heard = 0, known = 0, sealed = 0;

    if (m->now_ms == 0) m->began_ms = now_ms;
    m->now_ms = now_ms;
    for (uint16_t i = 0; i < m->map->node_count; i++) {
        bool alive = sherd_member_is_alive(&m->members[i], now_ms);
        heard += alive;
        known += alive || m->holds[i];
        sealed += alive && m->members[i].map_version == m->map->version;
    }
    m->is_sealed = 2 * sealed > known;
    if (2 * heard < known || passed_ms == 0) return;
    for (uint16_t i = 0; i < m->map->node_count; i++)
        m->members[i].down_ms += passed_ms; /* half may be most of a partition that needs this */
    if (2 * heard == known) return;
    for (uint16_t i = 0; i < m->map->node_count; i++) {
        if (!sherd_member_is_starting(&m->members[i], now_ms)) m->members[i].silent_ms += passed_ms;
        if (sherd_member_is_alive(&m->members[i], now_ms)) m->members[i].starts.ran_ms += passed_ms;
        if (is_behind(m, i)) m->members[i].behind_ms += passed_ms;
        if (m->members[i].refuses) m->members[i].refuses_ms += passed_ms;
        if (m->members[i].is_full) m->members[i].full_ms += passed_ms;
    }
}

bool sherd_membership_hear(struct sherd_membership *m, const struct sherd_report *r,
                           uint64_t now_ms)
{
    struct sherd_member *member = &m->members[r->node < SHERD_NODES_MAX ? r->node : 0];

    pass_time(m, now_ms);
    if (r->node >= m->map->node_count || r->incarnation == 0) return false;
    if (!sherd_membership_knows_map(m, r) || sherd_member_had(member, r->incarnation)) return false;
    if (r->incarnation != member->incarnation) {
        begin_life(member, r->incarnation);
        m->loss_ms = now_ms;
    }
    if (r->map_version < member->map_version) return false; /* overtaken on the way */

    member->heard_ms = now_ms != 0 ? now_ms : 1;
    if (member->silent_ms >= m->config.vacate_after_ms) m->loss_ms = now_ms;
    member->silent_ms = member->down_ms = 0;
    member->endpoint = r->endpoint;
    member->has_disk = r->serial != 0 && !r->is_in_memory;
    member->mount = r->mount;
    member->is_sealing = r->is_sealing;
    member->refuses = r->refuses;
    if (!r->refuses) member->refuses_ms = 0;
    member->is_full = r->is_full;
    member->is_serving = r->is_serving;
    member->is_unconfirmed = r->is_unconfirmed;
    member->pressed_tiers = r->pressed_tiers;
    member->configured = r->configured;
    member->strain = r->strain;
    if (member->full_ms >= m->config.vacate_after_ms)
        member->shunned_until_ms = now_ms + SHUNNED_TIMES * (uint64_t)m->config.vacate_after_ms;
    if (!r->is_full) member->full_ms = 0;
    if (r->map_version > member->map_version || r->map_version == m->map->version)
        member->behind_ms = 0; /* it can seal */
    if (r->map_version != member->map_version) member->sealed_ms = now_ms;
    member->map_version = r->map_version;
    if (r->live > m->live_heard && r->live <= r->map_version) m->live_heard = r->live;
    memcpy(member->rebuilt, r->rebuilt, sizeof(member->rebuilt));
    memcpy(member->scanned, r->scanned, sizeof(member->scanned));
    memcpy(member->was_rebuilt, r->was_rebuilt, sizeof(member->was_rebuilt));
    memcpy(member->frozen, r->frozen, sizeof(member->frozen));
    memcpy(member->retained, r->retained, m->map->partition_count);
    note_forgotten(m, r);
    return true;
}

static void note_start(const struct sherd_membership *m, struct sherd_starts *starts, uint64_t id)
{
    if (id != starts->id) {
        uint32_t before = starts->ran_ms < m->config.vacate_after_ms ? starts->count : 0;

        *starts = (struct sherd_starts){.count = before + 1, .id = id};
    }
    if (starts->count <= STARTS_MAX) starts->until_ms = m->now_ms + SHERD_STARTING_MS;
}

void sherd_membership_hear_starting(struct sherd_membership *m, uint64_t endpoint, uint64_t id,
                                    uint64_t now_ms)
{
    pass_time(m, now_ms);
    for (uint16_t i = 0; i < m->map->node_count; i++)
        if (sherd_newcomer_hash(m->map->nodes[i].endpoint) == endpoint)
            note_start(m, &m->members[i].starts, id);
}

static bool has_new_life(const struct sherd_membership *m, uint16_t node)
{
    uint64_t reported = m->members[node].incarnation;

    return reported != 0 && reported != m->map->nodes[node].incarnation;
}

static bool has_disk(const struct sherd_membership *m, uint16_t node)
{
    return m->members[node].heard_ms != 0 ? m->members[node].has_disk
                                          : m->map->nodes[node].has_disk;
}

static uint64_t mount_of(const struct sherd_membership *m, uint16_t node)
{
    return m->members[node].heard_ms != 0 ? m->members[node].mount : m->map->nodes[node].mount;
}

/* Whether the shared settings in the node's configuration are not those that it had before. Only
 * such an edit changes the cluster's, so a server that restarts with an outdated file does not. */
static bool was_reconfigured(const struct sherd_membership *m, uint16_t node)
{
    return m->members[node].heard_ms != 0 &&
           sherd_settings_digest(&m->members[node].configured) != m->map->nodes[node].configured;
}

static void change_settings(struct sherd_membership *m)
{
    const struct sherd_setting_change *c = &m->setting;

    for (uint16_t i = m->map->node_count; i-- > 0;) {
        if (!was_reconfigured(m, i)) continue;
        m->next->configured = m->members[i].configured;
        m->next->nodes[i].configured = sherd_settings_digest(&m->next->configured);
    }
    if (!m->has_setting) return;

    struct sherd_settings *settings =
        c->node == SHERD_NO_NODE ? &m->next->settings : &m->next->nodes[c->node].settings;
    if (c->unsets)
        sherd_settings_unset(settings, c->setting);
    else
        sherd_settings_set(settings, c->setting, c->value);
}

enum sherd_reason sherd_membership_configure(struct sherd_membership *m,
                                             const struct sherd_setting_change *c)
{
    bool is_for_node = c->node != SHERD_NO_NODE;

    if (c->setting >= SHERD_SETTINGS || (is_for_node && sherd_setting_is_shared(c->setting)) ||
        (!c->unsets && !sherd_setting_allows(c->setting, c->value)))
        return SHERD_REASON_BAD;
    if (m->map->version == 0 || sherd_takeover_is_under_way(m) || m->has_setting)
        return SHERD_REASON_SEALING;
    if (is_for_node && !sherd_map_has_node(m->map, c->node)) return SHERD_REASON_MISSING;
    if (c->setting == SHERD_SETTING_REPLICATION_FACTOR && !c->unsets &&
        c->value > sherd_map_count_nodes(m->map))
        return SHERD_REASON_NODES;
    m->setting = *c;
    m->has_setting = true;
    return SHERD_REASON_NONE;
}

enum sherd_reason sherd_membership_pause(struct sherd_membership *m, bool is_paused)
{
    if (m->map->version == 0 || sherd_takeover_is_under_way(m) || m->has_pause)
        return SHERD_REASON_SEALING;
    m->has_pause = true;
    m->pause = is_paused;
    return SHERD_REASON_NONE;
}

static void begin_next(struct sherd_membership *m)
{
    sherd_map_copy(m->next, m->map);
    m->next->version = m->map->version + 1;
    if (m->has_pause) m->next->is_rebalance_paused = m->pause;
    change_settings(m);
    for (uint16_t i = 0; i < m->map->node_count; i++) {
        m->next->nodes[i].has_disk = has_disk(m, i);
        m->next->nodes[i].mount = mount_of(m, i);
        if (!has_new_life(m, i)) continue;
        m->next->nodes[i].incarnation = m->members[i].incarnation;
        m->next->nodes[i].since = m->next->next_incarnation;
    }
}

/* The first map: everybody has a memory, all of them empty, so all vote (PROTOCOL 7.2). */
static int boot(struct sherd_membership *m)
{
    const struct sherd_map *map = m->map;
    bool all[SHERD_NODES_MAX];

    if (!m->config.init) return 0;
    for (uint16_t i = 0; i < map->node_count; i++)
        if (m->members[i].incarnation == 0) return 0;
    begin_next(m);
    m->next->cluster = m->config.cluster;
    m->next->term = 1;
    memset(all, true, sizeof(all));
    /* Else too few nodes may hold slots. */
    return sherd_namespaces_begin(m, &m->next->namespaces.list[0], all) ? SHERD_MEMBERSHIP_PUBLISH
                                                                        : 0;
}

/* An audit is void once somebody is back, who may take writes. It outlasts a moment in which the
 * others cannot go on: a full disk refuses changes now and then, and no long audit would end. But
 * not SHERD_AUDIT_LAPSE_MS: later, other values may depend on who is to leave (PROTOCOL 7.7). */
static void note_audit(struct sherd_membership *m, const struct sherd_succession_env *env,
                       uint16_t index)
{
    const struct sherd_partition *p = &m->map->partitions[index];
    uint32_t leavers = sherd_succession_leavers(env, p);
    struct sherd_audit *a = &m->audits[index];
    bool has_lapsed = m->now_ms > a->needed_ms + SHERD_AUDIT_LAPSE_MS;
    struct sherd_succession plan;

    if (a->epoch != p->epoch || p->lost || (a->leaving & ~leavers) != 0 || has_lapsed)
        *a = (struct sherd_audit){0};
    sherd_succession_plan(env, index, &plan);
    if (plan.audit == 0) return;
    if (plan.audit != a->slots)
        *a = (struct sherd_audit){.state = SHERD_AUDIT_WANTED,
                                  .id = ++m->last_audit,
                                  .epoch = p->epoch,
                                  .slots = plan.audit,
                                  .leaving = leavers & ~plan.audit};
    a->needed_ms = m->now_ms;
}

static void note_audits(struct sherd_membership *m, const struct sherd_succession_env *env)
{
    if (!env->may_vacate && m->audit_count == 0) return;
    m->audit_count = 0;
    for (uint16_t i = 0; i < m->map->partition_count; i++) {
        note_audit(m, env, i);
        if (m->audits[i].state != SHERD_AUDIT_NONE) m->audit_count++;
    }
}

void sherd_membership_put_off_audit(struct sherd_membership *m, uint16_t index)
{
    m->audits[index].due_ms = m->now_ms + SHERD_AUDIT_AGAIN_MS;
}

void sherd_membership_audited(struct sherd_membership *m, uint16_t index, bool has_passed)
{
    m->audits[index].state = has_passed ? SHERD_AUDIT_PASSED : SHERD_AUDIT_FAILED;
    sherd_membership_put_off_audit(m, index);
}

unsigned sherd_membership_count_audits(const struct sherd_membership *m,
                                       enum sherd_audit_state state)
{
    unsigned count = 0;

    for (uint16_t i = 0; m->audit_count != 0 && i < m->map->partition_count; i++)
        count += m->audits[i].state == state;
    return count;
}

static bool is_due(const struct sherd_succession_env *env)
{
    const struct sherd_membership *m = env->m;
    struct sherd_succession plan;

    if (m->config.republish || m->change.action != 0 || m->has_setting || m->has_pause) return true;
    for (uint16_t i = 0; i < m->map->node_count; i++)
        if (has_new_life(m, i) || has_disk(m, i) != m->map->nodes[i].has_disk ||
            mount_of(m, i) != m->map->nodes[i].mount || was_reconfigured(m, i))
            return true;
    for (uint16_t i = 0; i < m->map->partition_count; i++)
        if (sherd_succession_plan(env, i, &plan)) return true;
    return false;
}

/* Whether a node that counts as alive has not been heard since the next map is due: it may have
 * died just now, and a map that waits for it would stop even the reads that go on without it. */
static bool awaits_word(const struct sherd_membership *m)
{
    for (uint16_t i = 0; i < m->map->node_count; i++)
        if (sherd_member_is_alive(&m->members[i], m->now_ms) && m->members[i].heard_ms < m->due_ms)
            return true;
    return false;
}

/* A map in which nothing waits for seals is live from the start. */
static uint64_t live_of(const struct sherd_map *map)
{
    for (uint16_t i = 0; i < map->partition_count; i++)
        if (map->partitions[i].epoch > map->live && !map->partitions[i].lost) return map->live;
    return map->version;
}

static int take_over(struct sherd_membership *m)
{
    if (sherd_takeover_awaited(m) > 0) return 0;
    if (m->config.provisional) return SHERD_MEMBERSHIP_FENCE;
    begin_next(m);
    sherd_takeover_conclude(m);
    m->next->live = live_of(m->next);
    return SHERD_MEMBERSHIP_PUBLISH;
}

int sherd_membership_step(struct sherd_membership *m, uint64_t now_ms)
{
    struct sherd_succession_env env;
    struct sherd_succession plan;
    struct sherd_move_plan moves;

    if (m->batch_ms == 0) m->batch_ms = m->map_ms = now_ms;
    pass_time(m, now_ms);
    if (sherd_takeover_is_under_way(m)) return take_over(m);
    if (m->map->version == 0) return boot(m);
    if (sherd_membership_is_sealing(m) && sherd_seal_is_live(m)) {
        m->map->live = m->map->version;
        return SHERD_MEMBERSHIP_LIVE;
    }
    sherd_succession_look(m, &env);
    if (m->made_or_dropped > m->map->live && !sherd_namespaces_can_be_anchored(m->map, env.alive))
        env.is_stuck = true;
    if (!sherd_namespaces_can_change(m, env.alive)) m->change.action = 0;
    note_audits(m, &env);
    if (sherd_move_plan(m, &env, &moves)) {
        env.paced |= moves.may_clean;
    } else if (!is_due(&env)) {
        m->due_ms = 0;
        return 0;
    }
    if (m->due_ms == 0) m->due_ms = now_ms;
    if (awaits_word(m)) return 0;

    m->due_ms = 0; /* if this map cannot be written, all are heard again for the next try */
    begin_next(m);
    m->is_batch = false;
    for (uint16_t i = 0; i < m->map->partition_count; i++) {
        if (!sherd_succession_plan(&env, i, &plan)) continue;
        sherd_succession_apply(m->next, i, &plan);
        m->is_batch |= plan.clean || (plan.voters & m->map->partitions[i].learners) != 0;
    }
    sherd_move_apply(m, &moves);
    sherd_namespaces_change(m, env.alive);
    if (!makes_or_drops(&m->change) && m->made_or_dropped <= m->map->live)
        m->next->live = live_of(m->next);
    return SHERD_MEMBERSHIP_PUBLISH;
}

void sherd_membership_commit(struct sherd_membership *m)
{
    SHERD_ASSERT(m->next->version == m->map->version + 1);
    sherd_move_commit(m);
    sherd_move_pace_note(&m->pace, m->map, m->next, m->now_ms);
    sherd_map_copy(m->map, m->next);
    note_holders(m);
    m->map_ms = m->now_ms;
    if (m->is_batch) m->batch_ms = m->now_ms;
    m->config.republish = false;
    if (makes_or_drops(&m->change)) m->made_or_dropped = m->map->version;
    m->change.action = 0;
    m->has_setting = m->has_pause = false;
    for (uint16_t i = 0; i < m->map->partition_count; i++)
        if (!m->map->partitions[i].lost) m->accepted[i / 8] &= (uint8_t) ~(1u << i % 8);
}

bool sherd_membership_accept_loss(struct sherd_membership *m)
{
    if (sherd_takeover_is_under_way(m)) return false;
    for (uint16_t i = 0; i < m->map->partition_count; i++) {
        if (m->map->partitions[i].lost) m->accepted[i / 8] |= (uint8_t)(1u << i % 8);
        if (m->audits[i].state != SHERD_AUDIT_FAILED) continue;
        m->audits[i].state = SHERD_AUDIT_PASSED;
        m->audits[i].needed_ms = m->now_ms;
    }
    return true;
}

bool sherd_membership_is_sealing(const struct sherd_membership *m)
{
    return m->map->live < m->map->version;
}
