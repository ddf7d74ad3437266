/* map_change.h - has the keeper make a change to the map that does no harm if it is made twice. */
#ifndef SHERD_CLIENT_API_MAP_CHANGE_H
#define SHERD_CLIENT_API_MAP_CHANGE_H

#include <sherd/sherd.h>

#include "coord/map/map.h"

struct sherd_map_change {
    uint8_t kind; /* of the request, which the keeper answers with SEALED or NACK */
    struct sherd_bytes body;
    bool (*is_in)(const struct sherd_map *map, const void *context);
    const void *context;
};

/* Offers the change until a newer map has it, and then waits for the reachable nodes to follow that
 * map, all within the client's timeout. TIMEOUT: the keeper did not take it. UNCERTAIN: it may
 * still take effect. NOT_FOUND and BAD_ARGUMENT are the keeper's refusals. 0, or negative errno. */
int sherd_map_change_make(struct sherd_client *c, const struct sherd_map_change *change,
                          enum sherd_outcome *outcome);

#endif
