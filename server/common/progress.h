/* progress.h - counters of the background thread's work, which the service reports in STATS.
 *
 * Only the background thread writes them, and no decision depends on them: what the threads tell
 * each other is in signals.h. Each field is exact, but the whole is no snapshot. */
#ifndef SHERD_SERVER_COMMON_PROGRESS_H
#define SHERD_SERVER_COMMON_PROGRESS_H

#include <stdatomic.h>
#include <stdint.h>

#include "coord/base/limits.h"

enum sherd_progress_task {
    SHERD_TASK_IDLE,
    SHERD_TASK_REBUILD,  /* partitions where this node is learner */
    SHERD_TASK_SCAN,     /* partitions whose epochs are to be closed */
    SHERD_TASK_CATCH_UP, /* this node was away, or was told to RECOVER */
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
    _Atomic uint64_t compared, differed;          /* ranges of compare.h, since start */
    _Atomic uint64_t keeper_heard_ms;             /* monotonic; 0: never */
    _Atomic uint64_t reached_ms[SHERD_NODES_MAX]; /* monotonic: when each was reachable last */
};

#endif
