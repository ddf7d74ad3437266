/* stats.h - the counters of the `stats` command. They cover this gateway, not the cluster. */
#ifndef SHERD_CLIENT_GATEWAY_MEMCACHED_STATS_H
#define SHERD_CLIENT_GATEWAY_MEMCACHED_STATS_H

#include "client/gateway/core/loop.h"
#include "client/gateway/memcached/request.h"

/* Counts a request that has ended. Any thread may call it. */
void memcached_stats_count(const struct memcached_request *r, enum memcached_status status);

/* Answers a MEMCACHED_STATS request. */
void memcached_stats_report(const struct gateway *gateway, const struct memcached_request *r,
                            struct memcached_result *result);

#endif
