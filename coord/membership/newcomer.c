#include "coord/membership/newcomer.h"

#include <string.h>

#include "coord/map/stand_in.h"
#include "coord/membership/map_codec.h"
#include "coord/membership/seal.h"
#include "coord/membership/succession.h"
#include "coord/membership/takeover.h"

enum { CONNECT_MS = 2000 }; /* nodes try a keeper that is away about twice a second */

static const uint64_t on_disk = UINT64_C(1) << 63; /* of an incarnation */

uint64_t sherd_newcomer_hash(const char *endpoint)
{
    return sherd_map_hash((struct sherd_bytes){endpoint, strlen(endpoint)});
}

uint64_t sherd_newcomer_incarnation(uint64_t random, bool is_on_disk)
{
    return (random & ~on_disk) | (is_on_disk ? on_disk : 0) | 1; /* never 0 */
}

/* Voters of a partition among `nodes`, parked or not, with the memory that was given their slot. */
static uint32_t present_voters(const struct sherd_membership *m, uint16_t index, const bool *nodes)
{
    const struct sherd_partition *p = &m->map->partitions[index];
    uint32_t present = 0;

    for (uint32_t rest = sherd_partition_survivors(p); rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);

        if (nodes[p->node[slot]] &&
            !sherd_seal_is_gone(m, index, p->node[slot], p->incarnation[slot]))
            present |= sherd_slot(slot);
    }
    return present;
}

/* Of no cache, and not lost. */
static bool is_store(const struct sherd_map *map, uint16_t index)
{
    const struct sherd_namespace *ns = sherd_namespaces_of_partition(&map->namespaces, index);

    return ns && !sherd_namespace_is_expendable(ns) && !map->partitions[index].lost;
}

/* Others count if they are alive, and were heard at `since_ms` or later. */
static bool is_needed(const struct sherd_membership *m, uint16_t node, uint64_t since_ms,
                      uint64_t now_ms)
{
    bool others[SHERD_NODES_MAX] = {0};

    for (uint16_t i = 0; i < m->map->node_count; i++)
        others[i] = i != node && sherd_member_is_alive(&m->members[i], now_ms) &&
                    m->members[i].heard_ms >= since_ms;
    for (uint16_t i = 0; i < m->map->partition_count; i++) {
        const struct sherd_partition *p = &m->map->partitions[i];
        int slot = sherd_partition_slot_of(p, node);

        if (!is_store(m->map, i)) continue;
        if (slot < 0 || !sherd_slots_has(sherd_partition_survivors(p), (uint8_t)slot)) continue;
        if (!sherd_succession_can_salvage(m, i, present_voters(m, i, others), others)) return true;
        if (sherd_takeover_is_under_way(m) && !sherd_takeover_is_vouched_for(m, i, others))
            return true;
    }
    return false;
}

bool sherd_newcomer_is_needed(const struct sherd_membership *m, uint16_t node, uint64_t now_ms)
{
    return is_needed(m, node, 0, now_ms);
}

uint32_t sherd_newcomer_replaced_in(const struct sherd_membership *m, const struct sherd_report *r)
{
    if (r->node >= m->map->node_count || !sherd_membership_knows_map(m, r)) return 0;
    return r->incarnation != m->map->nodes[r->node].incarnation ? (uint32_t)m->map->version : 0;
}

/* A store that is given up counts as sealed (seal.c), but answers in its old epoch if it is back.
 * As few as r voters may go on, and write with q of those: the rest must not be a read quorum. */
static bool could_answer_in(const struct sherd_partition *p, const struct sherd_epoch *x,
                            uint16_t node)
{
    struct sherd_quorum old = sherd_epoch_quorum(p, x);

    for (uint32_t rest = x->voters; rest != 0; rest &= rest - 1)
        if (x->node[sherd_slots_first(rest)] == node)
            return old.n - sherd_quorum_of(old.r, p->k, p->m).q >= old.r;
    return false;
}

/* Not where a later epoch is live: that was judged while the store counted. */
static bool could_answer_reads(const struct sherd_map *map, uint16_t node)
{
    for (uint16_t i = 0; i < map->partition_count; i++) {
        const struct sherd_partition *p = &map->partitions[i];

        for (uint32_t j = p->open_count; is_store(map, i) && j-- > 0;) {
            if (could_answer_in(p, &p->open[j], node)) return true;
            if (p->open[j].epoch <= map->live) break;
        }
    }
    return false;
}

/* Whether the present life may still run where the node was before. A keeper that has just started
 * gives it the time to connect. */
static bool may_run_elsewhere(const struct sherd_membership *m, const struct sherd_report *r,
                              uint64_t now_ms)
{
    const struct sherd_member *member = &m->members[r->node];

    if (!sherd_membership_knows_map(m, r)) return false; /* a takeover may need its map now */
    if (member->endpoint == 0 || member->endpoint == r->endpoint) return false;
    if (member->heard_ms != 0) return sherd_member_is_alive(member, now_ms);
    return m->began_ms == 0 || now_ms - m->began_ms < CONNECT_MS;
}

enum sherd_newcomer sherd_newcomer_judge(const struct sherd_membership *m,
                                         const struct sherd_report *r, struct sherd_sighting seen,
                                         uint64_t now_ms)
{
    const struct sherd_node *node;

    if (r->node >= m->map->node_count) return SHERD_NEWCOMER_WELCOME; /* and then not heard */
    node = &m->map->nodes[r->node];
    if (node->state == SHERD_NODE_REMOVED && sherd_membership_knows_map(m, r))
        return SHERD_NEWCOMER_ELSEWHERE;
    if (r->incarnation == node->incarnation || r->incarnation == m->members[r->node].incarnation)
        return SHERD_NEWCOMER_WELCOME;
    if (r->endpoint != sherd_newcomer_hash(node->endpoint)) return SHERD_NEWCOMER_ELSEWHERE;
    if (sherd_member_had(&m->members[r->node], r->incarnation))
        return SHERD_NEWCOMER_WELCOME; /* and then not heard */
    /* That it holds our map proves nothing: any node shows it. With another one it is not heard
     * anyway, and a takeover may need that map. */
    if (r->incarnation != seen.life && sherd_membership_knows_map(m, r))
        return SHERD_NEWCOMER_UNSEEN;
    if (may_run_elsewhere(m, r, now_ms))
        return m->members[r->node].heard_ms > seen.since_ms ? SHERD_NEWCOMER_OCCUPIED
                                                            : SHERD_NEWCOMER_EARLY;
    if (r->is_store_lost || (node->incarnation & on_disk) == 0) return SHERD_NEWCOMER_WELCOME;
    if (sherd_newcomer_is_needed(m, r->node, now_ms)) return SHERD_NEWCOMER_WAITS;
    if (could_answer_reads(m->map, r->node)) return SHERD_NEWCOMER_MAY_RETURN;
    /* Who was stopped together with this node still counts as alive. */
    return is_needed(m, r->node, seen.since_ms, now_ms) ? SHERD_NEWCOMER_EARLY
                                                        : SHERD_NEWCOMER_WELCOME;
}
