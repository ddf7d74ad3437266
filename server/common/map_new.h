/* map_new.h - decodes a cluster map into memory of its own, which coord/ cannot allocate. */
#ifndef SHERD_SERVER_COMMON_MAP_NEW_H
#define SHERD_SERVER_COMMON_MAP_NEW_H

#include "coord/map/map.h"

/* Returns 0, -EBADMSG or -ENOMEM. The caller frees *out, which is NULL after a failure. */
int sherd_map_new(struct sherd_bytes encoded, struct sherd_map **out);

#endif
