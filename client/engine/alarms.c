#include "client/engine/alarms.h"

#include <sys/param.h>

enum { ASK_AGAIN_US = 5000 }; /* a condition may come true by the passing of time alone */

void sherd_alarms_init(struct sherd_alarms *all)
{
    *all = (struct sherd_alarms){.due_us = UINT64_MAX};
    TAILQ_INIT(&all->list);
}

void sherd_alarms_fini(struct sherd_alarms *all)
{
    while (sherd_alarms_are_set(all))
        sherd_alarms_cancel(all, TAILQ_FIRST(&all->list));
}

void sherd_alarms_cancel(struct sherd_alarms *all, struct sherd_alarm *a)
{
    if (!a->is_set) return;
    if (all->next == a) all->next = TAILQ_NEXT(a, link);
    TAILQ_REMOVE(&all->list, a, link);
    a->is_set = false;
    if (!sherd_alarms_are_set(all)) all->due_us = UINT64_MAX;
}

void sherd_alarms_set(struct sherd_alarms *all, struct sherd_alarm *a, uint64_t due_us)
{
    sherd_alarms_cancel(all, a);
    a->due_us = due_us;
    a->round = all->round;
    a->is_set = true;
    TAILQ_INSERT_TAIL(&all->list, a, link);
    all->due_us = a->is_ready ? 0 : MIN(all->due_us, due_us);
}

bool sherd_alarms_run(struct sherd_alarms *all, uint64_t now_us)
{
    bool has_rung = false;

    all->round++;
    all->due_us = UINT64_MAX;
    all->next = TAILQ_FIRST(&all->list);
    /* Those that are set during this round are at the end of the list, and wait for the next. */
    while (all->next && all->next->round != all->round) {
        struct sherd_alarm *a = all->next;

        all->next = TAILQ_NEXT(a, link);
        if (a->due_us <= now_us || (a->is_ready && a->is_ready(a->context))) {
            sherd_alarms_cancel(all, a);
            a->ring(a->context);
            has_rung = true;
            continue;
        }
        all->due_us = MIN(all->due_us, a->due_us);
        if (a->is_ready) all->due_us = MIN(all->due_us, now_us + ASK_AGAIN_US);
    }
    all->next = NULL;
    return has_rung;
}
