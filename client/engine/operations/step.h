/* step.h - steps the state machine of a run, and carries out its effects: it sends requests,
 * encodes and decodes values, answers the caller and releases the run.
 *
 * The decisions are made in coord/operation. Events that follow from effects go through the inbox,
 * and none of the functions that step a run may be called from within a step. */
#ifndef SHERD_CLIENT_ENGINE_OPERATIONS_STEP_H
#define SHERD_CLIENT_ENGINE_OPERATIONS_STEP_H

#include "client/engine/operations/resolvers.h"
#include "client/engine/operations/results.h"

/* The owner sets all members. */
struct sherd_stepper {
    struct sherd_peers *peers;
    struct sherd_timers *timers;
    struct sherd_current_map *current;
    struct sherd_identity *identity;
    struct sherd_inbox *inbox;
    struct sherd_pool *pool;
    struct sherd_flow *flow;
    struct sherd_hedge *hedge; /* in the time in which the owner polled */
    struct sherd_env_builder *builder;
    struct sherd_resolvers *resolvers;
    struct sherd_results *results;
};

void sherd_stepper_step(struct sherd_stepper *s, struct sherd_run *run,
                        const struct sherd_event *event);

/* Steps a run whose timer is due. */
void sherd_stepper_timer(struct sherd_stepper *s, struct sherd_run *run);

/* Tells a run its pending events now, ahead of the others in the inbox. */
void sherd_stepper_tell(struct sherd_stepper *s, struct sherd_run *run);

/* Tells all runs their pending events. Returns whether there were any. */
bool sherd_stepper_drain(struct sherd_stepper *s);

/* Makes writes that have been answered stop waiting for the remaining nodes, and queue their
 * COMMITs. */
void sherd_stepper_end_answered(struct sherd_stepper *s);

/* Learns the hedge delay from the time that an answer to a READ has taken. */
void sherd_stepper_note_answer(struct sherd_stepper *s, struct sherd_run *run, uint8_t slot);

/* Tells the slot's node that its shard was of no use; `flag` is SHERD_CHECK or SHERD_SUSPECT. If
 * that cannot be sent, the next reader will find the same. */
void sherd_stepper_report_shard(struct sherd_stepper *s, const struct sherd_run *run, uint8_t slot,
                                uint8_t flag);

#endif
