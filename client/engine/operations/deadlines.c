#include "client/engine/operations/deadlines.h"

static bool can_leave(const struct sherd_run *carrier)
{
    const struct sherd_operation *op = &carrier->op;
    bool is_complete = op->phase == SHERD_PHASE_WRITING && sherd_writer_is_complete(&op->writer);

    return !carrier->is_write || (op->alive && !is_complete);
}

static enum sherd_outcome outcome_of_leaving(const struct sherd_run *carrier)
{
    if (carrier->is_write) return SHERD_UNCERTAIN;
    if (carrier->lacked_memory) return SHERD_NO_MEMORY;
    return carrier->op.heard_quorum ? SHERD_TIMEOUT : SHERD_NO_QUORUM;
}

static void expire_rider(struct sherd_stepper *s, struct sherd_run *run)
{
    struct sherd_run *carrier = run->carrier;

    if (can_leave(carrier)) {
        enum sherd_outcome outcome = outcome_of_leaving(carrier);

        sherd_results_end(s->results, sherd_pool_drop_follower(s->pool, run), outcome);
        return;
    }
    /* If the carrier does not answer it, it expires next, as an ordinary follower. */
    sherd_timers_set(s->timers, &run->timer, run->op.deadline_us);
    carrier->op.deadline_us = s->peers->now_us;
    sherd_stepper_timer(s, carrier);
}

/* Returns false if the carrier has to end now. */
static bool extend_for_riders(struct sherd_stepper *s, struct sherd_run *carrier)
{
    uint64_t last_us = sherd_sharing_last_deadline_us(carrier);
    struct sherd_op *user = carrier->user;

    if (last_us <= s->peers->now_us || !can_leave(carrier)) return false;
    carrier->op.deadline_us = last_us;
    carrier->user = NULL;
    sherd_timers_set(s->timers, &carrier->timer, s->peers->now_us); /* its phase may be due too */
    if (user) sherd_results_end(s->results, user, outcome_of_leaving(carrier));
    return true;
}

void sherd_deadlines_timer(struct sherd_stepper *s, struct sherd_run *run)
{
    if (run->carrier)
        expire_rider(s, run);
    else if (s->peers->now_us < run->op.deadline_us || !extend_for_riders(s, run))
        sherd_stepper_timer(s, run);
}
