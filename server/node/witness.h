/* witness.h - the highest store generation that this node has heard of each other node.
 *
 * Every server on disk tells all others its generation (serial.h), so that it is recorded also
 * while the keeper is down. A restarted server asks these witnesses whether its store is the newest
 * (confirmation.h). The record is part of the node metadata, and is saved together with the map.
 * Pure. */
#ifndef SHERD_SERVER_NODE_WITNESS_H
#define SHERD_SERVER_NODE_WITNESS_H

#include "coord/membership/membership.h"

struct sherd_witness {
    uint64_t cluster;
    uint16_t node_count;
    bool is_unsaved;
    struct sherd_witnessed {
        uint64_t incarnation, endpoint; /* as the map has them; the endpoint as its hash */
        uint64_t serial;
    } of[SHERD_NODES_MAX];
};

/* Follows a map that was sealed. A node with a new incarnation begins at generation 0. */
void sherd_witness_follow(struct sherd_witness *w, const struct sherd_map *map);

/* Raises the generation of a node. */
void sherd_witness_raise(struct sherd_witness *w, uint16_t node, uint64_t serial);

/* Records the generation in a report, and gives the highest that is known of that store. False if
 * the map does not name that store: then this node is no witness of it. */
bool sherd_witness_hear(struct sherd_witness *w, const struct sherd_report *r, uint64_t *highest);

#endif
