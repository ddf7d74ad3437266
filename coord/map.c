#include "coord/map.h"

const struct sherd_partition sherd_partition_none = {.lost = 1};

void sherd_partition_clear(struct sherd_partition *p)
{
    *p = sherd_partition_none;
    for (size_t slot = 0; slot < SHERD_SLOTS_MAX; slot++)
        p->node[slot] = SHERD_NO_NODE;
}

void sherd_map_begin(struct sherd_map *map, uint8_t k, uint8_t m, uint16_t partitions)
{
    map->namespaces.next_id = 1;
    map->namespaces.count = 1;
    map->partition_count = partitions;
    map->namespaces.list[0] =
        (struct sherd_namespace){.name = "default", .partitions = partitions, .k = k, .m = m};
    for (uint16_t i = 0; i < partitions; i++) {
        sherd_partition_clear(&map->partitions[i]);
        map->partitions[i].k = k;
        map->partitions[i].m = m;
        map->partitions[i].lost = 0;
    }
}

bool sherd_map_is_needed(const struct sherd_map *map, uint32_t term, uint64_t version)
{
    if (map->version <= version) return false;
    if (version == 0 || map->term > term) return true;
    for (uint16_t i = 0; i < map->partition_count; i++) {
        const struct sherd_partition *p = &map->partitions[i];
        if (!p->lost && p->epoch > version && p->epoch <= map->live) return true;
    }
    return false;
}

bool sherd_map_is_dropped_for_good(const struct sherd_map *map, uint64_t live,
                                   struct sherd_bytes key)
{
    return live >= map->version && !sherd_namespaces_of_key(&map->namespaces, key) &&
           sherd_key_namespace(key) < map->namespaces.next_id;
}
