#include "coord/newcomer.h"

#include <string.h>

#include "coord/map_codec.h"

uint64_t sherd_newcomer_hash(const char *endpoint)
{
    return sherd_map_hash((struct sherd_bytes){endpoint, strlen(endpoint)});
}

/* Voters that are heard, with the memory that was given their slot. */
static uint32_t present_voters(const struct sherd_membership *m, const struct sherd_partition *p,
                               uint64_t now_ms)
{
    uint32_t present = 0;

    for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        const struct sherd_member *member = &m->members[p->node[slot]];

        if (sherd_member_is_alive(member, now_ms) &&
            sherd_map_is_same_life(m->map, p->node[slot], p->incarnation[slot],
                                   member->incarnation))
            present |= sherd_slot(slot);
    }
    return present;
}

/* Only `default` counts, which has the cluster's own code: a namespace that was given less parity,
 * or is a cache, is not to hold up the rebuild of the others. */
static bool is_needed(const struct sherd_membership *m, uint16_t node, uint64_t now_ms)
{
    for (uint16_t i = 0; i < m->map->namespaces.list[0].partitions; i++) {
        const struct sherd_partition *p = &m->map->partitions[i];
        int slot = sherd_partition_slot_of(p, node);

        if (slot < 0 || p->lost || !sherd_slots_has(p->voters, (uint8_t)slot)) continue;
        if (sherd_slots_count(present_voters(m, p, now_ms) & ~sherd_slot((uint8_t)slot)) < p->k)
            return true;
    }
    return false;
}

enum sherd_newcomer sherd_newcomer_judge(const struct sherd_membership *m,
                                         const struct sherd_report *r, uint64_t now_ms)
{
    if (r->node >= m->map->node_count || r->incarnation == m->map->nodes[r->node].incarnation ||
        r->incarnation == m->members[r->node].incarnation)
        return SHERD_NEWCOMER_WELCOME;
    if (r->endpoint != sherd_newcomer_hash(m->map->nodes[r->node].endpoint))
        return SHERD_NEWCOMER_ELSEWHERE;
    return r->may_have_store && is_needed(m, r->node, now_ms) ? SHERD_NEWCOMER_WAITS
                                                              : SHERD_NEWCOMER_WELCOME;
}
