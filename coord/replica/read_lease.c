#include "coord/replica/read_lease.h"

static unsigned count_vouching(const struct sherd_read_lease *lease, const struct sherd_map *map,
                               uint16_t self, uint64_t at_ms)
{
    unsigned count = 0;

    for (uint16_t i = 0; i < map->node_count; i++)
        count +=
            sherd_map_counts_node(map, i) && (i == self || lease->vouched_until_ms[i] >= at_ms);
    return count;
}

uint64_t sherd_read_lease_until_ms(const struct sherd_read_lease *lease,
                                   const struct sherd_map *map, uint16_t self)
{
    unsigned nodes = sherd_map_count_nodes(map);
    uint64_t until_ms = 0;

    for (uint16_t i = 0; i < map->node_count; i++) {
        uint64_t at_ms = lease->vouched_until_ms[i];

        if (at_ms > until_ms && 2 * count_vouching(lease, map, self, at_ms) >= nodes)
            until_ms = at_ms;
    }
    return until_ms;
}
