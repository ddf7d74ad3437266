/* resolve.c - RESOLVING, for whoever meets a transaction, and APPLY. PROTOCOL 6. */
#include "coord/map/decision.h"
#include "coord/operation/phases.h"

enum { LOOK_SHARE = 8, LOOK_PAUSE_MAX_US = 500 * MS };

/* Whether the transaction has had its time: by its clock, since who waits may have to begin again
 * and again; or as long as this client has waited, since clocks differ. What servers do of
 * themselves may end it, too, if it is of an older epoch, in which it can write to no key any more.
 */
static bool is_over(const struct sherd_turn *t)
{
    const struct sherd_operation *op = t->op;
    bool is_sweep = op->goal == SHERD_GOAL_FINISH && !op->is_asked;
    uint64_t within_ms = is_sweep ? SHERD_ABANDONED_AFTER_MS : SHERD_DECIDE_WITHIN_MS;

    if (sherd_clock_wall_ms(op->blocker.clock) + within_ms <= t->env->wall_ms) return true;
    if (sherd_ballot_is_ahead(op->blocker, t->env->wall_ms)) return true; /* clocks were set back */
    if (sherd_goal_is_upkeep(op->goal) && !op->is_asked)
        return op->blocker.epoch < op->partition->epoch;
    return t->env->now_us - op->blocked_us >= within_ms * MS;
}

/* The longer it lasts, the more are waiting: they must leave the nodes time for who ends it. */
static void look_later(struct sherd_turn *t, enum sherd_phase resume)
{
    uint64_t pause_us = (t->env->now_us - t->op->blocked_us) / LOOK_SHARE;

    if (pause_us > LOOK_PAUSE_MAX_US) pause_us = LOOK_PAUSE_MAX_US;
    sherd_op_wait(t, resume, pause_us + sherd_op_backoff_us(t));
}

static void resolve(struct sherd_turn *t, enum sherd_phase resume)
{
    struct sherd_operation *op = t->op;
    bool ends = is_over(t) && !sherd_met_is_away(t->env->met, op->blocker, t->env->now_us);

    if (ends && sherd_op_is_limited(t)) { /* it may not write the decision record */
        sherd_op_ask_server(t);
        ends = false;
    }
    op->asking = ends ? SHERD_ASK_END_OR_GIVE_WAY : SHERD_ASK_ONLY;
    op->resolve_version = t->env->map->version;
    op->lost_transaction = SHERD_BALLOT_ZERO;
    op->phase = SHERD_PHASE_RESOLVING;
    op->resume = (uint8_t)resume;
    op->phase_due_us = UINT64_MAX;
    sherd_effects_add(t->out, (struct sherd_effect){.kind = SHERD_EFFECT_RESOLVE});
}

void sherd_op_on_blocked(struct sherd_turn *t, struct sherd_ballot by, enum sherd_phase resume)
{
    struct sherd_operation *op = t->op;
    bool is_new = !sherd_ballot_equal(op->blocker, by);

    /* Wait-die: of two transactions the older one waits, so no two wait for each other. */
    if (op->asker_clock != 0 && by.clock <= op->asker_clock) {
        sherd_op_finish(t, SHERD_CONFLICT);
        return;
    }
    if (is_new) {
        op->blocker = by;
        op->blocked_us = sherd_met_since(t->env->met, by, t->env->now_us);
    }
    /* Mostly it is decided a moment later, and then the key just has another value. */
    if (is_new && op->goal != SHERD_GOAL_FINISH)
        sherd_op_wait(t, resume, sherd_op_backoff_us(t));
    else
        resolve(t, resume);
}

/* What became of a write of a transaction, for the requests that follow: sherd_operation_request()
 * takes an ABORT from `writer`, and a COMMIT from `commit_*`. */
static enum sherd_message_kind prepare_verdict(struct sherd_operation *op,
                                               struct sherd_ballot ballot, bool committed,
                                               uint32_t held)
{
    op->commit_ballot = op->writer.ballot = ballot;
    op->commit_mask = held;
    op->writer.outvoted = true; /* whatever was shown or promised, it never counted */
    return committed ? SHERD_COMMIT : SHERD_ABORT;
}

/* The answers are wanted only because a refusal teaches the client to leave this to servers. They
 * still reach the operation when its next round has begun. */
static void pass_on_verdict(struct sherd_turn *t, bool committed)
{
    struct sherd_operation *op = t->op;

    if (sherd_op_leaves_key_to_server(t)) {
        sherd_op_ask_server(t);
        return;
    }
    op->prepare_round = ++op->round;
    sherd_effects_send(t->out, prepare_verdict(op, op->blocker, committed, 0),
                       sherd_partition_holders(op->partition), 0);
}

void sherd_op_on_resolved(struct sherd_turn *t, enum sherd_outcome outcome)
{
    struct sherd_operation *op = t->op;

    if (op->phase != SHERD_PHASE_RESOLVING) return;
    if (outcome == SHERD_TIMEOUT) { /* not decided yet */
        if (op->goal == SHERD_GOAL_FINISH)
            sherd_op_finish(t, SHERD_TIMEOUT);
        else
            look_later(t, (enum sherd_phase)op->resume);
        return;
    }
    if (outcome == SHERD_OK || outcome == SHERD_NOT_FOUND) pass_on_verdict(t, outcome == SHERD_OK);
    if (outcome == SHERD_LOST) {
        op->lost_transaction = op->blocker;
        op->resume = SHERD_PHASE_PROMISING;
    }
    /* What was told may not get there before what is asked next; then we come here again. */
    sherd_op_wait(t, (enum sherd_phase)op->resume, sherd_op_backoff_us(t));
}

void sherd_op_apply(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;
    enum sherd_message_kind message = prepare_verdict(op, op->expected, op->committed, op->held);
    uint32_t holders, awaited;

    sherd_op_bind(t);
    holders = sherd_partition_holders(op->partition);
    /* After an ABORT, who does not hear of it asks, and finds no decision. */
    awaited = op->committed ? holders & t->env->reachable : 0;
    op->inserting = awaited;
    op->insert_failed = op->committed ? holders & ~awaited : 0;
    sherd_effects_tell(t->out, message, holders & ~awaited);
    if (awaited)
        sherd_op_send_to_inserting(t, message);
    else
        sherd_op_finish(t, op->committed ? SHERD_NO_QUORUM : SHERD_OK);
}
