/* map_query.h - asks the keeper and the other nodes for their maps, before this server runs.
 *
 * A starting server uses the answers to find out whether its state_dir is the right one. The query
 * blocks, has sockets of its own, and changes nothing anywhere. */
#ifndef SHERD_SERVER_COMMON_MAP_QUERY_H
#define SHERD_SERVER_COMMON_MAP_QUERY_H

#include <sherd/base.h>

#include "client/access/credential.h"
#include "client/base/conf.h"

/* Gets one encoded map, which is empty if its sender has none yet. Returns true to end the query.
 */
typedef bool sherd_map_query_fn(void *context, bool is_of_keeper, struct sherd_bytes map);

/* Calls `on_map` for each answer that arrives within `timeout_ms`. `keeper` is its endpoint, or "".
 * A keeper that has lost its state gives no answer. Neither does anyone for whom no socket can be
 * had. */
void sherd_map_query(const struct sherd_conf *conf, const struct sherd_credential *credential,
                     const char *keeper, uint32_t timeout_ms, sherd_map_query_fn *on_map,
                     void *context);

#endif
