/* congestion.h - how many bytes of values may be on their way: a congestion window.
 *
 * What a link cannot carry waits in sockets. There it makes every node look late, and every read
 * look worth a hedge, which adds to it (congestion collapse, RFC 896). So it waits in the engine
 * instead: on the way is a base, and as much again as has arrived in the last one or two periods.
 * By Little's law it then takes as long as those, and the base, at any rate from some 100 Mbit/s
 * on. All times are those in which the owner polled. */
#ifndef SHERD_CLIENT_ENGINE_OPERATIONS_CONGESTION_H
#define SHERD_CLIENT_ENGINE_OPERATIONS_CONGESTION_H

#include <sys/param.h>

#include "client/engine/pace.h"

enum {
    SHERD_CONGESTION_BASE_BYTES = 4 << 20,  /* with parity, half a second of 100 Mbit/s */
    SHERD_CONGESTION_SMALL_BYTES = 1 << 10, /* not held back: all runs of them are the base */
    SHERD_CONGESTION_PERIOD_US = 50000,     /* and more where nodes are far */
    SHERD_CONGESTION_FAR_US = 300000,       /* a longer round trip was not one without a queue */
    SHERD_CONGESTION_STUCK_US = 1000000,    /* then its nodes are late: soon it counts no more */
};

/* Zero it before first use. */
struct sherd_congestion {
    struct sherd_pace flying, arrived;
    uint64_t now_us, period_end_us; /* of `arrived` */
    uint64_t flight_us; /* the mean time that the last ones took; writes: until their quorum */
};

/* One operation's part. Zero: it has none. */
struct sherd_flight {
    struct sherd_pace_share share;
    uint64_t began_us, quorum_us; /* quorum_us 0: it has none yet, or is a read */
    bool is_flying;
    bool met_silence; /* a read that did without a node it had asked: its time is not the link's */
};

/* `round_trip_us`: without any queue. A write may take two, as it asks for credit first; the window
 * grows only if it remembers longer than that. */
static inline void sherd_congestion_advance(struct sherd_congestion *c, uint64_t now_us,
                                            uint64_t round_trip_us)
{
    uint64_t period_us =
        SHERD_CONGESTION_PERIOD_US + MIN(round_trip_us, SHERD_CONGESTION_FAR_US) * 3 / 2;

    c->now_us = now_us;
    sherd_pace_advance(&c->flying, now_us / SHERD_CONGESTION_STUCK_US);
    if (now_us < c->period_end_us) return;
    sherd_pace_advance(&c->arrived,
                       c->arrived.period + 1 + (now_us - c->period_end_us) / period_us);
    c->period_end_us = now_us + period_us;
}

static inline struct sherd_flight sherd_congestion_begin(struct sherd_congestion *c, uint64_t bytes)
{
    return (struct sherd_flight){
        .share = sherd_pace_take(&c->flying, bytes), .began_us = c->now_us, .is_flying = true};
}

/* What a write waits for from now on is one node's matter, and not the link's. */
static inline void sherd_congestion_note_quorum(const struct sherd_congestion *c,
                                                struct sherd_flight *f)
{
    if (f->quorum_us == 0) f->quorum_us = c->now_us;
}

/* What has failed, or has to wait, says nothing of the link. Again, it does nothing. */
static inline void sherd_congestion_end(struct sherd_congestion *c, struct sherd_flight *f,
                                        bool has_arrived)
{
    uint64_t took_us = (f->quorum_us ? f->quorum_us : c->now_us) - f->began_us;

    if (!f->is_flying) return;
    f->is_flying = false;
    sherd_pace_give_back(&c->flying, f->share);
    if (!has_arrived) return;
    sherd_pace_take(&c->arrived, f->share.bytes);
    if (!f->met_silence) c->flight_us = (7 * c->flight_us + took_us) / 8;
}

static inline bool sherd_congestion_is_full(const struct sherd_congestion *c)
{
    return sherd_pace_bytes(&c->flying) >=
           SHERD_CONGESTION_BASE_BYTES + sherd_pace_bytes(&c->arrived);
}

/* A disk is quickest with groups of several megabytes, and a write is under way until its sync. So
 * where much arrives, bulky writes may queue four times as long. */
static inline bool sherd_congestion_is_full_for_bulk(const struct sherd_congestion *c)
{
    uint64_t arrived = sherd_pace_bytes(&c->arrived);

    return sherd_congestion_is_full(c) &&
           sherd_pace_bytes(&c->flying) + 2 * (uint64_t)SHERD_CONGESTION_BASE_BYTES >= 4 * arrived;
}

/* Where more is asked than the link carries, the first in line is always about to run out of time:
 * started, it would use the link in vain, and so would each after it. Who has most of its time left
 * is started in any case, so that a mean from worse times is put right. */
static inline bool sherd_congestion_is_too_late(const struct sherd_congestion *c, bool is_write,
                                                uint64_t left_us, uint64_t timeout_us)
{
    /* A write gives up at three quarters, and may be UNCERTAIN then. */
    uint64_t needed_us = is_write ? 2 * c->flight_us : c->flight_us + c->flight_us / 4;

    return left_us < timeout_us / 2 && left_us < needed_us;
}

#endif
