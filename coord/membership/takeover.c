#include "coord/membership/takeover.h"

#include "coord/membership/seal.h"

enum { INCARNATIONS_LEFT_MIN = 1 << 28 };

bool sherd_takeover_is_under_way(const struct sherd_membership *m)
{
    return m->config.provisional || sherd_map_is_fence(m->map);
}

bool sherd_takeover_is_sound(const struct sherd_map *map)
{
    for (uint16_t i = 0; i < map->node_count; i++)
        if (map->nodes[i].since > map->next_incarnation) return false;
    return map->term_before < map->term && map->term <= map->version &&
           map->version <= UINT32_MAX - 2 * SHERD_TERM_GAP && map->next_incarnation != 0 &&
           map->next_incarnation <= UINT32_MAX - INCARNATIONS_LEFT_MIN;
}

/* To seal a provisional map is no promise: a node that has gone may come back with a later one,
 * and one whose disk is slow may have got a later one already. One whose disk is full could not
 * seal the fence. */
static bool has_sealed(const struct sherd_membership *m, uint16_t node)
{
    const struct sherd_member *member = &m->members[node];

    if (member->map_version != m->map->version) return false;
    return !m->config.provisional ||
           (sherd_member_can_seal(member, m->now_ms) && !member->is_sealing);
}

/* The keeper before may have known more: it told some nodes, or none. */
static uint64_t known_live(const struct sherd_membership *m)
{
    return m->live_heard > m->map->live ? m->live_heard : m->map->live;
}

static void find_sealers(const struct sherd_membership *m, bool sealers[SHERD_NODES_MAX])
{
    for (uint16_t i = 0; i < m->map->node_count; i++)
        sealers[i] = has_sealed(m, i);
}

/* Voters of `x` among those who have sealed this map, and so no later one, with the memory that
 * voted. While there are r of them, the keeper before has not made a later epoch live (PROTOCOL
 * 7.3). */
static uint8_t witnesses(const struct sherd_membership *m, uint16_t index,
                         const struct sherd_epoch *x, const bool *sealers)
{
    uint8_t count = 0;

    for (uint32_t rest = x->voters; rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        if (sealers[x->node[slot]] &&
            !sherd_seal_is_gone(m, index, x->node[slot], x->incarnation[slot]))
            count++;
    }
    return count;
}

/* Whether half of the cluster's nodes are among `sealers` with the state that the map knows. With
 * `hopes`, whether that may yet come about. */
static bool is_half(const struct sherd_membership *m, const bool *sealers, bool hopes)
{
    unsigned count = 0;

    for (uint16_t i = 0; i < m->map->node_count; i++)
        count += sherd_map_counts_node(m->map, i) &&
                 (sealers[i] ? m->members[i].incarnation == m->map->nodes[i].incarnation : hopes);
    return 2 * count >= sherd_map_count_nodes(m->map);
}

/* Whether so many witnesses show that no later epoch was live. Fewer than q may have been left to
 * lose their leases, but only after most nodes had sealed a later map. */
static bool is_proof(const struct sherd_membership *m, struct sherd_quorum quorum, uint8_t count,
                     const bool *sealers)
{
    return count >= quorum.r &&
           (count >= quorum.q || !sherd_seal_has_lease(m, quorum) || is_half(m, sealers, false));
}

static bool have_all_sealed(const struct sherd_membership *m, const struct sherd_partition *p)
{
    for (uint32_t rest = sherd_partition_holders(p); rest != 0; rest &= rest - 1)
        if (!has_sealed(m, p->node[sherd_slots_first(rest)])) return false;
    return true;
}

/* A node that has handed its slot over has lost nothing, and may be needed as a witness of the old
 * epoch while the new one is not known to be live (PROTOCOL 7.15). */
static bool awaits_old_holder(const struct sherd_membership *m, const struct sherd_partition *p)
{
    const struct sherd_epoch *x = &p->open[0];

    if (p->open_count < 2 || p->open[1].epoch <= known_live(m)) return false;
    for (uint32_t rest = x->voters; rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);

        if (x->incarnation[slot] == p->incarnation[slot] && !has_sealed(m, x->node[slot]))
            return true;
    }
    return false;
}

/* Any r voters of a later takeover must include one of these witnesses. Where the partition is
 * lost, or its epoch not known to be live, any holder may know better. */
static bool has_quorum(const struct sherd_membership *m, uint16_t index, const bool *sealers)
{
    const struct sherd_partition *p = &m->map->partitions[index];
    struct sherd_quorum quorum = sherd_partition_quorum(p);
    uint8_t count = 0;

    if (p->lost || p->epoch > known_live(m)) return false;
    count = witnesses(m, index, &p->open[p->open_count - 1], sealers);
    return is_proof(m, quorum, count, sealers) && count > quorum.n - quorum.r;
}

static bool has_leases(const struct sherd_membership *m, const struct sherd_partition *p)
{
    for (const struct sherd_epoch *x = p->open; x < p->open + p->open_count; x++)
        if (sherd_seal_has_lease(m, sherd_epoch_quorum(p, x))) return true;
    return false;
}

uint16_t sherd_takeover_awaited(const struct sherd_membership *m)
{
    bool sealers[SHERD_NODES_MAX] = {0};
    uint16_t awaited = 0;

    if (m->map->version == 0) return m->map->partition_count;
    find_sealers(m, sealers);
    for (uint16_t i = 0; i < m->map->partition_count; i++) {
        const struct sherd_partition *p = &m->map->partitions[i];

        if (has_quorum(m, i, sealers)) continue;
        if (!have_all_sealed(m, p) || awaits_old_holder(m, p) ||
            (has_leases(m, p) && !is_half(m, sealers, false) && is_half(m, sealers, true)))
            awaited++;
    }
    return awaited;
}

void sherd_takeover_fence(struct sherd_map *map, uint64_t hash)
{
    int next_id = map->namespaces.next_id + SHERD_NAMESPACE_GAP;

    map->namespaces.next_id = next_id < UINT16_MAX ? (uint16_t)next_id : UINT16_MAX;
    map->version += SHERD_TERM_GAP;
    map->predecessor = hash;
    map->term_before = map->term;
    map->term = (uint32_t)map->version;
}

/* Where no epoch at all was live before, any k voters may have gone on alone. */
bool sherd_takeover_is_vouched_for(const struct sherd_membership *m, uint16_t index,
                                   const bool sealers[SHERD_NODES_MAX])
{
    const struct sherd_partition *p = &m->map->partitions[index];

    for (uint32_t i = p->open_count; i-- > 0;) {
        const struct sherd_epoch *x = &p->open[i];

        if (!is_proof(m, sherd_epoch_quorum(p, x), witnesses(m, index, x, sealers), sealers))
            return false;
        if (x->epoch <= known_live(m)) return true;
    }
    return sherd_slots_count(p->voters) -
               witnesses(m, index, &p->open[p->open_count - 1], sealers) <
           p->k;
}

void sherd_takeover_conclude(const struct sherd_membership *m)
{
    bool sealers[SHERD_NODES_MAX] = {0};

    find_sealers(m, sealers);
    m->next->live = known_live(m);
    for (uint16_t i = 0; i < m->map->partition_count; i++) {
        /* A map that was missed may have begun a later epoch, which the survivors do not know. */
        m->next->partitions[i].salvage = false;
        /* Or it may have thawed a move, whose target still says that its copy is complete. */
        m->next->partitions[i].move = (struct sherd_move){0};
        if (!m->map->partitions[i].lost && !sherd_takeover_is_vouched_for(m, i, sealers))
            m->next->partitions[i].lost = 1;
    }
}
