/* timeline.h - the samples of the last day, in a fixed space.
 *
 * It has a sample for each second of two minutes, a mean for each ten seconds of an hour, and one
 * for each five minutes of a day. Steps in which nothing was sampled are gaps. All zero is empty.
 */
#ifndef SHERD_SERVER_CONTEXT_TIMELINE_H
#define SHERD_SERVER_CONTEXT_TIMELINE_H

#include "server/context/sample.h"

enum { SHERD_TIMELINE_STEPS = 120 + 360 + 288 };

struct sherd_timeline {
    struct sherd_timeline_step {
        uint64_t number, count;
        struct sherd_sample sum; /* but `time_ms` is that of the last sample */
    } steps[SHERD_TIMELINE_STEPS];
};

/* Times are monotonic. */
void sherd_timeline_add(struct sherd_timeline *t, uint64_t now_ms, const struct sherd_sample *s);

/* The length of the finest steps that reach back so far, or of the longest. */
uint64_t sherd_timeline_step_ms(uint64_t last_ms);

/* Visits the means of those steps, the oldest first. */
void sherd_timeline_each(const struct sherd_timeline *t, uint64_t now_ms, uint64_t last_ms,
                         void (*visit)(void *context, const struct sherd_sample *mean),
                         void *context);

#endif
