#include "coord/operation/writer.h"

#include "coord/operation/choose.h"

enum { ABORT_PATIENCE_US = 100000 }; /* for the proof of death; then Finish settles it */

static void end(struct sherd_writer *w, enum sherd_writer_verdict verdict)
{
    w->state = SHERD_WRITER_DONE;
    w->verdict = verdict;
    w->due_us = UINT64_MAX;
}

/* Whether these slots are enough for it to be complete, and to be acknowledged. */
static bool is_enough(const struct sherd_writer *w, uint32_t slots)
{
    return sherd_slots_count(slots & w->members) >= w->need &&
           sherd_slots_count(slots & w->counted) >= w->min_shards;
}

/* Whether another attempt could succeed without these slots. */
static bool can_do_without(const struct sherd_writer *w, uint32_t slots)
{
    return sherd_slots_count(w->voters & ~slots) >= w->least &&
           sherd_slots_count(w->counted & ~slots) >= w->min_shards;
}

/* Nobody will ever finish it, whatever is lost later (PROTOCOL 3.3). That takes enough shards to
 * decode it, but of what has no bytes, now or once it has expired, a single copy. It also takes
 * fresh answers in which no member lacks it. */
static bool is_proved_dead(const struct sherd_writer *w)
{
    bool has_bytes = !sherd_meta_is_bare(&w->meta) && w->meta.expires_ms == 0;
    uint8_t k = has_bytes ? sherd_meta_k(&w->meta, w->quorum.k) : 1;

    return sherd_slots_count(w->holders & ~w->dead) < k ||
           (!(w->meta.flags & SHERD_META_LENIENT) &&
            sherd_slots_count(w->members & w->dead) >= w->quorum.q);
}

bool sherd_writer_is_outvoted(const struct sherd_writer *w)
{
    return sherd_slots_count(w->members & ~w->dead) < w->need;
}

static void commit(struct sherd_writer *w, struct sherd_effects *out)
{
    if (!w->is_provisional) sherd_effects_tell(out, SHERD_COMMIT, w->holders);
    end(w, SHERD_WRITER_COMPLETE);
}

static uint32_t unanswered(const struct sherd_writer *w)
{
    return w->holders & ~w->acked & ~w->refusing;
}

static void abort_attempt(struct sherd_writer *w, const struct sherd_env *env,
                          struct sherd_effects *out)
{
    if (w->is_provisional) { /* without a decision it never counts for anything */
        end(w, SHERD_WRITER_DEAD);
        return;
    }
    w->outvoted = sherd_writer_is_outvoted(w);
    sherd_effects_send(out, SHERD_ABORT, w->holders & ~w->dead, 0);
    if (is_proved_dead(w)) { /* the ABORTs only tidy up: nobody waits for their answers */
        end(w, SHERD_WRITER_DEAD);
        return;
    }
    w->state = SHERD_WRITER_ABORTING;
    w->due_us = env->now_us + ABORT_PATIENCE_US;
}

/* Whether the answers that are missing can tell the next attempt nothing: it will meet a competing
 * writer first, or there will be none. */
static bool knows_enough(const struct sherd_writer *w)
{
    return (unanswered(w) & w->members) == 0 || (w->contested & w->counted) != 0 ||
           w->reason != SHERD_REASON_NONE || !can_do_without(w, w->refusing & w->members);
}

static void await_stragglers(struct sherd_writer *w, const struct sherd_env *env)
{
    if (w->awaits_stragglers || env->now_us + env->straggler_us >= w->due_us) return;
    w->awaits_stragglers = true;
    w->due_us = env->now_us + env->straggler_us;
}

static void look_while_preparing(struct sherd_writer *w, const struct sherd_env *env,
                                 struct sherd_effects *out)
{
    bool is_doomed = !is_enough(w, ~w->refusing);

    if (is_enough(w, w->acked)) {
        w->state = SHERD_WRITER_SETTLING;
        w->due_us = env->now_us + env->straggler_us;
    } else if (is_doomed && knows_enough(w)) {
        abort_attempt(w, env, out);
    } else if (can_do_without(w, ~(is_doomed ? w->acked | w->refusing : w->acked))) {
        await_stragglers(w, env);
    }
}

static void look(struct sherd_writer *w, const struct sherd_env *env, struct sherd_effects *out)
{
    if (w->state == SHERD_WRITER_PREPARING) look_while_preparing(w, env, out);
    /* Learners are waited for too, so that the COMMIT names them. */
    if (w->state == SHERD_WRITER_SETTLING && (unanswered(w) & env->reachable) == 0) commit(w, out);
    if (w->state == SHERD_WRITER_ABORTING && is_proved_dead(w)) end(w, SHERD_WRITER_DEAD);
}

void sherd_writer_forget_refusals(struct sherd_writer *w, uint32_t slots)
{
    w->stale &= ~slots;
    w->full &= ~slots;
    w->ahead &= ~slots;
    w->busy &= ~slots;
    w->unpaid &= ~slots;
    w->failing &= ~slots;
    w->damaged &= ~slots;
    w->denied &= ~slots;
    w->crowded &= ~slots;
    w->silent &= ~slots;
}

void sherd_writer_start(struct sherd_writer *w, const struct sherd_env *env,
                        struct sherd_effects *out)
{
    struct sherd_write_set by = sherd_write_set_of(&w->meta, w->voters, w->quorum);

