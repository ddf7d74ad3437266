/* hedge.h - how long a read waits before it asks for one more shard (PROTOCOL 4).
 *
 * As long as the longest answer of the last window took ("hedged requests": Dean and Barroso, "The
 * Tail at Scale", CACM 56(2), 2013). A window has a least duration as well: the answers of one wave
 * all take as long, so some hundred of them may be one sample, which every other wave exceeds. */
#ifndef SHERD_CLIENT_ENGINE_OPERATIONS_HEDGE_H
#define SHERD_CLIENT_ENGINE_OPERATIONS_HEDGE_H

#include <stdbool.h>
#include <stdint.h>

enum {
    SHERD_HEDGE_FIRST_US = 5000,
    SHERD_HEDGE_US_MIN = 1000,
    SHERD_HEDGE_US_MAX = 250000,
    SHERD_HEDGE_QUEUES_US = 8000, /* from this delay on, answers are taken to wait in queues */
    SHERD_HEDGE_QUIET_US_MAX = 1000000, /* a message of 2 MiB, on a sixth of 100 Mbit/s */
    SHERD_HEDGE_LEFT_PARTS = 4,         /* waiting, two hedges, and the last one's answer */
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

static inline bool sherd_hedge_sees_queues(const struct sherd_hedge *h)
{
    return h->delay_us >= SHERD_HEDGE_QUEUES_US;
}

/* Behind a full link a hedge only takes room from the answers. So a node is waited for if its last
 * answer came `quiet_us` ago, and that is within the delay. At the longest delay, which all answers
 * may exceed, it has more time. As it may have stopped since, it gets only a small part of the time
 * that a read has left. */
static inline bool sherd_hedge_is_in_vain(const struct sherd_hedge *h, uint64_t quiet_us,
                                          uint64_t left_us)
{
    uint64_t most_us = h->delay_us == SHERD_HEDGE_US_MAX ? SHERD_HEDGE_QUIET_US_MAX : h->delay_us;

    return sherd_hedge_sees_queues(h) && quiet_us < most_us &&
           quiet_us < left_us / SHERD_HEDGE_LEFT_PARTS;
}

#endif
