/* write.c - WRITING: own attempts, and what becomes of them. PROTOCOL 3. */
#include "coord/base/assert.h"
#include "coord/operation/phases.h"

enum {
    ROOM_BYTES = 1 << 20,     /* a write waits one more backoff for space for each so many bytes */
    LOCKED_WRITES_MAX = 3,    /* a transaction is mostly gone before as many attempts */
    DAMAGED_ATTEMPTS_MAX = 8, /* so many are no chance */
    QUICK_RETRIES_MAX = 6,
};

void sherd_op_begin_writer(struct sherd_turn *t, struct sherd_ballot ballot,
                           struct sherd_ballot version)
{
    struct sherd_operation *op = t->op;
    struct sherd_writer *w = &op->writer;

    w->ballot = ballot;
    w->version = version;
    w->expect = w->finishes ? sherd_finisher_kept(&op->finisher) : op->expect;
    w->is_provisional = op->is_provisional && !w->finishes;
    w->min_shards = w->finishes ? 0 : sherd_op_min_shards(op);
    w->least = sherd_op_least_voters(op, w->min_shards);
    w->counted = sherd_partition_counted(op->partition);
    w->quorum = sherd_partition_quorum(op->partition);
    w->voters = op->partition->voters;
    w->holders = sherd_partition_holders(op->partition);
    /* What finishes others can be repeated, and goes on when no own attempt would begin any more.
     */
    w->abort_at_us = w->finishes ? t->env->now_us + SHERD_FINISH_PATIENCE_US : op->abort_at_us;
    op->prepare_round = ++op->round;
    sherd_writer_start(w, t->env, t->out);
    op->phase_due_us = w->due_us;
}

/* The fewest voters that an own attempt needs, promised or not. */
static uint8_t least_voters(const struct sherd_operation *op)
{
    return sherd_op_least_voters(op, sherd_op_min_shards(op));
}

static uint32_t choose_own_members(struct sherd_turn *t, uint32_t heard)
{
    struct sherd_operation *op = t->op;

    op->writer.from_reserve = (op->meta.flags & SHERD_META_TOMBSTONE) || op->frees_room;
    return sherd_op_choose_members(t, heard, least_voters(op));
}

static bool may_be_lenient(const struct sherd_operation *op, uint32_t members)
{
    return op->ack_quorum && op->goal == SHERD_GOAL_SET && op->own_clock == 0 &&
           members == op->partition->voters &&
           sherd_quorum_allows_lenient(sherd_partition_quorum(op->partition));
}

static void write_to(struct sherd_turn *t, uint32_t members, struct sherd_ballot ballot,
                     bool promised)
{
    struct sherd_operation *op = t->op;
    struct sherd_meta *meta = &op->writer.meta;

    SHERD_ASSERT(!op->promise_write); /* else a Finish without room would call this attempt dead */
    if (op->before_clock != 0 && ballot.clock >= op->before_clock) {
        sherd_op_finish(t, SHERD_TIMEOUT); /* what it names may be swept already */
        return;
    }
    op->phase = SHERD_PHASE_WRITING;
    op->writer.conditional = op->goal == SHERD_GOAL_UPDATE && !promised;
    op->writer.finishes = false;
    *meta = op->meta;
    sherd_op_name_members(op, members, meta);
    if (op->writer.conditional) meta->flags |= SHERD_META_CONDITIONAL;
    if (op->is_provisional) meta->flags |= SHERD_META_PROVISIONAL;
    if (may_be_lenient(op, members)) meta->flags |= SHERD_META_LENIENT;
    op->attempt = ballot;
    op->attempt_us = t->env->now_us;
    op->alive = !op->is_provisional;
    op->shards_are_old = false;
    op->cut_k = sherd_meta_k(meta, op->k);
    if (op->encoded_k != op->cut_k && !sherd_meta_is_bare(meta))
        sherd_effects_add(t->out, (struct sherd_effect){.kind = SHERD_EFFECT_ENCODE_NEW});
    op->encoded_k = op->cut_k;
    sherd_op_begin_writer(t, ballot, ballot);
}

/* An own attempt at `ballot`, which a quorum has promised. */
void sherd_op_write_at(struct sherd_turn *t, struct sherd_ballot ballot)
{
    write_to(t, choose_own_members(t, t->op->finisher.answers.heard), ballot, true);
}

