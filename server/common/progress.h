/* progress.h - counters of the background thread's work, for STATS and the monitor.
 *
 * Only the background thread writes them, and no decision depends on them: what the threads tell
 * each other is in signals.h. Each field is exact, but the whole is no snapshot. */
#ifndef SHERD_SERVER_COMMON_PROGRESS_H
#define SHERD_SERVER_COMMON_PROGRESS_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "coord/base/limits.h"

enum sherd_progress_task {
    SHERD_TASK_IDLE,
    SHERD_TASK_REBUILD,  /* partitions where this node is learner */
    SHERD_TASK_SCAN,     /* partitions whose epochs are to be closed */
    SHERD_TASK_CATCH_UP, /* this node was away, or was told to RECOVER */
};

/* Whether this node does its part in the cluster, or why not (census.h). */
enum sherd_standing {
    SHERD_STANDING_NO_MAP,
    SHERD_STANDING_NOT_ADMITTED,
    SHERD_STANDING_UNCONFIRMED,
    SHERD_STANDING_REBUILDING,
    SHERD_STANDING_NO_QUORUM,
    SHERD_STANDING_SETTLING,
    SHERD_STANDING_SERVING,
};

enum {
    SHERD_STUCK_MS = 2000,     /* a service that does not turn for so long counts as down */
    SHERD_UNREACHED_MS = 3000, /* and so does a peer that is not reached for so long */
};

struct sherd_progress {
    _Atomic uint32_t task;            /* enum sherd_progress_task */
    _Atomic uint32_t partitions_done; /* of this task */
    _Atomic uint32_t partitions_total;
    _Atomic uint64_t keys_done, bytes_done; /* of this task; shards made anew */
    _Atomic uint64_t keys_total;            /* estimate from the voters' counts; 0: not known */
    _Atomic uint64_t started_ms, ended_ms;  /* monotonic */
    _Atomic uint64_t rebuilt_keys, rebuilt_bytes;               /* since start, all tasks */
    _Atomic uint64_t swept, repaired, forgotten, evicted, shed; /* keys, since start */
    _Atomic uint64_t moved_keys,
        moved_bytes;                     /* copied to this node for planned moves, since start */
    _Atomic uint32_t moves;              /* partitions that it is copying */
    _Atomic uint64_t compared, differed; /* ranges of compare.h, since start */
    _Atomic uint64_t keeper_heard_ms;    /* monotonic; 0: never */
    _Atomic uint64_t keeper_changes;     /* how often the lease was taken anew */
    _Atomic uint64_t reached_ms[SHERD_NODES_MAX]; /* monotonic: when each was reachable last */
    _Atomic bool has_map;
    _Atomic bool counts[SHERD_NODES_MAX]; /* with a map: the node has started, and is not removed */
    _Atomic uint64_t stuck_ms; /* how long the process has run while the service did not turn */
    _Atomic uint32_t standing; /* enum sherd_standing */
    _Atomic uint32_t degraded, lost; /* partitions of the whole cluster */
};

/* For `keeper_heard_ms` and `reached_ms`. */
static inline bool sherd_progress_is_recent(uint64_t heard_ms, uint64_t now_ms)
{
    return heard_ms != 0 && now_ms <= heard_ms + SHERD_UNREACHED_MS;
}

/* Until there is a map, the `configured` first nodes count. */
static inline bool sherd_progress_counts_node(const struct sherd_progress *p, size_t configured,
                                              size_t node)
{
    return p->has_map ? p->counts[node] : node < configured;
}

#endif