    w->state = SHERD_WRITER_PREPARING;
    w->verdict = SHERD_WRITER_RUNNING;
    w->members = by.members;
    w->need = by.need;
    if (((w->stale | w->damaged | w->busy) & w->voters & ~w->contested) == 0)
        w->setbacks = 0;
    else if (w->setbacks < UINT8_MAX)
        w->setbacks++;
    w->refusing = w->dead = w->meta.left_out;
    sherd_writer_forget_refusals(w, ~w->meta.left_out);
    w->acked = w->contested = w->abort_stale = 0;
    w->outvoted = w->is_home_lost = w->awaits_stragglers = false;
    w->reason = SHERD_REASON_NONE;
    w->max = SHERD_BALLOT_ZERO;
    w->due_us = w->abort_at_us > env->now_us ? w->abort_at_us : env->now_us + 1;
    sherd_effects_send(out, SHERD_PREPARE, w->holders & ~w->dead, 0);
}

static void note_reason(struct sherd_writer *w, uint32_t bit, uint8_t reason)
{
    if (reason == SHERD_REASON_UNDECIDED && !w->finishes) w->crowded |= bit;
    if (reason == SHERD_REASON_NO_CREDIT) w->unpaid |= bit;
    if (reason == SHERD_REASON_FULL || reason == SHERD_REASON_NO_CREDIT)
        w->full |= bit;
    else if (reason == SHERD_REASON_CLOCK)
        w->ahead |= bit;
    else if (reason == SHERD_REASON_DAMAGED)
        w->damaged |= bit;
    else if (reason == SHERD_REASON_DENIED)
        w->denied |= bit;
    else if ((bit & w->counted) &&
             (w->reason == SHERD_REASON_NONE || w->reason == SHERD_REASON_BALLOT))
        w->reason = reason; /* VERSION says more than "a higher ballot" */
}

/* One node that is full, or has a wrong clock or a bad link, does not end the operation; so many
 * that no attempt could succeed do. The last that applies is told. */
static void judge_reason(struct sherd_writer *w)
{
    if (!can_do_without(w, w->damaged)) w->reason = SHERD_REASON_DAMAGED;
    if (!can_do_without(w, w->full) ||
        !sherd_quorum_spares_full(w->quorum, w->full & ~w->failing & w->voters, w->from_reserve))
        w->reason = w->unpaid & w->counted ? SHERD_REASON_NO_CREDIT : SHERD_REASON_FULL;
    if (!can_do_without(w, w->ahead)) w->reason = SHERD_REASON_CLOCK;
}

static void on_prepare_answer(struct sherd_writer *w, uint32_t bit, const struct sherd_answer *a)
{
    if (a->kind == SHERD_ACK) {
        /* Whether the slot votes is known from the map: a learner is no bit of `voters`. */
        w->acked |= bit & ~w->dead;
    } else if (a->kind == SHERD_NACK) {
        w->max = sherd_ballot_max(w->max, a->max);
        note_reason(w, bit, a->reason);
        if (a->flags & SHERD_ANSWER_BUSY) w->busy |= bit & w->full;
        if (a->flags & SHERD_ANSWER_FAILING) w->failing |= bit & w->full;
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
        if (w->state == SHERD_WRITER_ABORTING && w->abort_stale != 0 && !is_proved_dead(w) &&
            (w->holders & ~w->dead & (~w->abort_stale | unanswered(w)) & env->reachable) == 0)
            w->due_us = env->now_us; /* the epoch moved on: only a Finish can tell */
        break;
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
    w->silent |= bits & ~w->refusing;
    w->refusing |= bits;
    if (unsent) w->dead |= bits; /* what was in flight on a lost connection proves nothing */
    look(w, env, out);
}

static bool is_delayed_proposal(const struct sherd_writer *w, const struct sherd_env *env)
{
    if ((w->contested & w->voters) != 0) return false; /* within reach or not */
    return w->finishes && !w->awaits_stragglers &&
           sherd_env_is_only_delayed(env, w->members & unanswered(w), w->refusing & w->members);
}

/* Who is denied can run no Finish, so the refusals still to come are its only proof. */
static bool awaits_refusals(const struct sherd_writer *w, const struct sherd_env *env)
{
    return !w->finishes && env->now_us < w->abort_at_us && (unanswered(w) & ~w->dead) != 0 &&
           sherd_env_is_denied(env, w->voters, w->denied, w->quorum.q);
}

void sherd_writer_timer(struct sherd_writer *w, const struct sherd_env *env,
                        struct sherd_effects *out)
{
    if (env->now_us < w->due_us) return;
    switch (w->state) {
    case SHERD_WRITER_PREPARING:
        if (is_delayed_proposal(w, env)) {
            w->due_us = env->now_us + SHERD_FINISH_PATIENCE_US;
            break;
        }
        w->silent |= unanswered(w);
        abort_attempt(w, env, out);
        break;
    case SHERD_WRITER_SETTLING: commit(w, out); break;
    case SHERD_WRITER_ABORTING:
        if (awaits_refusals(w, env))
            w->due_us = env->now_us + ABORT_PATIENCE_US;
        else
            end(w, SHERD_WRITER_EXPOSED);
        break;
    case SHERD_WRITER_DONE: break;
    }
}