void sherd_op_write(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;

    sherd_op_bind(t);
    if (sherd_op_meets_loss(t, SHERD_PHASE_WRITING)) return;
    if (op->own_epoch != 0 && op->partition->epoch != op->own_epoch) {
        sherd_op_finish(t, SHERD_CONFLICT); /* there, others may have decided without it */
        return;
    }
    if (t->env->now_us >= op->abort_at_us) {
        sherd_op_finish(t, SHERD_NO_QUORUM); /* every attempt so far is proved dead */
        return;
    }
    if (sherd_op_is_frozen(t)) { /* an attempt that met the change of epoch could end UNCERTAIN */
        sherd_op_refresh(t, SHERD_PHASE_WRITING, 0);
        return;
    }

    uint32_t members = choose_own_members(t, 0), counted = sherd_partition_counted(op->partition);
    /* A voter that has missed the value may be unable to tell that it has nothing newer. */
    bool needs_promises = sherd_slots_count(members) < sherd_partition_quorum(op->partition).f ||
                          (members & op->blank) != 0;

    /* A PROMISE comes first, and needs what was read. */
    if (op->unread && needs_promises) {
        sherd_op_wait(t, SHERD_PHASE_READING, 1);
        return;
    }
    if (op->goal == SHERD_GOAL_UPDATE && op->partition->epoch != op->expect_epoch) {
        /* What was read may be gone by decree (an accepted loss), and nodes that hold nothing meet
         * every `expect`: only what was read in this epoch may be built upon. */
        sherd_op_wait(t, SHERD_PHASE_READING, 1);
        return;
    }
    if (sherd_slots_count(counted) < sherd_op_min_shards(op)) {
        /* Nothing is sent, so no answer would tell of a newer map with more voters. */
        sherd_op_refresh(t, SHERD_PHASE_WRITING, 0);
        return;
    }
    if (sherd_slots_count(op->partition->voters & t->env->reachable) < least_voters(op) ||
        sherd_slots_count(counted & t->env->reachable) < sherd_op_min_shards(op)) {
        /* Nothing is sent that could only become uncertain. */
        sherd_op_pause(t, SHERD_PHASE_WRITING);
        return;
    }
    if (op->promises_first || (op->goal == SHERD_GOAL_UPDATE && needs_promises)) {
        op->promise_write = true;
        sherd_op_promise(t);
        return;
    }
    write_to(t, members, sherd_op_own_ballot(t), false);
}

static uint64_t room_backoffs(const struct sherd_operation *op)
{
    return sherd_meta_is_bare(&op->meta) ? 1 : 1 + sherd_meta_coded_size(&op->meta) / ROOM_BYTES;
}

/* A write waits while a node says that it is making space. It stops shortly before its time is up,
 * so that the caller hears FULL, and not that nodes are missing. A transaction's write has one
 * attempt, and the transaction waits instead. */
static bool may_wait_for_room(const struct sherd_turn *t)
{
    const struct sherd_operation *op = t->op;

    return op->is_room_coming && op->own_clock == 0 &&
           t->env->now_us + 2 * room_backoffs(op) * sherd_op_backoff_max_us(op) < op->abort_at_us;
}

/* Returns how long to wait. For another wait, the next attempt must hear anew that space comes. */
static uint64_t begin_room_wait_us(struct sherd_turn *t)
{
    t->op->is_room_coming = false;
    return sherd_op_backoff_us(t) * room_backoffs(t->op);
}

void sherd_op_on_promise_full(struct sherd_turn *t)
{
    t->op->promise_write = false;
    if (may_wait_for_room(t))
        sherd_op_wait(t, SHERD_PHASE_READING, begin_room_wait_us(t));
    else
        sherd_op_finish(t, SHERD_FULL);
}

/* A transaction's write has one attempt, and the transaction tries again instead. */
static bool may_send_again(const struct sherd_operation *op)
{
    return op->own_clock == 0 && op->damaged_attempts < DAMAGED_ATTEMPTS_MAX;
}

/* Of sets that meet, the highest so far is refused by no other: to back off would mostly hold up
 * the owner's later sets of the key. Conditional writes that meet may all fail. */
static bool may_retry_quickly(const struct sherd_operation *op)
{
    return op->goal == SHERD_GOAL_SET && op->writer.reason == SHERD_REASON_BALLOT &&
           op->meta.size <= QUICK_BYTES_MAX && op->quick_retries < QUICK_RETRIES_MAX;
}

/* A write that names the version to replace is about to find that it is gone, and needs no turn. */
static bool has_lost_race(const struct sherd_operation *op)
{
    return op->writer.reason == SHERD_REASON_BALLOT ||
           (op->writer.reason == SHERD_REASON_VERSION && sherd_ballot_is_zero(op->expected));
}

