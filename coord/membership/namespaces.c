#include "coord/membership/namespaces.h"

#include <string.h>

#include "coord/balance/balance.h"
#include "coord/balance/policy.h"
#include "coord/base/assert.h"
#include "coord/map/placement.h"
#include "coord/membership/succession.h"
#include "coord/membership/takeover.h"
#include "coord/wire/raft.h"

/* ---- holders ---- */

/* Weighs each node by the slots that it is still owed, which leaves the planner little to correct.
 * Zones still come first. */
static void weigh(const struct sherd_map *map, const struct sherd_namespace *ns,
                  const uint32_t *load, struct sherd_node *nodes)
{
    uint64_t slots = (uint64_t)ns->partitions * (uint64_t)(ns->k + ns->m);
    uint64_t weights = 0;

    for (uint16_t i = 0; i < map->node_count; i++)
        if (sherd_pool_has(&map->pools, ns->pool, i)) weights += map->nodes[i].weight;
    for (uint16_t i = 0; weights != 0 && i < map->node_count; i++) {
        if (map->nodes[i].weight == 0 || !sherd_pool_has(&map->pools, ns->pool, i)) continue;
        uint64_t share = 4 * slots * map->nodes[i].weight / weights; /* in quarters */
        uint64_t had = 4 * (uint64_t)load[i];
        nodes[i].weight = share > had ? (uint16_t)(share - had) : 1;
    }
}

static bool place(struct sherd_membership *m, const struct sherd_candidates *from,
                  uint16_t partition, uint32_t *load)
{
    const struct sherd_namespace *ns = from->ns;
    uint16_t *holders = m->next->partitions[partition].node;

    if (m->map->pools.list[ns->pool].policy != SHERD_POLICY_RANDOM)
        weigh(m->map, ns, load, m->next->nodes);
    for (size_t slot = 0; slot < SHERD_SLOTS_MAX; slot++)
        holders[slot] = SHERD_NO_NODE;
    for (int slot = 0; slot < ns->k + ns->m; slot++) {
        holders[slot] = sherd_policy_choose(from, partition, holders);
        if (holders[slot] == SHERD_NO_NODE) return false;
        load[holders[slot]]++;
    }
    return true;
}

bool sherd_namespaces_begin(struct sherd_membership *m, const struct sherd_namespace *ns,
                            const bool *usable)
{
    uint32_t load[SHERD_NODES_MAX] = {0};
    struct sherd_strain strains[SHERD_NODES_MAX] = {0};
    bool takes[SHERD_NODES_MAX] = {false}, enough = true;
    struct sherd_candidates from = {m->next, ns, takes, strains};

    for (uint16_t i = 0; i < m->map->node_count; i++) {
        takes[i] = usable[i] && sherd_placement_is_open(&m->map->nodes[i]);
        strains[i] = m->members[i].strain;
    }
    sherd_relief_begin(m->next, ns, strains, takes);
    for (uint16_t i = ns->first; enough && i < ns->first + ns->partitions; i++)
        enough = place(m, &from, i, load);
    for (uint16_t i = 0; i < m->map->node_count; i++)
        m->next->nodes[i].weight = m->map->nodes[i].weight;
    if (!enough) return false;

    sherd_balance_spread(m->next, ns, takes);
    for (uint16_t i = ns->first; i < ns->first + ns->partitions; i++) {
        struct sherd_succession all = {.epoch = true, .reset = true};

        all.voters = all.fresh = sherd_slots_below((uint8_t)(ns->k + ns->m));
        memcpy(all.node, m->next->partitions[i].node, sizeof(all.node));
        sherd_succession_apply(m->next, i, &all);
    }
    return true;
}

/* ---- changes ---- */

/* The place of one that was dropped, or a new one. NULL: there are as many as there can be. */
static struct sherd_namespace *find_place(struct sherd_map *map)
{
    struct sherd_namespace *end = &map->namespaces.list[map->namespaces.count];

    if (map->namespaces.next_id == UINT16_MAX) return NULL; /* no number is given twice */
    for (struct sherd_namespace *ns = map->namespaces.list; ns < end; ns++)
        if (ns->name[0] == '\0') return ns;
    if (map->namespaces.count == SHERD_NAMESPACES_MAX ||
        map->partition_count + SHERD_NAMESPACE_PARTITIONS > SHERD_PARTITIONS)
        return NULL;
    return end;
}

static bool are_enough(const struct sherd_map *map, const struct sherd_namespace *ns,
                       const bool *alive)
{
    unsigned count = 0;

    if (ns->strategy == SHERD_STRATEGY_RAFT) return true;
    for (uint16_t i = 0; i < map->node_count; i++)
        count += alive[i] && sherd_placement_takes(map, ns->pool, i);
    return count >= (unsigned)ns->k + ns->m;
}

