/* read_lease.h - for how long a node may answer reads that the keeper could not stop otherwise
 * (PROTOCOL 7.3). Pure.
 *
 * A peer vouches for a node by answering its PING without a newer map. Once most nodes have sealed
 * a map, a node that lacks it finds too few who vouch, and its lease lapses. */
#ifndef SHERD_COORD_REPLICA_READ_LEASE_H
#define SHERD_COORD_REPLICA_READ_LEASE_H

#include "coord/map/map.h"

/* Times are monotonic. Zero is a valid start. */
struct sherd_read_lease {
    uint64_t vouched_until_ms[SHERD_NODES_MAX];
};

/* What a peer has answered to a PING that was sent at `asked_ms`. */
struct sherd_vouching {
    uint16_t peer;
    uint64_t incarnation, map_version, asked_ms;
};

/* Up to the map `known`, no epoch has begun that this node has not sealed. A peer that has lost its
 * state since `map` may have sealed a newer one before. */
static inline void sherd_read_lease_note(struct sherd_read_lease *lease,
                                         const struct sherd_map *map, uint64_t known,
                                         struct sherd_vouching v)
{
    if (v.map_version != 0 && v.map_version <= known &&
        v.incarnation == map->nodes[v.peer].incarnation)
        lease->vouched_until_ms[v.peer] = v.asked_ms + SHERD_READ_LEASE_MS;
}

/* Until when half of the cluster's nodes vouch for `self`, which counts as one of them. */
uint64_t sherd_read_lease_until_ms(const struct sherd_read_lease *lease,
                                   const struct sherd_map *map, uint16_t self);

#endif
