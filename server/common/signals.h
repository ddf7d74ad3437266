/* signals.h - what the threads of a server tell each other outside of messages.
 *
 * The fields are atomics, grouped by the thread that sets them. Each is exact, but the whole is no
 * snapshot, so a comment says where the order of two fields matters. All zero is a valid start.
 * Counters that are only reported are in progress.h. */
#ifndef SHERD_SERVER_COMMON_SIGNALS_H
#define SHERD_SERVER_COMMON_SIGNALS_H

#include <stdatomic.h>
#include <stdint.h>

#include "coord/base/limits.h"
#include "server/common/bulletin.h"
#include "server/common/frozen.h"
#include "server/common/keeper_post.h"
#include "server/common/sightings.h"

struct sherd_signals {
    /* Set by the service. */
    _Atomic uint64_t ticks;         /* grows as long as the service is not stuck */
    _Atomic uint64_t recover_asked; /* how often RECOVER came */
    _Atomic uint64_t serial;        /* the store generation that is durable (serial.h) */
    _Atomic uint32_t lately_size;   /* of the largest value that came lately */
    _Atomic uint32_t forgotten_slots[SHERD_PARTITIONS]; /* slot incarnations */
    _Atomic uint8_t retained[SHERD_PARTITIONS];         /* coord/map/retained.h */
    struct sherd_frozen frozen;
    _Atomic bool refuses;          /* the store refuses changes, or could not keep a map */
    _Atomic bool is_serving;       /* clients read or write (server/upkeep/load.h) */
    _Atomic bool is_tight;         /* the process is near `max_memory` */
    _Atomic uint8_t pressed_tiers; /* server/node/pressure.h */
    _Atomic uint8_t busy_percent, full_percent; /* coord/base/strain.h */
    /* The settings in force, and the share of `max_memory` that repairs may take. */
    _Atomic uint64_t recovery_rate_bytes, scrub_rate_bytes, spare_bytes;

    /* Set before the service is opened. */
    bool takes_new_incarnation; /* the store was replaced */

    /* Set by the background thread: what the keeper and the other nodes say of this node. */
    _Atomic uint64_t serial_heard;  /* the highest store generation that one has named */
    _Atomic uint64_t serial_missed; /* one that proves a rollback; the service takes it */
    _Atomic bool is_confirmed;      /* confirmation.h; set after the two above */
    _Atomic bool is_followed;       /* the keeper knows the newest store generation */
    _Atomic bool is_serial_wanted;  /* it does not, until that grows; cleared by the service */
    _Atomic bool is_superseded;     /* the keeper will not listen to this incarnation again */
    _Atomic uint32_t replaced_in;   /* coord/replica/partition.h, as the keeper said last */
    _Atomic bool is_answered;       /* some report was; set after what the keeper said */
    _Atomic bool is_removed;        /* from the cluster, so the server stops for good */
    _Atomic bool is_dialled; /* by another node, so it runs at the endpoint that the map has */
    _Atomic bool has_clock_offset;        /* set after the offset */
    _Atomic int64_t clock_offset_ms;      /* sherd_engine_clock_offset() */
    _Atomic uint64_t read_lease_until_ms; /* monotonic (vouchers.h) */

    /* Set by the background thread: the state of its work. */
    _Atomic uint64_t backlog;      /* keys and partitions that it must still repair */
    _Atomic uint64_t recover_done; /* how many of `recover_asked` are done */
    _Atomic uint64_t unshed;       /* keys whose parity could not go, since start */
    _Atomic bool is_backlog_new;   /* it has only recent keys, and checks after moves */
    _Atomic bool is_evicting;      /* an EVICT job is running */
    /* It has had no write quorum for ten seconds. Kept up only while there is a cache. */
    _Atomic bool is_unwritable[SHERD_PARTITIONS];

    /* Set by both. */
    _Atomic int failure; /* a negative errno, logged, after which the node cannot go on */
    _Atomic uint64_t full_until_ms; /* monotonic: a rebuild or repair lacks space */
    _Atomic uint64_t seen;          /* node_state.h; the service ignores it while it has repairs */
    /* Epoch and slot incarnation of a partition's last rebuild. The service saves them, and sets
       them from its store before the background starts. */
    _Atomic uint64_t rebuilt_in[SHERD_PARTITIONS];
    _Atomic bool has_unsaved_rebuild; /* cleared by the service */
    /* Bit p % 64 of word p / 64: the repair list overflowed. */
    _Atomic uint64_t rescan_asked[SHERD_PARTITIONS / 64];
    /* Set before the same bit above if a planned move is the reason, and not a missing shard. */
    _Atomic uint64_t moved_here[SHERD_PARTITIONS / 64];

    struct sherd_sightings sightings; /* between the keeper, if it runs here, and the background */
    struct sherd_keeper_post keeper;
    struct sherd_bulletin stats; /* from the service to the monitor */
};

/* The keeper or a node has named a serial. If that is its first answer, `opened` is the serial that
 * the store was opened with; else UINT64_MAX. */
static inline void sherd_signals_hear_serial(struct sherd_signals *signals, uint64_t serial,
                                             uint64_t opened)
{
    if (serial > opened) atomic_store(&signals->serial_missed, serial);
    if (serial > atomic_load(&signals->serial_heard)) atomic_store(&signals->serial_heard, serial);
}

static inline void sherd_signals_set_rebuilt(struct sherd_signals *signals, uint16_t partition,
                                             uint32_t epoch, uint32_t incarnation)
{
    atomic_store(&signals->rebuilt_in[partition], (uint64_t)epoch << 32 | incarnation);
    atomic_store(&signals->has_unsaved_rebuild, true);
}

static inline bool sherd_signals_was_rebuilt(const struct sherd_signals *signals,
                                             uint16_t partition, uint32_t epoch,
                                             uint32_t incarnation)
{
    return incarnation != 0 &&
           atomic_load(&signals->rebuilt_in[partition]) == ((uint64_t)epoch << 32 | incarnation);
}

/* For the keeper and caches to hear that a rebuild lacks room, until that has tried again. */
static inline void sherd_signals_note_full(struct sherd_signals *signals, uint64_t now_ms)
{
    enum { FULL_MS = 10000 };

    atomic_store(&signals->full_until_ms, now_ms + FULL_MS);
}

#endif
