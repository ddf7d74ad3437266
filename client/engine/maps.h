/* maps.h - maps that several operations look at: kept until the last one lets go.
 *
 * A reference belongs to one thread. The decoded map behind it takes up to 29 MB and never changes,
 * so all references in a process that were decoded from the same bytes share it. */
#ifndef SHERD_CLIENT_ENGINE_MAPS_H
#define SHERD_CLIENT_ENGINE_MAPS_H

#include <sherd/base.h>
#include <sherd/ecc.h>

#include "coord/map/map.h"
#include "coord/wire/raft.h"

struct sherd_map_ref {
    uint32_t holders;
    struct sherd_map *map;           /* never changes */
    uint64_t hash;                   /* of its encoded form */
    bool has_earlier_lives;          /* some slot was given to a node before it lost its state */
    struct sherd_shared_map *shared; /* owns `map` */
};

/* Decodes a map; held once for the caller. 0, -EBADMSG, -ENOMEM. */
int sherd_map_ref_decode(struct sherd_bytes encoded, struct sherd_map_ref **out);

struct sherd_map_ref *sherd_map_ref_hold(struct sherd_map_ref *ref);
void sherd_map_ref_release(struct sherd_map_ref *ref); /* NULL is allowed */

/* The hash of a key as nodes know it. It is the same in all maps of a cluster, and in no other. */
static inline uint64_t sherd_maps_hash_key(const struct sherd_map *map, struct sherd_bytes key)
{
    return sherd_hash_key(map->cluster, key.data, key.size);
}

/* As sherd_map_partition_of(); without a map, too: SHERD_NO_PARTITION. */
static inline uint16_t sherd_maps_partition_of(const struct sherd_map *map, struct sherd_bytes key)
{
    if (!map) return SHERD_NO_PARTITION;
    return sherd_map_partition_of(map, key, sherd_maps_hash_key(map, key));
}

/* The largest value that a namespace takes, by its rule and its strategy. 0: there is no limit. */
static inline uint32_t sherd_maps_value_max(const struct sherd_namespace *ns)
{
    bool is_lower = ns->value_bytes_max != 0 && ns->value_bytes_max < SHERD_RAFT_VALUE_BYTES_MAX;

    if (ns->strategy != SHERD_STRATEGY_RAFT || is_lower) return ns->value_bytes_max;
    return SHERD_RAFT_VALUE_BYTES_MAX;
}

#endif