bool sherd_namespaces_can_be_anchored(const struct sherd_map *map, const bool *alive)
{
    for (uint16_t i = 0; i < map->namespaces.list[0].partitions; i++) {
        const struct sherd_partition *p = &map->partitions[i];
        uint8_t silent = 0;

        for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1)
            if (!alive[p->node[sherd_slots_first(rest)]]) silent++;
        if (silent < sherd_partition_quorum(p).r) return true;
    }
    return false;
}

/* Whether the pool that a namespace is to move to can hold it. */
static bool fits_pool(const struct sherd_map *map, const struct sherd_namespace_change *change,
                      const bool *alive)
{
    struct sherd_namespace moved = *sherd_namespaces_named(&map->namespaces, change->ns.name);

    if (!(change->rules & SHERD_RULE_POOL) || moved.pool == change->ns.pool) return true;
    moved.pool = change->ns.pool;
    return are_enough(map, &moved, alive);
}

static bool have_nodes(const struct sherd_map *map, const struct sherd_namespace_change *change,
                       const bool *alive)
{
    if (change->action == SHERD_NAMESPACE_DROP) return sherd_namespaces_can_be_anchored(map, alive);
    if (change->action == SHERD_NAMESPACE_SET) return fits_pool(map, change, alive);
    return change->action != SHERD_NAMESPACE_CREATE ||
           (sherd_namespaces_can_be_anchored(map, alive) && are_enough(map, &change->ns, alive));
}

bool sherd_namespaces_can_change(const struct sherd_membership *m, const bool *alive)
{
    return have_nodes(m->map, &m->change, alive);
}

/* Of all rules, only the expiry and a lower limit on values apply to what etcd keeps. */
static bool are_raft_rules(const struct sherd_namespace *ns)
{
    return ns->pool == 0 && !ns->compress && !ns->ordered && !ns->shed_parity && !ns->search &&
           ns->min_shards == 0 && ns->hot_percent == 0 && ns->origin[0] == '\0' &&
           ns->quota_bytes == 0 && ns->value_bytes_max <= SHERD_RAFT_VALUE_BYTES_MAX;
}

static bool fit_origin_and_tier(const struct sherd_namespace *ns)
{
    bool needs_disk = ns->hot_percent != 0 || ns->write_mode == SHERD_WRITE_BEHIND;

    return ns->hot_percent <= 100 && ns->write_mode <= SHERD_WRITE_BEHIND &&
           (ns->write_mode == SHERD_WRITE_NONE || ns->origin[0] != '\0') &&
           (!needs_disk || ns->tier == SHERD_TIER_DISK);
}

static bool can_exist(const struct sherd_namespace *ns)
{
    if (!fit_origin_and_tier(ns)) return false;
    if (ns->strategy == SHERD_STRATEGY_RAFT)
        return ns->kind == SHERD_STORE && ns->tier == SHERD_TIER_DISK && are_raft_rules(ns);
    return ns->strategy == SHERD_STRATEGY_ERASURE && ns->k >= 1 &&
           ns->k + ns->m <= SHERD_SLOTS_MAX && ns->shed_parity <= (ns->kind == SHERD_CACHE) &&
           ns->tier <= SHERD_TIER_MEMORY && sherd_namespace_allows_min_shards(ns, ns->min_shards);
}

static bool can_take_rules(const struct sherd_namespace *old,
                           const struct sherd_namespace_change *change)
{
    struct sherd_namespace changed = *old;

    /* Its journal may get an entry at any moment. */
    if (old->write_mode == SHERD_WRITE_BEHIND && sherd_namespaces_leaves_origin(old, change))
        return false;
    sherd_namespace_take_rules(&changed, &change->ns, change->rules);
    return change->ns.shed_parity <= (old->kind == SHERD_CACHE) && can_exist(&changed);
}

static enum sherd_reason refuse_new(struct sherd_membership *m, const struct sherd_namespace *ns)
{
    if (!can_exist(ns)) return SHERD_REASON_BAD;
    return find_place(m->map) ? SHERD_REASON_NONE : SHERD_REASON_FULL;
}

