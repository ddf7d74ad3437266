/* current_map.h - the newest map that the engine has, and the requests for a newer one.
 *
 * A map is replaced only by a later version of the same cluster. The erasure codes that it names
 * are prepared first, so an operation never lacks one. The module also finds the callers' namespace
 * in each map. */
#ifndef SHERD_CLIENT_ENGINE_CLUSTER_CURRENT_MAP_H
#define SHERD_CLIENT_ENGINE_CLUSTER_CURRENT_MAP_H

#include "client/engine/maps.h"
#include "client/net/peers.h"
#include "client/value/codes.h"

enum { SHERD_MAP_AGAIN_US = 5000 }; /* the least time between two requests for a map */

/* The owner sets the first group of members and zeroes the rest. */
struct sherd_current_map {
    struct sherd_peers *peers;
    /* The callers' namespace. If it is empty, keys are as nodes know them and no rules hold. */
    char ns_name[SHERD_NAMESPACE_BYTES_MAX];

    struct sherd_map_ref *ref;   /* NULL before the first map */
    const struct sherd_map *map; /* that of `ref`, or NULL */
    struct sherd_codes codes;
    const struct sherd_namespace *ns; /* NULL if there is no name, or the map lacks it */
    uint64_t ns_missing_us;           /* since when the map lacks it */
    uint64_t asked_us;                /* when a node was last asked for its map */
    uint64_t version_asked;           /* the newest that a node announced and was asked for */
    size_t last_asked;                /* counts through the peers, which are asked in turn */
};

void sherd_current_map_fini(struct sherd_current_map *c);

/* Decodes a map and prepares its codes. *out is NULL unless it is newer than the current one.
 * Returns 0, -ENOMEM, or -EBADMSG, also for a map of another cluster. */
int sherd_current_map_decode_newer(struct sherd_current_map *c, struct sherd_bytes encoded,
                                   struct sherd_map_ref **out);

/* Takes over a map that sherd_current_map_decode_newer() has just returned. */
void sherd_current_map_replace(struct sherd_current_map *c, struct sherd_map_ref *ref);

/* Asks one peer, which may be NULL, for its map. Returns false if it cannot be asked. */
bool sherd_current_map_ask_peer(struct sherd_current_map *c, struct sherd_peer *p);

/* The same, but the request does not delay those to other peers. */
bool sherd_current_map_ask_aside(struct sherd_current_map *c, struct sherd_peer *p);

/* Asks a node in one of these slots for its map, or else any node. `p` may be NULL. It does nothing
 * within SHERD_MAP_AGAIN_US of the last request. */
void sherd_current_map_ask(struct sherd_current_map *c, const struct sherd_partition *p,
                           uint32_t slots);

/* Asks a peer for the newer map that it has announced, unless one was asked for a moment ago. */
void sherd_current_map_ask_newer(struct sherd_current_map *c, struct sherd_peer *p,
                                 uint64_t version);

/* Keeps asking while there is no map, or none with the callers' namespace. Call it in each turn. */
void sherd_current_map_ask_if_missing(struct sherd_current_map *c);

/* True if the callers' namespace is not in the map, but may have been made a moment ago. */
bool sherd_current_map_is_looking(const struct sherd_current_map *c);

#endif
