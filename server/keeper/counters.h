/* counters.h - what the keeper's modules count for its statistics. */
#ifndef SHERD_SERVER_KEEPER_COUNTERS_H
#define SHERD_SERVER_KEEPER_COUNTERS_H

#include <stdint.h>

#define SHERD_KEEPER_COUNTER_MAP(X)                                                           \
    X(heartbeats)                                                                             \
    X(reports_refused) /* no such node, another cluster, a newer map, newcomer.h, serial.h */ \
    X(bad_message)                                                                            \
    X(bad_request)                                                                            \
    X(maps_published)                                                                         \
    X(write_errors)                                                                           \
    X(messages_dropped) /* the peer is gone or does not read */

struct sherd_keeper_counters {
#define X(name) uint64_t name;
    SHERD_KEEPER_COUNTER_MAP(X)
#undef X
};

#endif
