#include "client/engine/operations/inbox.h"

static void put(struct sherd_inbox *inbox, struct sherd_run *run)
{
    if (run->pending.queued) return;
    run->pending.queued = true;
    run->pending.next = NULL;
    if (inbox->last)
        inbox->last->pending.next = run;
    else
        inbox->first = run;
    inbox->last = run;
}

void sherd_inbox_put_start(struct sherd_inbox *inbox, struct sherd_run *run)
{
    run->pending.start = true;
    put(inbox, run);
}

void sherd_inbox_put_map(struct sherd_inbox *inbox, struct sherd_run *run)
{
    run->pending.map = true;
    put(inbox, run);
}

void sherd_inbox_put_result(struct sherd_inbox *inbox, struct sherd_run *run,
                            enum sherd_event_kind kind, enum sherd_outcome outcome)
{
    run->pending.follows = true;
    run->pending.follow = kind;
    run->pending.outcome = outcome;
    put(inbox, run);
}

void sherd_inbox_put_slots(struct sherd_inbox *inbox, struct sherd_run *run, uint32_t unsent,
                           uint32_t gone)
{
    struct sherd_pending *pending = &run->pending;

    if (pending->round != run->op.round) pending->unsent = pending->gone = 0;
    pending->round = run->op.round;
    pending->unsent |= unsent;
    pending->gone |= gone;
    put(inbox, run);
}

struct sherd_run *sherd_inbox_take_run(struct sherd_inbox *inbox)
{
    struct sherd_run *run = inbox->first;

    if (!run) return NULL;
    inbox->first = run->pending.next;
    if (!inbox->first) inbox->last = NULL;
    run->pending.queued = false;
    return run;
}

bool sherd_inbox_take_event(struct sherd_run *run, struct sherd_event *event)
{
    struct sherd_pending *pending = &run->pending;
    bool is_current = pending->round == run->op.round;

    *event = (struct sherd_event){.kind = SHERD_EVENT_START};
    if (pending->start) {
        pending->start = false;
        return true;
    }
    if (pending->follows) {
        pending->follows = false;
        event->kind = (uint8_t)pending->follow;
        event->outcome = pending->outcome;
        return true;
    }
    if (pending->unsent && is_current) {
        event->kind = SHERD_EVENT_UNSENT;
        event->slots = pending->unsent;
        pending->unsent = 0;
        return true;
    }
    if (pending->gone && is_current) {
        event->kind = SHERD_EVENT_GONE;
        event->slots = pending->gone;
        pending->gone = 0;
        return true;
    }
    if (!pending->map) return false;
    pending->map = false;
    event->kind = SHERD_EVENT_MAP;
    return true;
}
