/* hedge.h - how long a read waits before it asks for one more shard (PROTOCOL 4).
 *
 * As long as the longest answer of the last window took ("hedged requests": Dean and Barroso, "The
 * Tail at Scale", CACM 56(2), 2013). A window has a least duration as well: the answers of one wave
 * all take as long, so some hundred of them may be one sample, which every other wave exceeds. */
#ifndef SHERD_CLIENT_HEDGE_H
#define SHERD_CLIENT_HEDGE_H

#include <stdint.h>

enum {
    SHERD_HEDGE_FIRST_US = 5000,
    SHERD_HEDGE_US_MIN = 1000,
    SHERD_HEDGE_US_MAX = 250000,
    SHERD_HEDGE_WINDOW_ANSWERS = 256,
    SHERD_HEDGE_WINDOW_US = 100000,
};

/* Begins with delay_us = SHERD_HEDGE_FIRST_US, and the rest zero. */
struct sherd_hedge {
    uint32_t delay_us;
    uint64_t began_us, answers, longest_us; /* of this window */
};

/* An answer has taken so long. */
static inline void sherd_hedge_note(struct sherd_hedge *h, uint64_t took_us, uint64_t now_us)
{
    if (took_us > SHERD_HEDGE_US_MAX) took_us = SHERD_HEDGE_US_MAX;
    if (took_us < SHERD_HEDGE_US_MIN) took_us = SHERD_HEDGE_US_MIN;
    if (took_us > h->longest_us) h->longest_us = took_us;
    if (++h->answers < SHERD_HEDGE_WINDOW_ANSWERS || now_us - h->began_us < SHERD_HEDGE_WINDOW_US)
        return;
    *h = (struct sherd_hedge){.delay_us = (uint32_t)h->longest_us, .began_us = now_us};
}

#endif