static enum sherd_reason refuse(struct sherd_membership *m,
                                const struct sherd_namespace_change *change)
{
    const struct sherd_namespace *ns = &change->ns, *old = NULL;

    if (change->action < SHERD_NAMESPACE_CREATE || change->action > SHERD_NAMESPACE_DROP ||
        !sherd_namespace_is_name(ns->name) || ns->value_bytes_max > SHERD_GIB || ns->compress > 1 ||
        ns->kind > SHERD_CACHE || ns->evict > SHERD_EVICT_FIFO || ns->shed_parity > 1 ||
        ns->ordered > 1 || ns->search > 1 || ns->quota_bytes > INT64_MAX ||
        (change->rules & ~SHERD_RULES_ALL) != 0)
        return SHERD_REASON_BAD;
    if (m->map->version == 0 || m->change.action != 0 || sherd_takeover_is_under_way(m))
        return SHERD_REASON_SEALING;
    if (!sherd_pool_exists(&m->map->pools, ns->pool)) return SHERD_REASON_BAD;
    old = sherd_namespaces_named(&m->map->namespaces, ns->name);
    if (change->action == SHERD_NAMESPACE_CREATE)
        return old ? SHERD_REASON_EXISTS : refuse_new(m, ns);
    if (!old) return SHERD_REASON_MISSING;
    if (!can_take_rules(old, change)) return SHERD_REASON_BAD;
    return change->action == SHERD_NAMESPACE_DROP && old->id == 0 ? SHERD_REASON_BAD
                                                                  : SHERD_REASON_NONE;
}

/* Whether the keeper has only just started, and not heard all nodes yet. */
static bool may_yet_report(const struct sherd_membership *m, uint64_t now_ms)
{
    if (m->began_ms != 0 && now_ms > m->began_ms + 2 * SHERD_ALIVE_MS) return false;
    for (uint16_t i = 0; i < m->map->node_count; i++)
        if (m->members[i].heard_ms == 0) return true;
    return false;
}

enum sherd_reason sherd_membership_change(struct sherd_membership *m,
                                          const struct sherd_namespace_change *change,
                                          uint64_t now_ms)
{
    enum sherd_reason reason = refuse(m, change);
    bool alive[SHERD_NODES_MAX] = {false};

    if (reason != SHERD_REASON_NONE) return reason;
    for (uint16_t i = 0; i < m->map->node_count; i++)
        alive[i] = sherd_member_can_seal(&m->members[i], now_ms);
    if (!have_nodes(m->map, change, alive))
        return may_yet_report(m, now_ms) ? SHERD_REASON_SEALING : SHERD_REASON_NODES;
    m->change = *change;
    return SHERD_REASON_NONE;
}

static void create(struct sherd_membership *m, const bool *alive)
{
    struct sherd_map *next = m->next;
    struct sherd_namespace *ns = find_place(next);
    uint16_t first, partitions = SHERD_NAMESPACE_PARTITIONS;
    bool begun;

    SHERD_ASSERT(ns != NULL); /* there was a place when it was taken up */
    if (ns == &next->namespaces.list[next->namespaces.count]) {
        first = next->partition_count;
        next->namespaces.count++;
        next->partition_count = (uint16_t)(first + partitions);
    } else {
        first = ns->first;
        partitions = ns->partitions;
    }
    *ns = m->change.ns;
    ns->id = next->namespaces.next_id++;
    ns->first = first;
    ns->partitions = partitions;
    for (uint16_t i = first; i < first + partitions; i++)
        sherd_partition_clear(&next->partitions[i]);
    if (ns->strategy == SHERD_STRATEGY_RAFT) {
        /* Nobody holds its partitions, as if it were dropped. Its code only says that it exists. */
        ns->k = 1;
        ns->m = 0;
        return;
    }
    for (uint16_t i = first; i < first + partitions; i++) {
        next->partitions[i].k = ns->k;
        next->partitions[i].m = ns->m;
    }
    begun = sherd_namespaces_begin(m, ns, alive);
    SHERD_ASSERT(begun); /* sherd_namespaces_can_change() said so */
}

/* Whoever sees the next map has no slot of it any more, and drops what it held. */
static void drop(struct sherd_map *next, struct sherd_namespace *ns)
{
    *ns = (struct sherd_namespace){.id = ns->id, .first = ns->first, .partitions = ns->partitions};
    for (uint16_t i = ns->first; i < ns->first + ns->partitions; i++)
        sherd_partition_clear(&next->partitions[i]);
}

void sherd_namespaces_change(struct sherd_membership *m, const bool *alive)
{
    const struct sherd_namespace *wanted = &m->change.ns;
    const struct sherd_namespace *old = sherd_namespaces_named(&m->next->namespaces, wanted->name);
    struct sherd_namespace *ns =
        old ? &m->next->namespaces.list[old - m->next->namespaces.list] : NULL;

    switch (m->change.action) {
    case SHERD_NAMESPACE_CREATE: create(m, alive); break;
    case SHERD_NAMESPACE_DROP: drop(m->next, ns); break;
    case SHERD_NAMESPACE_SET: sherd_namespace_take_rules(ns, wanted, m->change.rules); break;
    default: break;
    }
}
