/* queue.c - QUEUEING: clients that compete for a key take turns. PROTOCOL 3.5.
 *
 * One voter keeps the queue (coord/replica/key_queue.h). A turn is only a hint, so whatever goes
 * wrong with it, the operation goes on without one. */
#include "coord/operation/phases.h"

enum {
    LOOK_US = 100 * MS, /* how often it looks whether the queue's node is still within reach */
    RETRIES_IN_TURN_MAX = 4,
};

/* Servers' own work and transactions have other ways of giving way. */
static bool may_queue(const struct sherd_turn *t)
{
    const struct sherd_operation *op = t->op;

    return t->env->met && !op->is_unnoticed && op->own_clock == 0 &&
           op->goal <= SHERD_GOAL_UPDATE && op->place.state != SHERD_PLACE_GIVEN_UP &&
           !sherd_op_is_limited(t);
}

/* All clients that reach the same voters choose the same one. */
static uint8_t slot_of_queue(uint64_t key_hash, uint32_t voters, uint32_t reachable)
{
    uint32_t from_first = voters;

    for (uint64_t skipped = key_hash % sherd_slots_count(voters); skipped > 0; skipped--)
        from_first &= from_first - 1;
    return sherd_slots_first(from_first & reachable ? from_first & reachable : voters & reachable);
}

static void look_later(struct sherd_turn *t)
{
    uint64_t look_us = t->env->now_us + LOOK_US;

    t->op->phase_due_us = look_us < t->op->place.until_us ? look_us : t->op->place.until_us;
}

bool sherd_op_join_queue(struct sherd_turn *t, enum sherd_phase resume)
{
    struct sherd_operation *op = t->op;
    uint64_t now_us = t->env->now_us;

    if (!op->is_contended || op->place.state != SHERD_PLACE_NONE || !may_queue(t)) return false;
    /* A quarter of the time that is left for attempts remains for doing without a turn. */
    uint64_t wait_ms = op->abort_at_us > now_us ? (op->abort_at_us - now_us) / 4 * 3 / MS : 0;

    sherd_op_bind(t);
    if (wait_ms == 0 || op->partition->lost || (op->partition->voters & t->env->reachable) == 0)
        return false;
    op->place = (struct sherd_op_place){
        .state = SHERD_PLACE_WAITING,
        .slot = slot_of_queue(op->key_hash, op->partition->voters, t->env->reachable),
        .epoch = op->partition->epoch,
        /* A set that has failed before needs the key to itself. */
        .shares = op->goal == SHERD_GOAL_SET && sherd_ballot_is_zero(op->attempt) &&
                  op->meta.size <= QUICK_BYTES_MAX,
        .client = t->env->client,
        .wait_ms = wait_ms,
        .until_us = now_us + wait_ms * MS,
    };
    op->phase = SHERD_PHASE_QUEUEING;
    op->resume = (uint8_t)resume;
    op->round++;
    look_later(t);
    sherd_effects_send(t->out, SHERD_QUEUE, sherd_slot(op->place.slot), 0);
    return true;
}

void sherd_op_leave_queue(struct sherd_turn *t)
{
    struct sherd_op_place *place = &t->op->place;

    if (place->state != SHERD_PLACE_WAITING && place->state != SHERD_PLACE_HAS_TURN) return;
    place->state = SHERD_PLACE_NONE;
    /* In another epoch the slot may be another node's, and the turn ends by itself. */
    if (place->epoch == t->op->partition->epoch)
        sherd_effects_tell(t->out, SHERD_QUEUE, sherd_slot(place->slot));
}

void sherd_op_end_queueing(struct sherd_turn *t, bool has_turn)
{
    if (!has_turn) sherd_op_leave_queue(t);
    t->op->place.state = has_turn ? SHERD_PLACE_HAS_TURN : SHERD_PLACE_GIVEN_UP;
    sherd_op_wait(t, t->op->resume, 0);
}

void sherd_op_on_queue_timer(struct sherd_turn *t)
{
    const struct sherd_op_place *place = &t->op->place;

    if (t->env->now_us < place->until_us && sherd_slots_has(t->env->reachable, place->slot))
        look_later(t);
    else
        sherd_op_end_queueing(t, false);
}

bool sherd_op_tries_queue(struct sherd_turn *t, enum sherd_phase resume)
{
    if (t->op->is_contended || !may_queue(t)) return false;
    t->op->is_contended = true;
    sherd_op_wait(t, resume, 0);
    return true;
}

void sherd_op_retry_contended(struct sherd_turn *t, enum sherd_phase resume)
{
    struct sherd_operation *op = t->op;
    uint64_t backoff_us = sherd_op_backoff_us(t);

    if (sherd_op_tries_queue(t, resume)) return;
    /* A pause would waste the turn, and whoever spoilt the round has now been told of the queue. */
    if (op->place.state == SHERD_PLACE_HAS_TURN && op->retries_in_turn < RETRIES_IN_TURN_MAX) {
        op->retries_in_turn++;
        backoff_us = 0;
    }
    sherd_op_wait(t, resume, backoff_us);
}
