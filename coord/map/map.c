#include "coord/map/map.h"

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
    map->namespaces.list[0] = (struct sherd_namespace){
        .name = "default", .partitions = partitions, .k = k, .m = m, .ordered = 1};
    for (uint16_t i = 0; i < partitions; i++) {
        sherd_partition_clear(&map->partitions[i]);
        map->partitions[i].k = k;
        map->partitions[i].m = m;
        map->partitions[i].lost = 0;
    }
}

unsigned sherd_map_count_nodes(const struct sherd_map *map)
{
    unsigned count = 0;

    for (uint16_t i = 0; i < map->node_count; i++)
        count += sherd_map_counts_node(map, i);
    return count;
}

/* Whether somebody votes who did not in the oldest open epoch, or not with this memory. */
static bool has_admitted(const struct sherd_partition *p)
{
    for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        if (p->open[0].incarnation[slot] != p->incarnation[slot]) return true;
    }
    return false;
}

/* A scan follows the admission of learners anyway. But they may never be done, so it does not wait
 * for them where it lets the partition bear more losses. */
bool sherd_partition_needs_scan(const struct sherd_partition *p)
{
    bool takes_more_than_k = sherd_quorum_of(sherd_partition_slots(p), p->k, p->m).r > p->k;

    /* The stand-in leaves with that scan, and may have the only other copy of some values. */
    if (sherd_partition_has_stand_in(p)) return (p->learners & sherd_partition_code_slots(p)) == 0;
    return p->open_count > 1 && (p->learners == 0 || takes_more_than_k || has_admitted(p));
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
