#include "coord/balance/shares.h"

#include "coord/map/placement.h"

/* A rate is the share of one unit of weight, with this many more bits after the point. */
enum { RATE_BITS = 16 };

static_assert(SHERD_NODES_MAX <= UINT8_MAX + 1, "a zone's number is one byte");
static_assert(SHERD_PARTITIONS < 1 << 15, "rate * weight must fit 64 bits, and a share 31");

void sherd_sharers_init(struct sherd_sharers *sharers, const struct sherd_map *map,
                        const bool *present)
{
    uint16_t first[SHERD_NODES_MAX]; /* node of each zone */

    sharers->node_count = map->node_count;
    sharers->zone_count = 0;
    for (uint16_t i = 0; i < map->node_count; i++) {
        const struct sherd_node *node = &map->nodes[i];
        uint16_t zone = 0;

        while (zone < sharers->zone_count &&
               !sherd_placement_same_zone(&map->nodes[first[zone]], node))
            zone++;
        if (zone == sharers->zone_count) first[sharers->zone_count++] = i;
        sharers->zone[i] = (uint8_t)zone;
    }
    sherd_sharers_weigh(sharers, map, 0, present);
}

void sherd_sharers_weigh(struct sherd_sharers *sharers, const struct sherd_map *map, uint8_t pool,
                         const bool *present)
{
    const uint8_t *relief = map->pools.list[pool].relief;
    uint32_t heaviest = 1;
    bool is_any_relieved = false;

    for (uint16_t i = 0; i < map->node_count; i++) {
        bool takes = present[i] && sherd_placement_takes(map, pool, i);

        sharers->weight[i] = takes ? map->nodes[i].weight : 0;
        if (sharers->weight[i] > heaviest) heaviest = sharers->weight[i];
        is_any_relieved |= takes && relief[i] != 0;
    }
    for (uint16_t i = 0; is_any_relieved && i < map->node_count; i++) {
        uint32_t scaled = sharers->weight[i] * (UINT16_MAX / heaviest);
        uint32_t left = scaled * (uint32_t)(SHERD_RELIEF_MAX - relief[i]) / SHERD_RELIEF_MAX;

        sharers->weight[i] = (uint16_t)(left == 0 && scaled != 0 ? 1 : left);
    }
}

static uint64_t smaller(uint64_t a, uint64_t b) { return a < b ? a : b; }

/* The most slots of one partition that any zone has to take. */
static uint8_t zone_level(const uint16_t *sizes, uint16_t zone_count, uint8_t n)
{
    for (uint8_t level = 1; level < n; level++) {
        uint64_t slots = 0;

        for (uint16_t zone = 0; zone < zone_count; zone++)
            slots += smaller(sizes[zone], level);
        if (slots >= n) return level;
    }
    return n;
}

/* What each zone takes if its nodes are filled at the zone's rate, each up to `whole`. */
static void fill(const struct sherd_sharers *sharers, const uint64_t *rates, uint64_t whole,
                 uint64_t *taken)
{
    memset(taken, 0, sharers->zone_count * sizeof(*taken));
    for (uint16_t i = 0; i < sharers->node_count; i++) {
        uint8_t zone = sharers->zone[i];

        taken[zone] += smaller(whole, rates[zone] * sharers->weight[i] >> RATE_BITS);
    }
}

/* The shares of the zones. A search by bits finds the highest common rate that hands out no more
 * than there is, with each zone held to what an even spread gives it at least and at most. */
static void share_among_zones(const struct sherd_sharers *sharers, uint64_t whole, uint8_t n,
                              uint64_t *shares)
{
    uint16_t sizes[SHERD_NODES_MAX] = {0};
    uint64_t rates[SHERD_NODES_MAX] = {0}, taken[SHERD_NODES_MAX], rate = 0;
    uint8_t level;

    for (uint16_t i = 0; i < sharers->node_count; i++)
        if (sharers->weight[i] != 0) sizes[sharers->zone[i]]++;
    level = zone_level(sizes, sharers->zone_count, n);
    for (int bit = 63 - __builtin_clzll(whole << RATE_BITS); bit >= 0; bit--) {
        uint64_t tried = rate | UINT64_C(1) << bit, total = 0;

        for (uint16_t zone = 0; zone < sharers->zone_count; zone++)
            rates[zone] = tried;
        fill(sharers, rates, whole, taken);
        for (uint16_t zone = 0; zone < sharers->zone_count; zone++) {
            uint64_t least = smaller(sizes[zone], level - 1u) * whole;

            taken[zone] = taken[zone] < least ? least : smaller(taken[zone], level * whole);
            total += taken[zone];
        }
        if (total > n * whole) continue;
        rate = tried;
        memcpy(shares, taken, sharers->zone_count * sizeof(*shares));
    }
}

void sherd_shares_of(const struct sherd_sharers *sharers, uint16_t partitions, uint8_t n,
                     uint32_t shares[SHERD_NODES_MAX])
{
    uint64_t whole = (uint64_t)partitions * SHERD_SHARE_SLOT; /* a slot of every partition */
    uint64_t of_zone[SHERD_NODES_MAX] = {0}, rates[SHERD_NODES_MAX] = {0}, taken[SHERD_NODES_MAX];

    share_among_zones(sharers, whole, n, of_zone);
    /* The same search within each zone, for all zones at once. */
    for (int bit = 63 - __builtin_clzll(whole << RATE_BITS); bit >= 0; bit--) {
        for (uint16_t zone = 0; zone < sharers->zone_count; zone++)
            rates[zone] |= UINT64_C(1) << bit;
        fill(sharers, rates, whole, taken);
        for (uint16_t zone = 0; zone < sharers->zone_count; zone++)
            if (taken[zone] > of_zone[zone]) rates[zone] &= ~(UINT64_C(1) << bit);
    }
    for (uint16_t i = 0; i < sharers->node_count; i++)
        shares[i] =
            (uint32_t)smaller(whole, rates[sharers->zone[i]] * sharers->weight[i] >> RATE_BITS);
}
