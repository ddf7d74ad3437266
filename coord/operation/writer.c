#include "coord/operation/writer.h"

enum {
    ABORT_PATIENCE_US = 100000, /* for the proof of death; then Finish settles it */
    COMMIT_PATIENCE_US = 20000,
    LAST_ACK_PATIENCE_US = SHERD_SWEEP_AFTER_MS * 1000 / 2,
    STAND_IN_US = 100000, /* how often it looks whether who was left out is back */
    LASTING_STALES = 16,  /* with their pauses 0.4 s: to seal an epoch takes some ms */
};

static uint8_t need_of(const struct sherd_writer *w)
{
    return w->conditional ? w->quorum.f : w->quorum.q;
}

static void end(struct sherd_writer *w, enum sherd_writer_verdict verdict)
{
    w->state = SHERD_WRITER_DONE;
    w->verdict = verdict;
    w->due_us = UINT64_MAX;
}

/* Whether these slots are enough for it to be complete. */
static bool is_enough(const struct sherd_writer *w, uint32_t slots)
{
    uint8_t count = sherd_slots_count(slots & w->voters);

    if (w->is_provisional && count < sherd_quorum_of_lock(w->quorum, sherd_slots_count(w->holders)))
        return false;
    return count >= need_of(w) && count >= w->min_shards;
}

/* Nobody will ever find enough of it to finish it, whatever is lost later (PROTOCOL 3.3): k shards,
 * but of what has no bytes, now or once it has expired, a single copy. */
static bool is_proved_dead(const struct sherd_writer *w)
{
    bool has_bytes = !sherd_meta_is_bare(&w->meta) && w->meta.expires_ms == 0;

    return sherd_slots_count(w->holders & ~w->dead) < (has_bytes ? w->quorum.k : 1);
}

/* How many losses of state a conditional entry survives before its COMMIT has arrived is less than
 * m when n - q of f is not enough (PROTOCOL 9.2): then the COMMIT is waited for. */
static bool commit_matters(const struct sherd_writer *w)
{
    return w->conditional && need_of(w) + w->quorum.q < 2 * w->quorum.n - w->quorum.k + 1;
}

static void commit(struct sherd_writer *w, const struct sherd_env *env, struct sherd_effects *out)
{
    if (w->is_provisional || !commit_matters(w)) {
        if (!w->is_provisional) sherd_effects_tell(out, SHERD_COMMIT, w->holders);
        end(w, SHERD_WRITER_COMPLETE);
        return;
    }
    sherd_effects_send(out, SHERD_COMMIT, w->holders, 0);
    w->state = SHERD_WRITER_COMMITTING;
    w->due_us = env->now_us + COMMIT_PATIENCE_US;
}

/* Every holder that may still ACK soon has done so: learners too, so that the COMMIT names them. */
static bool is_settled(const struct sherd_writer *w, const struct sherd_env *env)
{
    return (w->holders & env->reachable & ~w->acked & ~w->refusing) == 0;
}

static void abort_attempt(struct sherd_writer *w, const struct sherd_env *env,
                          struct sherd_effects *out)
{
    if (w->is_provisional) { /* without a decision it never counts for anything */
        end(w, SHERD_WRITER_DEAD);
        return;
    }
    w->outvoted = w->quorum.n - sherd_slots_count(w->dead & w->voters) < need_of(w);
    sherd_effects_send(out, SHERD_ABORT, w->holders & ~w->dead, 0);
    if (is_proved_dead(w)) { /* the ABORTs only tidy up: nobody waits for their answers */
        end(w, SHERD_WRITER_DEAD);
        return;
    }
    w->state = SHERD_WRITER_ABORTING;
    w->due_us = env->now_us + ABORT_PATIENCE_US;
}

/* Who may still ACK, and is waited for. A transaction's write is dead without proof, so it gives up
 * who is late as soon as it meets a rival: the next try may do without them. */
static uint32_t awaited(const struct sherd_writer *w, const struct sherd_env *env)
{
    bool gives_up = w->is_provisional && (w->contested & w->voters) != 0;

    return ~w->refusing & ~(gives_up ? env->late & ~w->acked : 0);
}

/* After one refusal the attempt may hang on a silent node. Its writer can still prove it dead and
 * try again; once its holders have finished it, the outcome may be UNCERTAIN. */
static void forestall_sweep(struct sherd_writer *w, const struct sherd_env *env)
{
    uint64_t due_us = env->now_us + LAST_ACK_PATIENCE_US;
    bool is_refused = ((w->full | w->contested) & w->voters) != 0;

    if (!is_refused || sherd_slots_count(w->acked) < w->quorum.k) return;
    if (due_us < w->abort_at_us) w->abort_at_us = due_us;
    if (due_us < w->due_us) w->due_us = due_us;
}

