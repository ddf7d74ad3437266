/* progress.h - what the background thread and the service tell each other, and STATS. Atomics,
 * written by the background unless said otherwise; single fields are exact, the whole is no
 * snapshot. */
#ifndef SHERD_SERVER_COMMON_PROGRESS_H
#define SHERD_SERVER_COMMON_PROGRESS_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "coord/base/limits.h"
#include "server/common/sightings.h"
#include "server/service/frozen.h"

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
    _Atomic uint64_t unshed;          /* keys whose parity could not go, since start */
    _Atomic bool is_evicting;         /* an EVICT job is running */
    _Atomic uint64_t keeper_heard_ms; /* monotonic; 0: never */
    _Atomic bool refuses;             /* sherd_service_refusal(); set by the service */
    _Atomic uint32_t lately_size;   /* of the largest value that came lately; set by the service */
    _Atomic bool is_tight;          /* the process is near `max_memory`; set by the service */
    _Atomic uint64_t full_until_ms; /* monotonic: a rebuild or repair lacks room; set by both */
    _Atomic uint64_t backlog;       /* keys and partitions that the background must still repair */
    _Atomic uint64_t recover_asked; /* how often RECOVER came (set by the service) ... */
    _Atomic uint64_t recover_done;  /* ... and how many of those are done */
    _Atomic uint64_t compared, differed;                /* ranges of compare.h, since start */
    _Atomic uint32_t forgotten_slots[SHERD_PARTITIONS]; /* slot incarnations; set by the service */
    _Atomic uint8_t retained[SHERD_PARTITIONS];         /* coord/map/retained.h; likewise */
    _Atomic uint64_t seen;           /* node_state.h; the service forgets it while it has repairs */
    _Atomic uint64_t ticks;          /* of the service, which counts them: it is not stuck */
    _Atomic uint64_t serial;         /* serial.h, as it is durable; set by the service */
    _Atomic uint64_t serial_heard;   /* ... the highest that the keeper or a node has named */
    _Atomic uint64_t serial_missed;  /* ... one that proves an old copy; the service takes it */
    _Atomic bool is_confirmed;       /* confirmation.h; set after the two above */
    _Atomic bool is_followed;        /* the keeper knows the newest serial of this store */
    _Atomic bool is_serial_wanted;   /* it does not, until that grows; cleared by the service */
    _Atomic bool is_superseded;      /* the keeper will not listen to this incarnation again */
    bool takes_new_incarnation;      /* the store was replaced; set before the service is opened */
    _Atomic uint32_t replaced_in;    /* coord/replica/partition.h, as the keeper said last */
    _Atomic int64_t clock_offset_ms; /* sherd_engine_clock_offset() */
    _Atomic bool has_clock_offset;   /* set after it */
    _Atomic bool is_answered;        /* some report was; set after what the keeper said */
    /* Epoch and slot incarnation of a partition's last rebuild. The service saves them, and sets
       them from its store before the background starts. */
    _Atomic uint64_t rebuilt_in[SHERD_PARTITIONS];
    _Atomic bool has_unsaved_rebuild; /* cleared by the service */
    /* Bit p % 64 of word p / 64: the repair list overflowed. */
    _Atomic uint64_t rescan_asked[SHERD_PARTITIONS / 64];
    /* It has had no write quorum for ten seconds. Kept up only while there is a cache. */
    _Atomic bool is_unwritable[SHERD_PARTITIONS];
    _Atomic uint64_t reached_ms[SHERD_NODES_MAX]; /* monotonic: when each was reachable last */
    struct sherd_sightings sightings;             /* for the keeper, if it runs here */
    struct sherd_frozen frozen;                   /* set by the service */
};

/* The keeper or a node has named a serial. If that is its first answer, `opened` is the serial that
 * the store was opened with; else UINT64_MAX. */
static inline void sherd_progress_hear_serial(struct sherd_progress *p, uint64_t serial,
                                              uint64_t opened)
{
    if (serial > opened) atomic_store(&p->serial_missed, serial);
    if (serial > atomic_load(&p->serial_heard)) atomic_store(&p->serial_heard, serial);
}

static inline void sherd_progress_set_rebuilt(struct sherd_progress *p, uint16_t partition,
                                              uint32_t epoch, uint32_t incarnation)
{
    atomic_store(&p->rebuilt_in[partition], (uint64_t)epoch << 32 | incarnation);
    atomic_store(&p->has_unsaved_rebuild, true);
}

static inline bool sherd_progress_was_rebuilt(const struct sherd_progress *p, uint16_t partition,
                                              uint32_t epoch, uint32_t incarnation)
{
    return incarnation != 0 &&
           atomic_load(&p->rebuilt_in[partition]) == ((uint64_t)epoch << 32 | incarnation);
}

/* For the keeper and caches to hear that a rebuild lacks room, until that has tried again. */
static inline void sherd_progress_note_full(struct sherd_progress *p, uint64_t now_ms)
{
    enum { FULL_MS = 10000 };

    atomic_store(&p->full_until_ms, now_ms + FULL_MS);
}

#endif
