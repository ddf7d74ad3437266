/* inbox.h - the runs that have events waiting for them, in order of arrival.
 *
 * An event that follows from an effect is put here, so that no step runs inside another. The events
 * are kept in the runs themselves, so nothing is allocated and nothing can fail. */
#ifndef SHERD_CLIENT_ENGINE_OPERATIONS_INBOX_H
#define SHERD_CLIENT_ENGINE_OPERATIONS_INBOX_H

#include "client/engine/operations/run.h"

/* Zero it before first use. */
struct sherd_inbox {
    struct sherd_run *first, *last;
};

void sherd_inbox_put_start(struct sherd_inbox *inbox, struct sherd_run *run);
void sherd_inbox_put_map(struct sherd_inbox *inbox, struct sherd_run *run);

/* Puts the event that answers an effect. */
void sherd_inbox_put_result(struct sherd_inbox *inbox, struct sherd_run *run,
                            enum sherd_event_kind kind, enum sherd_outcome outcome);

/* Puts the slots of this round whose requests never left, or will never be answered. */
void sherd_inbox_put_slots(struct sherd_inbox *inbox, struct sherd_run *run, uint32_t unsent,
                           uint32_t gone);

/* Takes the first run out of the inbox, or returns NULL. The run may have ended meanwhile. */
struct sherd_run *sherd_inbox_take_run(struct sherd_inbox *inbox);

/* Takes a run's next event. Returns false if it has none. */
bool sherd_inbox_take_event(struct sherd_run *run, struct sherd_event *event);

static inline bool sherd_inbox_is_empty(const struct sherd_inbox *inbox) { return !inbox->first; }

#endif
