/* alarms.h - callbacks that the engine makes from inside a poll, at a time or on a condition.
 *
 * They let work that consists of several steps wait without polling. The caller owns each alarm,
 * so setting one cannot fail. An alarm that is set counts as work under way, and a poll returns
 * after one has rung. Each turn looks at all alarms that are set, so they are for pauses and rare
 * events, not for the deadline of every operation. */
#ifndef SHERD_CLIENT_ENGINE_ALARMS_H
#define SHERD_CLIENT_ENGINE_ALARMS_H

#include <bsd/sys/queue.h>
#include <stddef.h>
#include <stdint.h>

/* The owner sets the first group of members and zeroes the rest. */
struct sherd_alarm {
    /* Called once for each setting. It may set, cancel and free any alarm, but must not poll. */
    void (*ring)(void *context);
    /* May be NULL. Otherwise the alarm rings early when this returns true. It is asked in each
     * turn, and every few milliseconds. It may submit work, but must not set or cancel alarms. */
    bool (*is_ready)(void *context);
    void *context;

    TAILQ_ENTRY(sherd_alarm) link;
    uint64_t due_us, round;
    bool is_set;
};

struct sherd_alarms {
    TAILQ_HEAD(, sherd_alarm) list;
    struct sherd_alarm *next; /* the one that the present round looks at next */
    uint64_t round;
    uint64_t due_us; /* no round is needed before this time, unless something arrives */
};

void sherd_alarms_init(struct sherd_alarms *all);

/* Cancels all alarms. */
void sherd_alarms_fini(struct sherd_alarms *all);

/* Sets an alarm, or sets it anew. It rings in the next round at the earliest. */
void sherd_alarms_set(struct sherd_alarms *all, struct sherd_alarm *a, uint64_t due_us);
void sherd_alarms_cancel(struct sherd_alarms *all, struct sherd_alarm *a);

/* Runs one round, in the order in which the alarms were set. Returns true if one has rung. */
bool sherd_alarms_run(struct sherd_alarms *all, uint64_t now_us);

static inline bool sherd_alarms_are_set(const struct sherd_alarms *all)
{
    return !TAILQ_EMPTY(&all->list);
}

#endif
