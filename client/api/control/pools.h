/* pools.h - a change of a pool that needs no parsing, for the library's own use. */
#ifndef SHERD_CLIENT_API_CONTROL_POOLS_H
#define SHERD_CLIENT_API_CONTROL_POOLS_H

#include <sherd/pools.h>

#include "coord/membership/pools.h"

/* As sherd_pool_create() and the others. */
[[nodiscard]] int sherd_pool_change_make(struct sherd_client *c,
                                         const struct sherd_pool_change *change,
                                         struct sherd_member_result *out);

#endif
