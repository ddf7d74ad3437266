/* hedge.h - how long a read waits before it asks for one more shard (PROTOCOL 4).
 *
 * As long as the longest answer of the last window took ("hedged requests": Dean and Barroso, "The
 * Tail at Scale", CACM 56(2), 2013). A window has a least duration as well: the answers of one wave
 * all take as long, so some hundred of them may be one sample, which every other wave exceeds.
 * It waits beyond 250 ms only where most operations take that long. */
#ifndef SHERD_CLIENT_HEDGE_H
#define SHERD_CLIENT_HEDGE_H

#include <stdint.h>
#include <sys/param.h>

enum {
    SHERD_HEDGE_FIRST_US = 5000,
    SHERD_HEDGE_US_MIN = 1000,
    SHERD_HEDGE_USUAL_US_MAX = 250000,
    SHERD_HEDGE_US_MAX = 2000000,
    SHERD_HEDGE_WINDOW_ANSWERS = 256,
    SHERD_HEDGE_WINDOW_US = 100000,
};

/* Begins with delay_us = SHERD_HEDGE_FIRST_US, and the rest zero. */
struct sherd_hedge {
    uint32_t delay_us;
    uint64_t began_us, answers, longest_us; /* of this window */
};

static inline uint32_t sherd_hedge_within_limits(uint64_t us)
{
    if (us > SHERD_HEDGE_US_MAX) return SHERD_HEDGE_US_MAX;
    return us < SHERD_HEDGE_US_MIN ? SHERD_HEDGE_US_MIN : (uint32_t)us;
}

/* An answer has taken so long, or was still missing after so long. */
static inline void sherd_hedge_note(struct sherd_hedge *h, uint64_t took_us, uint64_t now_us)
{
    uint32_t us = sherd_hedge_within_limits(took_us);

    if (us > h->longest_us) h->longest_us = us;
    if (++h->answers < SHERD_HEDGE_WINDOW_ANSWERS || now_us - h->began_us < SHERD_HEDGE_WINDOW_US)
        return;
    *h = (struct sherd_hedge){.delay_us = (uint32_t)h->longest_us, .began_us = now_us};
}

/* An answer that was still needed has taken so long: a hedge before that was in vain. This does not
 * wait for the window's end, which may be hundreds of megabytes away. */
static inline void sherd_hedge_raise(struct sherd_hedge *h, uint64_t took_us)
{
    if (took_us > h->delay_us) h->delay_us = sherd_hedge_within_limits(took_us);
}

/* How long a read waits that has `left_us`, when operations take `flight_us` in the mean. One long
 * answer may be a pause of all, and is soon no reason to wait; behind a full link all are long, and
 * a hedge would only take its room from the others. But it must come in time. */
static inline uint32_t sherd_hedge_delay_us(const struct sherd_hedge *h, uint64_t flight_us,
                                            uint64_t left_us)
{
    uint64_t long_us = MIN(2 * flight_us, left_us / 2);

    return (uint32_t)MIN(h->delay_us, MAX(SHERD_HEDGE_USUAL_US_MAX, long_us));
}

#endif
