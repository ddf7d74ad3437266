#include "coord/map/placement.h"

#include <string.h>

enum { FRACTION_BITS = 32, MANTISSA_BITS = 31, NEVER = UINT8_MAX };

/* Finalizer of splitmix64 (Steele, Lea, Flood 2014): spreads neighbouring numbers over 64 bits. */
static uint64_t mix(uint64_t x)
{
    x += UINT64_C(0x9e3779b97f4a7c15);
    x = (x ^ (x >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
    x = (x ^ (x >> 27)) * UINT64_C(0x94d049bb133111eb);
    return x ^ (x >> 31);
}

/* log2(x) with FRACTION_BITS bits after the point, for x > 0: one bit per squaring. */
static uint64_t log2_fixed(uint64_t x)
{
    uint64_t whole = 63u - (uint64_t)__builtin_clzll(x);
    uint64_t mantissa = (x << (63 - whole)) >> (63 - MANTISSA_BITS); /* in [1, 2) */
    uint64_t log = whole << FRACTION_BITS;

    for (int bit = FRACTION_BITS - 1; bit >= 0; bit--) {
        mantissa = mantissa * mantissa >> MANTISSA_BITS;
        if (mantissa >> (MANTISSA_BITS + 1) == 0) continue;
        mantissa >>= 1;
        log |= UINT64_C(1) << bit;
    }
    return log;
}

/* -log2 of a fraction drawn for (seed, node): exponentially distributed, above 0. */
static uint64_t draw(uint32_t seed, uint16_t node)
{
    uint64_t hash = mix((uint64_t)seed << 16 | node);

    return (UINT64_C(64) << FRACTION_BITS) - log2_fixed(hash | 1);
}

bool sherd_placement_same_zone(const struct sherd_node *a, const struct sherd_node *b)
{
    size_t size = strlen(a->zone);

    return size == strlen(b->zone) && memcmp(a->zone, b->zone, size) == 0;
}

static bool holds(const uint16_t *taken, uint8_t n, uint16_t node)
{
    for (uint8_t i = 0; i < n; i++)
        if (taken[i] == node) return true;
    return false;
}

/* How many nodes of this node's zone the partition has taken already. */
static uint8_t crowd(const struct sherd_node *nodes, const uint16_t *taken, uint8_t n,
                     const struct sherd_node *node)
{
    uint8_t count = 0;

    for (uint8_t i = 0; i < n; i++)
        if (taken[i] != SHERD_NO_NODE && sherd_placement_same_zone(&nodes[taken[i]], node)) count++;
    return count;
}

/* How unwelcome a node is in a partition, whatever its weight. */
static uint8_t tier_of(const struct sherd_node *nodes, const uint16_t *taken, uint8_t n,
                       uint16_t id)
{
    const struct sherd_node *node = &nodes[id];

    if (node->weight == 0 || node->state == SHERD_NODE_REMOVED || holds(taken, n, id)) return NEVER;
    return (uint8_t)(crowd(nodes, taken, n, node) +
                     (node->state == SHERD_NODE_DRAINING ? SHERD_SLOTS_MAX : 0));
}

void sherd_placement_narrow(const struct sherd_node *nodes, uint16_t node_count, uint8_t n,
                            const uint16_t *taken, bool *usable)
{
    uint8_t tiers[SHERD_NODES_MAX], best = NEVER - 1;

    for (uint16_t i = 0; i < node_count; i++) {
        tiers[i] = usable[i] ? tier_of(nodes, taken, n, i) : (uint8_t)NEVER;
        if (tiers[i] < best) best = tiers[i];
    }
    for (uint16_t i = 0; i < node_count; i++)
        usable[i] = tiers[i] == best;
}

uint16_t sherd_placement_replace(const struct sherd_node *nodes, uint16_t node_count,
                                 const bool *usable, uint32_t seed, uint8_t n,
                                 const uint16_t *taken)
{
    uint16_t best = SHERD_NO_NODE;
    uint8_t best_crowd = 0;
    uint64_t best_draw = 0;

    for (uint16_t i = 0; i < node_count; i++) {
        uint8_t in_zone = usable[i] ? tier_of(nodes, taken, n, i) : (uint8_t)NEVER;

        if (in_zone == NEVER) continue;
        uint64_t drawn = draw(seed, i);
        /* weight / draw is higher, without dividing: 16 bits of weight, 39 of draw. */
        bool better =
            best == SHERD_NO_NODE || in_zone < best_crowd ||
            (in_zone == best_crowd && nodes[i].weight * best_draw > nodes[best].weight * drawn);
        if (!better) continue;
        best = i;
        best_crowd = in_zone;
        best_draw = drawn;
    }
    return best;
}

void sherd_placement_add_holders(const struct sherd_map *map, bool *nodes)
{
    for (const struct sherd_partition *p = map->partitions;
         p < map->partitions + map->partition_count; p++) {
        for (uint32_t rest = sherd_partition_holders(p); rest != 0; rest &= rest - 1)
            nodes[p->node[sherd_slots_first(rest)]] = true;
        if (p->move.incarnation != 0) nodes[p->move.target] = true;
    }
}

uint32_t sherd_placement_crowded(const struct sherd_node *nodes, const struct sherd_partition *p)
{
    struct sherd_quorum quorum = sherd_quorum_of(sherd_partition_slots(p), p->k, p->m);
    uint16_t held[SHERD_SLOTS_MAX];
    uint32_t crowded = 0;

    if (p->m == 0) return 0;
    for (uint8_t slot = 0; slot < quorum.n; slot++)
        held[slot] = sherd_slots_has(sherd_partition_holders(p), slot) ? p->node[slot]
                                                                       : (uint16_t)SHERD_NO_NODE;
    for (uint8_t slot = 0; slot < quorum.n; slot++) {
        if (held[slot] == SHERD_NO_NODE || crowd(nodes, held, slot, &nodes[held[slot]]) > 0)
            continue;
        if (crowd(nodes, held, quorum.n, &nodes[held[slot]]) > quorum.n - quorum.r)
            crowded |= sherd_slot(slot);
    }
    return crowded;
}
