#include "coord/membership/seal.h"

bool sherd_seal_is_gone(const struct sherd_membership *m, uint16_t index, uint16_t node,
                        uint32_t incarnation)
{
    uint64_t life = m->members[node].incarnation;

    if (incarnation != 0 && m->members[node].forgotten[index] == incarnation) return true;
    if (life == 0) life = m->map->nodes[node].incarnation; /* not heard: as it was */
    return !sherd_map_is_same_life(m->map, node, incarnation, life);
}

bool sherd_seal_has_sealed(const struct sherd_membership *m, uint16_t index, uint16_t node,
                           uint32_t incarnation, uint64_t version)
{
    const struct sherd_member *member = &m->members[node];

    return member->incarnation != 0 && !sherd_seal_is_gone(m, index, node, incarnation) &&
           member->map_version >= version;
}

bool sherd_seal_can_answer(const struct sherd_membership *m, uint16_t index,
                           const struct sherd_epoch *x, uint8_t slot, uint64_t next)
{
    uint16_t node = x->node[slot];
    uint32_t incarnation = x->incarnation[slot];

    return !sherd_seal_is_gone(m, index, node, incarnation) &&
           !sherd_seal_has_sealed(m, index, node, incarnation, next);
}

bool sherd_seal_has_lease(const struct sherd_membership *m, struct sherd_quorum quorum)
{
    return sherd_quorum_needs_lease(quorum, sherd_map_count_nodes(m->map));
}

/* Whether most nodes sealed `next` so long ago that the others have lost their read leases. */
static bool have_leases_lapsed(const struct sherd_membership *m, uint16_t index, uint64_t next)
{
    unsigned sealed = 0;

    /* That was waited for once, unless the map became live because the partition was lost. */
    if (next <= m->map->live && !m->map->partitions[index].lost) return true;
    for (uint16_t i = 0; i < m->map->node_count; i++)
        sealed += sherd_map_counts_node(m->map, i) && m->members[i].map_version >= next &&
                  m->members[i].sealed_ms + SHERD_READ_LEASE_WAIT_MS <= m->now_ms;
    return 2 * sealed > sherd_map_count_nodes(m->map);
}

/* Whether the voters of `x` that have not sealed `next` yet, and still could, are too few for a
 * write, and for a read. `trusts_leases`: they may also have stopped answering reads. */
static bool is_over(const struct sherd_membership *m, uint16_t index, const struct sherd_epoch *x,
                    uint64_t next, bool trusts_leases)
{
    struct sherd_quorum quorum = sherd_epoch_quorum(&m->map->partitions[index], x);
    uint8_t left = 0;

    for (uint32_t rest = x->voters; rest != 0; rest &= rest - 1)
        if (sherd_seal_can_answer(m, index, x, sherd_slots_first(rest), next)) left++;
    if (left >= quorum.q) return false;
    return left < quorum.r ||
           (trusts_leases && sherd_seal_has_lease(m, quorum) && have_leases_lapsed(m, index, next));
}

static uint16_t index_of(const struct sherd_membership *m, const struct sherd_partition *p)
{
    return (uint16_t)(p - m->map->partitions);
}

bool sherd_seal_is_retired(const struct sherd_membership *m, const struct sherd_partition *p)
{
    for (uint32_t i = 0; i + 1 < p->open_count; i++)
        if (!is_over(m, index_of(m, p), &p->open[i], p->open[i + 1].epoch, true)) return false;
    return true;
}

bool sherd_seal_is_shut(const struct sherd_membership *m, const struct sherd_partition *p)
{
    return sherd_seal_is_retired(m, p) &&
           is_over(m, index_of(m, p), &p->open[p->open_count - 1], m->map->version, false);
}

/* Enough to write; or, after a while, to read: one may have died just then. Not if r or more are
 * missing: the next epoch would need their seals, and could not vacate them. */
bool sherd_seal_are_enough(const struct sherd_partition *p, uint8_t sealed, bool waited)
{
    struct sherd_quorum quorum = sherd_partition_quorum(p);

    return sealed >= quorum.q || (waited && sealed >= quorum.r && quorum.n - sealed < quorum.r);
}

static bool is_manned(const struct sherd_membership *m, const struct sherd_partition *p)
{
    bool waited = m->now_ms >= m->map_ms + SHERD_READABLE_MS;
    uint8_t sealed = 0;

    for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        if (sherd_seal_has_sealed(m, index_of(m, p), p->node[slot], p->incarnation[slot], p->epoch))
            sealed++;
    }
    return sherd_seal_are_enough(p, sealed, waited);
}

/* Whether a takeover must hear of this map, unless it finds `default` lost (PROTOCOL 7.12). */
static bool is_anchored(const struct sherd_membership *m)
{
    for (uint16_t i = 0; i < m->map->namespaces.list[0].partitions; i++)
        if (sherd_seal_is_shut(m, &m->map->partitions[i])) return true;
    return false;
}

bool sherd_seal_is_live(const struct sherd_membership *m)
{
    for (uint16_t i = 0; i < m->map->partition_count; i++) {
        const struct sherd_partition *p = &m->map->partitions[i];
        if (p->lost || p->epoch <= m->map->live) continue;
        if (!is_manned(m, p) || !sherd_seal_is_retired(m, p)) return false;
    }
    /* Of a namespace that comes or goes, no voters of an older epoch would tell. */
    return m->made_or_dropped <= m->map->live || is_anchored(m);
}