static void look(struct sherd_writer *w, const struct sherd_env *env, struct sherd_effects *out)
{
    if (w->state == SHERD_WRITER_PREPARING && is_enough(w, w->acked)) {
        w->state = SHERD_WRITER_SETTLING;
        w->due_us = env->now_us + env->straggler_us;
    }
    if (w->state == SHERD_WRITER_PREPARING) forestall_sweep(w, env);
    if (w->state == SHERD_WRITER_SETTLING && is_settled(w, env)) commit(w, env, out);
    if (w->state == SHERD_WRITER_PREPARING && !is_enough(w, awaited(w, env)))
        abort_attempt(w, env, out);
    if (w->state == SHERD_WRITER_ABORTING && is_proved_dead(w)) end(w, SHERD_WRITER_DEAD);
}

/* Voters that are late get no PREPARE if the others will do, going by the last attempt: else one
 * refusal would leave open whether this one is complete, while they are silent (PROTOCOL 3.1). */
static uint32_t left_out(const struct sherd_writer *w, const struct sherd_env *env)
{
    uint32_t unable =
        w->full | w->ahead | w->damaged | w->denied | (w->stales == LASTING_STALES ? w->stale : 0);

    if (w->is_provisional) return 0; /* it has no last attempt to go by: see awaited() */
    return is_enough(w, env->reachable & ~unable) ? w->voters & env->late : 0;
}

static void await_acks(struct sherd_writer *w, const struct sherd_env *env)
{
    uint64_t look_us = env->now_us + STAND_IN_US;

    w->due_us = w->abort_at_us > env->now_us ? w->abort_at_us : env->now_us + 1;
    if (w->left_out != 0 && look_us < w->due_us) w->due_us = look_us;
}

/* Another may have stopped meanwhile. Nothing has relied on their being dead before an ABORT, so to
 * all others it is as if their PREPARE had been long on its way. */
static void let_stand_in(struct sherd_writer *w, const struct sherd_env *env,
                         struct sherd_effects *out)
{
    uint32_t back = w->left_out & ~env->late;

    w->left_out &= ~back;
    w->refusing &= ~back;
    w->dead &= ~back;
    if (back != 0) sherd_effects_send(out, SHERD_PREPARE, back, 0);
    await_acks(w, env);
}

void sherd_writer_start(struct sherd_writer *w, const struct sherd_env *env,
                        struct sherd_effects *out)
{
    w->state = SHERD_WRITER_PREPARING;
    w->verdict = SHERD_WRITER_RUNNING;
    if ((w->stale & w->voters & ~w->contested) == 0)
        w->stales = 0;
    else if (w->stales < LASTING_STALES)
        w->stales++;
    w->refusing = w->dead = w->left_out = left_out(w, env);
    w->acked = w->contested = w->stale = w->abort_stale = w->confirmed = 0;
    w->outvoted = w->is_home_lost = false;
    w->reason = SHERD_REASON_NONE;
    w->full = w->unpaid = w->ahead = w->damaged = w->denied = 0;
    w->max = SHERD_BALLOT_ZERO;
    await_acks(w, env);
    sherd_effects_send(out, SHERD_PREPARE, w->holders & ~w->dead, 0);
}

static void note_reason(struct sherd_writer *w, uint32_t bit, uint8_t reason)
{
    if (reason == SHERD_REASON_NO_CREDIT) w->unpaid |= bit;
    if (reason == SHERD_REASON_FULL || reason == SHERD_REASON_NO_CREDIT)
        w->full |= bit;
    else if (reason == SHERD_REASON_CLOCK)
        w->ahead |= bit;
    else if (reason == SHERD_REASON_DAMAGED)
        w->damaged |= bit;
    else if (reason == SHERD_REASON_DENIED)
        w->denied |= bit;
    else if (w->reason == SHERD_REASON_NONE || w->reason == SHERD_REASON_BALLOT)
        w->reason = reason; /* VERSION says more than "a higher ballot" */
}

/* One node that is full, or has a wrong clock or a bad link, does not end the operation; so many
 * that no attempt could succeed do. The last that applies is told. */
static void judge_reason(struct sherd_writer *w)
{
    if (!is_enough(w, w->voters)) return; /* a lock for which too many are learning */
    if (!is_enough(w, ~(w->damaged & w->voters))) w->reason = SHERD_REASON_DAMAGED;
    if (!is_enough(w, ~(w->full & w->voters)))
        w->reason = w->unpaid & w->voters ? SHERD_REASON_NO_CREDIT : SHERD_REASON_FULL;
    if (!is_enough(w, ~(w->ahead & w->voters))) w->reason = SHERD_REASON_CLOCK;
}

