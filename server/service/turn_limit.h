/* turn_limit.h - how many bytes a turn of the service takes in before it syncs.
 *
 * A node says nothing while it syncs. One that took all that waits would, on a disk that is behind,
 * be silent for seconds: its clients would take it for late, give up, and write again. So the limit
 * follows the disk's rate. But a sync that is slow whatever it writes is not made quicker by taking
 * less: twice the time of the smallest turn's is always allowed. Only what comes over TCP is
 * counted; the node's own repairs make syncs longer, and so the limit lower. */
#ifndef SHERD_SERVER_SERVICE_TURN_LIMIT_H
#define SHERD_SERVER_SERVICE_TURN_LIMIT_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/param.h>

enum {
    SHERD_TURN_BYTES_MIN = 1 << 20,
    SHERD_TURN_SYNC_US_MAX = 300000, /* three times that, and the node would be late */
    SHERD_TURNS_A_MEASUREMENT = 4,
};

/* Zero it before first use. */
struct sherd_turn_limit {
    uint64_t bytes;
    uint64_t smallest_sync_us; /* what a sync of SHERD_TURN_BYTES_MIN takes, as far as is known */
    unsigned held_turns;       /* that were full, and could hardly grow */
    bool is_measuring;         /* the next one is of the minimum: the disk may have become slower */
};

static inline uint64_t sherd_turn_limit_bytes(const struct sherd_turn_limit *l)
{
    return l->is_measuring ? SHERD_TURN_BYTES_MIN : MAX(l->bytes, SHERD_TURN_BYTES_MIN);
}

/* A turn took in `bytes`, and `sync_us` to sync. */
static inline void sherd_turn_limit_note(struct sherd_turn_limit *l, uint64_t bytes,
                                         uint64_t sync_us)
{
    uint64_t limit = sherd_turn_limit_bytes(l), allowed_us;

    if (bytes < SHERD_TURN_BYTES_MIN) return;
    if (limit == SHERD_TURN_BYTES_MIN || sync_us < l->smallest_sync_us)
        l->smallest_sync_us = sync_us;
    allowed_us = MAX(SHERD_TURN_SYNC_US_MAX, 2 * l->smallest_sync_us);
    if (sync_us > allowed_us)
        l->bytes = bytes * allowed_us / sync_us;
    else /* at most twofold */
        l->bytes = MAX(l->bytes, MIN(2 * bytes, bytes * allowed_us / (sync_us + 1)));
    l->is_measuring = bytes >= limit && sync_us > allowed_us * 2 / 3 &&
                      l->held_turns++ % SHERD_TURNS_A_MEASUREMENT == 0;
}

#endif