static void on_write_dead(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;
    const struct sherd_writer *w = &op->writer;
    bool update = op->goal == SHERD_GOAL_UPDATE;

    op->alive = false;
    op->bury = SHERD_BALLOT_ZERO;
    /* The keeper is about to mark out a few whose disks have failed. */
    if (w->failing != 0 && w->failing == w->full &&
        2 * sherd_slots_count(w->failing) <= w->quorum.n && w->quorum.n > w->quorum.k)
        op->is_room_coming = true;
    if (w->reason == SHERD_REASON_DAMAGED && op->damaged_attempts < DAMAGED_ATTEMPTS_MAX)
        op->damaged_attempts++;
    if (sherd_env_is_denied(t->env, w->voters, w->denied, least_voters(op))) {
        sherd_op_finish(t, SHERD_DENIED);
    } else if (w->reason == SHERD_REASON_DISABLED) {
        sherd_op_finish(t, SHERD_DISABLED);
    } else if (w->reason == SHERD_REASON_NO_CREDIT) {
        sherd_op_finish(t, SHERD_NO_CREDIT);
    } else if (w->reason == SHERD_REASON_FULL && !may_wait_for_room(t)) {
        sherd_op_finish(t, SHERD_FULL);
    } else if (w->reason == SHERD_REASON_DAMAGED && !may_send_again(op)) {
        sherd_op_finish(t, SHERD_DAMAGED);
    } else if (w->reason == SHERD_REASON_BAD || w->reason == SHERD_REASON_DIFFERENT) {
        sherd_op_finish(t, SHERD_BAD_ARGUMENT);
    } else if (w->reason == SHERD_REASON_CLOCK) {
        sherd_op_finish(t, op->before_clock != 0 ? SHERD_TIMEOUT : SHERD_CLOCK);
    } else if (!sherd_op_raise_above(t, w->max)) { /* frozen: the keeper begins a new epoch */
        sherd_op_refresh(t, update ? SHERD_PHASE_READING : SHERD_PHASE_WRITING, 0);
    } else if (w->reason == SHERD_REASON_LOCKED && op->own_clock != 0) {
        sherd_op_finish(t, SHERD_CONFLICT); /* two that wait for each other would wait for ever */
    } else if (w->reason == SHERD_REASON_UNDECIDED &&
               sherd_op_tries_queue(t, sherd_op_first_phase(op))) {
        return; /* if a crowd left those entries, they are gone by its turn */
    } else if (w->reason == SHERD_REASON_UNDECIDED ||
               (w->reason == SHERD_REASON_LOCKED && op->attempts >= LOCKED_WRITES_MAX)) {
        /* Others left too much undecided, or a transaction: finish that first. */
        sherd_op_wait(t, SHERD_PHASE_PROMISING, sherd_op_backoff_us(t));
    } else if (sherd_writer_met_stale(w)) {
        sherd_op_refresh(t, sherd_op_first_phase(op), sherd_writer_met_stale(w));
    } else if (w->reason == SHERD_REASON_VERSION && op->unread && !op->exists) {
        sherd_op_wait(t, SHERD_PHASE_READING, 0); /* a wrong guess, and no race */
    } else if (may_retry_quickly(op)) {
        /* 0, not 1: it is to leave with what its owner sends next. Yet in a step of its own, as an
         * ABORT among the effects of this one is still to be made from the writer. */
        op->quick_retries++;
        sherd_op_wait(t, SHERD_PHASE_WRITING, 0);
    } else {
        if (w->reason == SHERD_REASON_VERSION) op->must_finish = true;
        if (has_lost_race(op))
            sherd_op_retry_contended(t, sherd_op_first_phase(op));
        else
            sherd_op_wait(t, sherd_op_first_phase(op),
                          w->reason == SHERD_REASON_FULL ? begin_room_wait_us(t)
                                                         : sherd_op_backoff_us(t));
    }
}

void sherd_op_part_rounds(struct sherd_operation *op)
{
    if (op->writer.state == SHERD_WRITER_ABORTING && op->round == op->prepare_round) op->round++;
}

void sherd_op_on_write(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;
    const struct sherd_writer *w = &op->writer;

    sherd_op_part_rounds(op);
    op->phase_due_us = w->due_us;
    if (sherd_writer_is_complete(w)) {
        op->commit_ballot = w->ballot;
        op->commit_mask = w->acked;
        op->held = w->acked;
        op->version = w->version;
        if (op->ack_quorum) sherd_op_answer(t, SHERD_OK);
    }
    if (w->verdict > SHERD_WRITER_COMPLETE) sherd_op_note_refusals(t);
    switch (w->verdict) {
    case SHERD_WRITER_RUNNING: break;
    case SHERD_WRITER_COMPLETE: sherd_op_finish(t, SHERD_OK); break;
    case SHERD_WRITER_DEAD: on_write_dead(t); break;
    case SHERD_WRITER_EXPOSED:
        op->bury = op->attempt;
        op->was_outvoted = sherd_writer_is_outvoted(w);
        if (w->contested & ~w->stale) op->is_contended = true;
        op->above = sherd_ballot_max(op->above, w->max);
        sherd_op_wait(t, SHERD_PHASE_PROMISING, 1);
        if (sherd_writer_met_stale(w))
            sherd_op_refresh(t, SHERD_PHASE_PROMISING, sherd_writer_met_stale(w));
        break;
    }
}