static void on_prepare_answer(struct sherd_writer *w, uint32_t bit, const struct sherd_answer *a)
{
    if (a->kind == SHERD_ACK) {
        /* Whether the slot votes is known from the map: a learner is no bit of `voters`. */
        w->acked |= bit & ~w->dead;
    } else if (a->kind == SHERD_NACK) {
        w->max = sherd_ballot_max(w->max, a->max);
        note_reason(w, bit, a->reason);
        judge_reason(w);
        w->contested |= bit & ~(w->full | w->ahead | w->damaged | w->denied);
        w->refusing |= bit;
        w->dead |= bit; /* it never held this ballot, and never will: PROTOCOL 2, at most once */
    } else if (a->kind == SHERD_STALE) {
        w->refusing |= bit;
        w->dead |= bit; /* in another epoch for good */
        w->stale |= bit;
        if (a->epoch > w->ballot.epoch) w->contested |= bit;
        if (a->reason == SHERD_REASON_HOME_LOST) w->is_home_lost = true;
    }
}

static void on_abort_answer(struct sherd_writer *w, uint32_t bit, const struct sherd_answer *a)
{
    if (a->kind == SHERD_STALE) w->abort_stale |= bit;
    if (a->kind != SHERD_ABORTED || (w->dead & bit) != 0) return; /* what is dead stays dead */
    if (a->flags & SHERD_ANSWER_EXPOSED)
        end(w, SHERD_WRITER_EXPOSED);
    else
        w->dead |= bit;
}

void sherd_writer_answer(struct sherd_writer *w, uint8_t slot, const struct sherd_answer *a,
                         const struct sherd_env *env, struct sherd_effects *out)
{
    uint32_t bit = sherd_slot(slot) & w->holders;

    switch (w->state) {
    case SHERD_WRITER_PREPARING:
    case SHERD_WRITER_SETTLING: on_prepare_answer(w, bit, a); break;
    case SHERD_WRITER_ABORTING:
        on_abort_answer(w, bit, a);
        if (w->state == SHERD_WRITER_ABORTING && w->abort_stale != 0 && !is_proved_dead(w))
            w->due_us = env->now_us; /* the epoch moved on: only a Finish can tell */
        break;
    case SHERD_WRITER_COMMITTING:
        if (a->kind == SHERD_ACK) w->confirmed |= bit & w->voters;
        if (sherd_slots_count(w->confirmed) >= w->quorum.q ||
            (w->voters & env->reachable & ~w->confirmed) == 0)
            end(w, SHERD_WRITER_COMPLETE);
        return;
    case SHERD_WRITER_DONE: return;
    }
    look(w, env, out);
}

void sherd_writer_late(struct sherd_writer *w, uint8_t slot, const struct sherd_answer *a)
{
    on_prepare_answer(w, sherd_slot(slot) & w->holders, a);
    if (w->state == SHERD_WRITER_ABORTING && is_proved_dead(w)) end(w, SHERD_WRITER_DEAD);
}

void sherd_writer_gone(struct sherd_writer *w, uint32_t slots, bool unsent,
                       const struct sherd_env *env, struct sherd_effects *out)
{
    uint32_t bits = slots & w->holders & ~w->acked;

    if (w->state != SHERD_WRITER_PREPARING && w->state != SHERD_WRITER_SETTLING) return;
    w->refusing |= bits;
    if (unsent) w->dead |= bits; /* what was in flight on a lost connection proves nothing */
    look(w, env, out);
}

static bool is_delayed_proposal(const struct sherd_writer *w, const struct sherd_env *env)
{
    if ((w->contested & w->voters) != 0) return false; /* within reach or not */
    return w->finishes && sherd_env_is_only_delayed(env, w->voters & ~w->acked & ~w->refusing,
                                                    w->refusing & ~w->left_out);
}

/* Who is denied can run no Finish, so the refusals still to come are its only proof. */
static bool awaits_refusals(const struct sherd_writer *w, const struct sherd_env *env)
{
    return !w->finishes && env->now_us < w->abort_at_us &&
           (w->holders & ~w->acked & ~w->refusing & ~w->dead) != 0 &&
           sherd_env_is_denied(env, w->voters, w->denied, w->quorum.q);
}

void sherd_writer_timer(struct sherd_writer *w, const struct sherd_env *env,
                        struct sherd_effects *out)
{
    if (env->now_us < w->due_us) return;
    switch (w->state) {
    case SHERD_WRITER_PREPARING:
        if (env->now_us >= w->abort_at_us && is_delayed_proposal(w, env))
            w->abort_at_us = env->now_us + SHERD_FINISH_PATIENCE_US;
        if (env->now_us < w->abort_at_us)
            let_stand_in(w, env, out);
        else
            abort_attempt(w, env, out);
        break;
    case SHERD_WRITER_SETTLING: commit(w, env, out); break;
    case SHERD_WRITER_COMMITTING: end(w, SHERD_WRITER_COMPLETE); break;
    case SHERD_WRITER_ABORTING:
        if (awaits_refusals(w, env))
            w->due_us = env->now_us + ABORT_PATIENCE_US;
        else
            end(w, SHERD_WRITER_EXPOSED);
        break;
    case SHERD_WRITER_DONE: break;
    }
}
