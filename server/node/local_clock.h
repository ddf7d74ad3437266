/* local_clock.h - the time as the service knows it. The clocks are read once in each turn, and all
 * modules take the time from here.
 *
 * A node whose wall clock is far from the others' goes by the cluster's time instead, so that it
 * neither refuses writes nor frees values early (PROTOCOL 8). */
#ifndef SHERD_SERVER_NODE_LOCAL_CLOCK_H
#define SHERD_SERVER_NODE_LOCAL_CLOCK_H

#include "coord/base/ballot.h"
#include "coord/replica/partition.h"
#include "server/common/signals.h"

enum { SHERD_TICK_MS = 100 }; /* the period of the service's periodic work */

/* This node's wall clock beside the others', as of this turn. */
struct sherd_skew {
    bool is_unknown; /* they have not told theirs yet */
    bool is_far;
    int64_t offset_ms;  /* this clock minus the cluster's time */
    uint64_t agreed_ms; /* monotonic: when it was last not far */
    bool is_reported;   /* in the log, since then */
};

/* Set the pointer, and zero the rest. */
struct sherd_local_clock {
    struct sherd_signals *signals;

    uint64_t now_us, now_ms; /* monotonic, when this turn began */
    uint64_t started_ms;     /* monotonic, when the service was opened */
    uint64_t wall_ms;        /* the time to go by */
    uint64_t own_ms;         /* what this machine's clock says */
    struct sherd_hlc hlc;
    struct sherd_skew skew;
};

/* Reads the clocks for a new turn, and compares them. */
void sherd_local_clock_read(struct sherd_local_clock *clock);

/* Sets `skew` from the times that were just read, and corrects `wall_ms`. */
void sherd_local_clock_compare(struct sherd_local_clock *clock);

/* The cluster's time, or this node's own while that is unknown. */
static inline uint64_t sherd_local_clock_cluster_ms(const struct sherd_local_clock *clock)
{
    return (uint64_t)((int64_t)clock->wall_ms - (clock->skew.is_far ? 0 : clock->skew.offset_ms));
}

/* The time by which a request with this ballot is judged. When all clocks step at once, each seems
 * far for a moment. So for that long, the own clock counts if the ballot agrees with it. */
uint64_t sherd_local_clock_for(const struct sherd_local_clock *clock, struct sherd_ballot b);

/* The partition holds this ballot. If it lies in the future, the keeper is told (frozen.h). */
void sherd_local_clock_note_ballot(const struct sherd_local_clock *clock,
                                   const struct sherd_partitions *partitions, uint16_t partition,
                                   struct sherd_ballot b);

#endif
