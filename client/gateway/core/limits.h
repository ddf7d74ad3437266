/* limits.h - the limits that all protocols of the gateway share, and the counters behind them.
 *
 * The counters belong to the process, so any thread may use them. */
#ifndef SHERD_CLIENT_GATEWAY_CORE_LIMITS_H
#define SHERD_CLIENT_GATEWAY_CORE_LIMITS_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

enum {
    GATEWAY_CONNECTIONS_DEFAULT = 16384,
    GATEWAY_REQUEST_BYTES_MAX = 64 << 20, /* of one request that is held in memory as a whole */
    GATEWAY_REQUEST_KEYS_MAX = 16384,     /* that one request reads; it writes SHERD_TXN_KEYS_MAX */
    GATEWAY_PIPELINE_MAX = 64,            /* requests of one connection that run at once */
    GATEWAY_QUEUED_BYTES_PAUSE = 32 << 20, /* of unsent replies: the connection is not read */
    GATEWAY_QUEUED_BYTES_MAX = 320 << 20,  /* of unsent replies: the connection is closed */
    GATEWAY_BUFFERED_BYTES_MAX = 1 << 30,  /* of requests and replies, on all connections */
    GATEWAY_LOBBY_MAX = 1024,              /* connections that have not signed in, in one thread */
    GATEWAY_LOBBY_MS = 10000,              /* they have so long to do it */
    GATEWAY_STALL_MS = 60000, /* a client may pause so long within a request, or a reply */
    GATEWAY_DRAIN_MS = 10000, /* after SIGTERM, requests in flight have so long */
};

/* X(name, meaning) */
#define GATEWAY_COUNTER_MAP(X)                                        \
    X(connections, "open connections")                                \
    X(connections_total, "connections that were accepted")            \
    X(refused_connections, "connections refused for the limit")       \
    X(closed_for_limit, "connections closed for one of the limits")   \
    X(buffered_bytes, "bytes of requests and replies held in memory") \
    X(requests, "requests that reached the cluster")                  \
    X(hits, "reads of a key that had a value")                        \
    X(misses, "reads of a key that had none")                         \
    X(writes, "requests that changed a key")                          \
    X(failures, "requests that the cluster failed")

struct gateway_counters {
#define X(name, meaning) _Atomic uint64_t name;
    GATEWAY_COUNTER_MAP(X)
#undef X
};

static inline void gateway_count(_Atomic uint64_t *counter, int64_t change)
{
    atomic_fetch_add_explicit(counter, (uint64_t)change, memory_order_relaxed);
}

#endif
