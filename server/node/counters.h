/* counters.h - what the service has handled and what it has refused, for STATS. Only the thread of
 * the service uses them. */
#ifndef SHERD_SERVER_NODE_COUNTERS_H
#define SHERD_SERVER_NODE_COUNTERS_H

#include <stdint.h>

/* What was refused or odd, by kind. */
#define SHERD_COUNTER_MAP(X)                                                               \
    X(bad_message)     /* not ours, or beyond a limit */                                   \
    X(unknown_session) /* a session that was forgotten, or of another life of this node */ \
    X(repeated)        /* a message number seen before */                                  \
    X(stale_epoch)                                                                         \
    X(stale_sealing)                                                                       \
    X(stranger)                                                                            \
    X(lost_partition)                                                                      \
    X(lost_values) /* markers of a loss (PROTOCOL 7.8); a retry counts again */            \
    X(nack_ballot)                                                                         \
    X(nack_version)                                                                        \
    X(full)                                                                                \
    X(clock)                                                                               \
    X(undecided_limit)                                                                     \
    X(different_value) /* one ballot, two values: a broken client */                       \
    X(damaged)         /* a shard came that does not fit its CRC */                        \
    X(bad_request)     /* not for this kind of socket, or not for a node */                \
    X(map_refused)                                                                         \
    X(no_memory)                                                                           \
    X(store_fault)     /* the store refuses changes, or lost those of a turn */            \
    X(reply_full)      /* shards were asked for, of which a reply had too many already */  \
    X(answers_dropped) /* the peer is gone, does not read, or has asked for too much at once */

struct sherd_counters {
    uint64_t requests, messages;
    uint64_t bytes_in, bytes_out; /* through TCP */
#define X(name) uint64_t name;
    SHERD_COUNTER_MAP(X)
#undef X
};

#endif
