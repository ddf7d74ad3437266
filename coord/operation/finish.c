/* finish.c - PROMISING and PROPOSING: an undecided write is decided. PROTOCOL 5. */
#include "coord/map/decision.h"
#include "coord/operation/phases.h"

enum {
    WHOLE_FROM_BALLOTS = SHERD_ENTRIES_MAX / 2, /* shown by all: a node may be half full */
};

/* `max`: the highest ballot that a node refused it for. Where the read before heard no write
 * quorum the rival cannot win either: that is no reason to leave it to others. */
static void on_refused(struct sherd_turn *t, struct sherd_ballot max, uint64_t least_us)
{
    struct sherd_operation *op = t->op;
    uint8_t heard = sherd_slots_count(op->reader.answers.heard & op->partition->voters);

    if (sherd_ballot_compare(max, op->finisher.ballot) > 0) op->is_contended = true;
    if (!op->gives_way || sherd_ballot_compare(max, op->finisher.ballot) <= 0)
        sherd_op_wait(t, SHERD_PHASE_PROMISING, least_us + sherd_op_backoff_us(t));
    else if (heard < sherd_partition_quorum(op->partition).q)
        sherd_op_finish(t, SHERD_NO_QUORUM);
    else
        sherd_op_finish(t, SHERD_CONFLICT);
}

/* Whether the PROMISE is for an own write that can have no other ballot: what comes in its way is
 * its end. */
static bool is_only_try(const struct sherd_operation *op)
{
    return op->promise_write && op->own_clock != 0;
}

/* Attempts that nobody has shown yet are buried like those that were. For each PROMISE anew: not
 * all follow a read, and attempts of a later epoch are above whatever was complete before. */
static void aim_above_shut(struct sherd_operation *op)
{
    struct sherd_ballot shut = {.epoch = op->partition->epoch, .clock = op->shut_clock};

    op->shown = sherd_ballot_max(op->shown, shut);
    op->above = sherd_ballot_max(op->above, shut);
}

static bool ends_future_transaction(const struct sherd_turn *t)
{
    return sherd_decision_is_shut_in_future(t->op->key, t->op->shut_clock, t->env->wall_ms);
}

/* Nobody waits for it. Only all members can show that a write is complete, and needs no proposal.
 */
static bool is_sweep(const struct sherd_operation *op)
{
    return op->goal == SHERD_GOAL_FINISH && !op->is_asked && !op->gives_way;
}

static struct sherd_ballot draw_ballot(struct sherd_turn *t)
{
    const struct sherd_operation *op = t->op;

    /* The handle's clock must not follow into the future, so a random client makes it unique. */
    if (ends_future_transaction(t))
        return (struct sherd_ballot){op->above.clock + 1, t->env->random, op->partition->epoch};
    return op->promise_write ? sherd_op_own_ballot(t) : sherd_op_next_ballot(t);
}

void sherd_op_promise(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;

    sherd_op_bind(t);
    if (sherd_op_meets_loss(t, SHERD_PHASE_PROMISING)) return;
    if (sherd_op_leaves_key_to_server(t)) {
        sherd_op_await_server(t, SHERD_PHASE_READING, REREAD_US);
        return;
    }
    op->phase = SHERD_PHASE_PROMISING;
    op->round++;
    op->finisher.partition = op->partition;
    op->finisher.ask_all = sherd_op_wants_all_shards(op) || op->recodes || is_sweep(op);
    op->revives = false;
    op->finisher.is_only_try = is_only_try(op);
    if (op->shut_clock != 0) aim_above_shut(op);
    if (!sherd_op_raise_above(t, op->above) && !ends_future_transaction(t)) {
        sherd_op_refresh(t, SHERD_PHASE_PROMISING, 0); /* frozen: the keeper begins a new epoch */
        return;
    }
    op->finisher.ballot = draw_ballot(t);
    if (is_only_try(op)) op->attempt = op->finisher.ballot;
    sherd_finisher_start(&op->finisher, t->env, t->out);
    op->phase_due_us = op->finisher.due_us;
}

/* Whether the own attempt may have been complete, deleted, and forgotten: then it proves nothing
 * that it is not found. With an epoch that is no longer open all may have been forgotten, when a
 * loss was accepted. */
static bool may_be_forgotten(const struct sherd_operation *op)
{
    if (op->attempt.epoch < op->partition->open[0].epoch) return true;
    /* An older version still stands, so nothing has replaced it. */
    if (!sherd_ballot_is_zero(op->version) && sherd_ballot_compare(op->version, op->attempt) < 0)
        return false;
    return op->attempt.epoch < op->finisher.forgotten.epoch ||
           op->attempt.clock <= op->finisher.forgotten.clock;
}

/* Whether the own attempt is proved never to have taken effect: see the header. */
static bool is_buried(const struct sherd_operation *op)
{
    bool passed_over = sherd_ballot_compare(op->chosen, op->bury) < 0 ||
                       sherd_ballot_compare(op->version, op->bury) < 0;

    return passed_over && !may_be_forgotten(op);
}

/* Whether an own write that a Finish has completed may be acknowledged. A Finish needs only a write
 * quorum, and may have run in an epoch with fewer voters. */
static bool has_min_shards(const struct sherd_operation *op)
{
    uint8_t need = sherd_op_min_shards(op);

    bool is_of_this_epoch = op->chosen.epoch == op->partition->epoch;

    return (is_of_this_epoch && sherd_partition_quorum(op->partition).q >= need) ||
           sherd_slots_count(sherd_partition_counted(op->partition) & op->held) >= need;
}

void sherd_op_on_buried(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;

    op->alive = false;
    op->bury = SHERD_BALLOT_ZERO;
    if (op->is_contended)
        sherd_op_retry_contended(t, sherd_op_first_phase(op));
    else
        sherd_op_wait(t, sherd_op_first_phase(op), sherd_op_backoff_us(t));
}

/* The value that stands is known (op->version, found, exists, chosen): go on with the goal. */
static void after_finish(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;

    if (op->alive) {
        if (sherd_ballot_equal(op->version, op->attempt)) {
            op->alive = false;
            sherd_op_finish(t, has_min_shards(op) ? SHERD_OK : SHERD_UNCERTAIN);
        } else if (is_buried(op)) {
            sherd_op_on_buried(t);
        } else {
            sherd_op_recall(t);
        }
        return;
    }
    op->must_finish = false;
    switch (op->goal) {
    case SHERD_GOAL_GET:
    case SHERD_GOAL_LOOK: sherd_op_deliver(t); break;
    case SHERD_GOAL_SET: sherd_op_wait(t, SHERD_PHASE_WRITING, 1); break;
    case SHERD_GOAL_UPDATE:
    case SHERD_GOAL_REPAIR: sherd_op_wait(t, SHERD_PHASE_READING, 1); break;
    default: sherd_op_finish(t, SHERD_OK); break;
    }
}

/* PREPAREs op->writer.meta at the promised ballot. */
void sherd_op_propose(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;

    op->phase = SHERD_PHASE_PROPOSING;
    op->writer.conditional = false;
    op->writer.finishes = true;
    if (sherd_ballot_is_zero(op->version) || op->revives) op->version = op->finisher.ballot;
    sherd_op_begin_writer(t, op->finisher.ballot, op->version);
}

static uint32_t choose_members(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;

    op->writer.from_reserve = true;
    return sherd_op_choose_members(t, op->finisher.answers.heard, sherd_op_least_voters(op, 0));
}

/* Proposes what stands: an old version again, or a tombstone where there is none, or the marker of
 * a loss. */
static void propose_found(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;
    struct sherd_meta *meta = &op->writer.meta;

    if (sherd_meta_is_absent(&op->found, t->env->wall_ms)) sherd_meta_make_tombstone(&op->found);
    *meta = op->found;
    sherd_meta_strip_attempt(meta);
    if (op->crowded || op->finisher.answers.count >= WHOLE_FROM_BALLOTS)
        meta->flags |= SHERD_META_WHOLE;
    sherd_op_name_members(op, choose_members(t), meta);
    if (sherd_op_is_empty(t, meta))
        sherd_op_propose(t);
    else
        sherd_op_encode_old(t, meta);
}

/* Whether the chosen value is still in doubt for the own attempt that must be buried. */
static bool needs_burial(const struct sherd_operation *op)
{
    if (sherd_ballot_compare(op->chosen, op->shown) < 0) return true;
    return op->alive && !sherd_ballot_equal(op->version, op->attempt) &&
           sherd_ballot_compare(op->chosen, op->bury) < 0;
}

/* Whether a proposal would bring the chosen value back to the namespace's code. */
static bool would_recode(struct sherd_turn *t, const struct sherd_seen *seen)
{
    const struct sherd_operation *op = t->op;

    return op->recodes && seen && !op->crowded &&
           sherd_partition_can_recode(op->partition, &seen->meta, t->env->wall_ms) &&
           choose_members(t) == op->partition->voters;
}

/* Puts a lost value in the place of its marker, if it has enough shards again. That is a change
 * which watchers must hear of, so it gets a new version. */
static bool try_revival(struct sherd_turn *t, const struct sherd_seen *marker)
{
    struct sherd_operation *op = t->op;
    const struct sherd_seen *value =
        op->recodes && marker ? sherd_choose_recovered(op->partition, &op->finisher.answers, marker)
                              : NULL;

    if (!value) return false;
    op->revives = op->is_recoding = true;
    op->version = value->version;
    op->found = value->meta;
    op->found.expires_ms = marker->meta.expires_ms;
    if (op->found.flags & SHERD_META_LARGE)
        op->found.uploader = sherd_meta_uploader(&value->meta, value->version);
    propose_found(t);
    return true;
}

/* Of a complete entry: also the members that have not answered. */
static uint32_t holders_of(const struct sherd_partition *p, const struct sherd_seen *seen)
{
    if (seen->ballot.epoch != p->epoch || (seen->meta.flags & SHERD_META_LENIENT))
        return seen->holds;
    return seen->holds | (p->voters & ~seen->meta.left_out);
}

static void on_promised(struct sherd_turn *t, bool clean)
{
    struct sherd_operation *op = t->op;
    const struct sherd_seen *seen = op->finisher.choice.seen;
    const struct sherd_seen *settled = op->finisher.choice.settled;

    sherd_op_note_current(op, seen, t->env->wall_ms);
    op->chosen = seen ? seen->ballot : SHERD_BALLOT_ZERO;
    op->missed_shards = op->finisher.met_damage ||
                        op->finisher.answers.heard != sherd_partition_holders(op->partition);
    if (op->promise_write) {
        bool is_last = is_only_try(op);
        op->promise_write = false;
        if (sherd_ballot_equal(op->version, op->expect)) {
            if (!is_last && t->env->now_us >= op->abort_at_us)
                sherd_op_finish(t, SHERD_TIMEOUT); /* it would be aborted at once, and UNCERTAIN */
            else
                sherd_op_write_at(t, op->finisher.ballot);
            return;
        }
        if (is_last) {
            sherd_op_finish(t, SHERD_CONFLICT);
            return;
        }
    }
    if (settled)
        sherd_op_send_commit(t, settled->ballot, sherd_partition_holders(op->partition),
                             settled->holds);

    bool is_decided =
        clean && !needs_burial(op) && !sherd_choose_leaves_lock(&op->finisher.answers, seen);

    if (is_decided && try_revival(t, seen)) return;
    op->is_recoding = is_decided && would_recode(t, seen);
    op->held = op->finisher.choice.shards | (seen && clean ? holders_of(op->partition, seen) : 0);
    if (is_decided && !op->is_recoding)
        after_finish(t);
    else
        propose_found(t);
}

/* PROTOCOL 7.8: a version like any other; in a cache a miss. */
static void lose(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;
    struct sherd_ballot transaction;

    op->promise_write = false; /* the promises are spent on this */
    op->version = SHERD_BALLOT_ZERO;
    op->chosen = op->finisher.ballot; /* buries nothing: the own attempt may be what is lost */
    op->exists = !sherd_op_is_cached(op);
    op->found = (struct sherd_meta){.flags = op->exists ? SHERD_META_LOST : SHERD_META_TOMBSTONE};
    if (op->exists)
        op->found.expires_ms =
            sherd_choose_lost_until_ms(op->partition, &op->finisher.answers, &op->finisher.choice);
    if (op->exists && op->finisher.choice.lacks_shards &&
        !sherd_decision_parse(op->key, &transaction))
        op->found.checksum = op->finisher.choice.seen->meta.checksum;
    op->is_recoding = false;
    propose_found(t);
}

/* A node with a newer map may have taken this write when the loss was accepted already, and then
 * its record is yet to come (PROTOCOL 6). */
static bool is_decision_lost(const struct sherd_operation *op, struct sherd_ballot ballot)
{
    return sherd_ballot_equal(ballot, op->lost_transaction) &&
           op->finisher.map_version <= op->resolve_version;
}

/* Whether an own write cannot have its promises, as voters are full (PROTOCOL 8). A transaction
 * tries again for those that are away. */
static bool lacks_room(const struct sherd_turn *t)
{
    const struct sherd_operation *op = t->op;
    uint32_t full = op->partition->voters & op->finisher.full;
    uint32_t others = op->partition->voters & ~full;

    if (!op->promise_write || op->finisher.verdict != SHERD_FINISHER_AGAIN) return false;
    if (!is_only_try(op)) others &= t->env->reachable;
    return full != 0 && sherd_slots_count(others) < sherd_partition_quorum(op->partition).q;
}

/* A read goes on without its promises: sherd_op_promise() leaves the next Finish to a server. */
static bool is_denied(const struct sherd_turn *t)
{
    const struct sherd_operation *op = t->op;

    return op->finisher.verdict == SHERD_FINISHER_AGAIN && !sherd_op_leaves_key_to_server(t) &&
           sherd_env_is_denied(t->env, op->partition->voters, op->finisher.denied,
                               sherd_partition_quorum(op->partition).q);
}

void sherd_op_on_promise(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;
    const struct sherd_choice *choice = &op->finisher.choice;

    op->phase_due_us = op->finisher.due_us;
    if (is_denied(t)) {
        sherd_op_finish(t, op->alive ? SHERD_UNCERTAIN : SHERD_DENIED);
        return;
    }
    if (lacks_room(t)) {
        sherd_op_on_promise_full(t);
        return;
    }
    if (op->finisher.verdict > SHERD_FINISHER_PROPOSE && is_only_try(op)) {
        bool lacked_nodes = op->finisher.verdict != SHERD_FINISHER_LOST &&
                            sherd_ballot_compare(op->finisher.max, op->finisher.ballot) < 0;
        sherd_op_finish(t, lacked_nodes ? SHERD_NO_QUORUM : SHERD_CONFLICT);
        return;
    }
    if (op->finisher.verdict == SHERD_FINISHER_PROPOSE &&
        choice->verdict == SHERD_CHOICE_POSSIBLE && sherd_seen_is_provisional(choice->seen)) {
        if (is_decision_lost(op, choice->seen->ballot))
            lose(t);
        else
            sherd_op_on_blocked(t, choice->seen->ballot, SHERD_PHASE_PROMISING);
        return;
    }
    switch (op->finisher.verdict) {
    case SHERD_FINISHER_RUNNING: break;
    case SHERD_FINISHER_CLEAN: on_promised(t, true); break;
    case SHERD_FINISHER_PROPOSE: on_promised(t, false); break;
    case SHERD_FINISHER_LOST: lose(t); break;
    case SHERD_FINISHER_AGAIN:
        (void)sherd_op_raise_above(t, op->finisher.max); /* the next PROMISE waits if it cannot */
        on_refused(t, op->finisher.max, 5 * MS);
        break;
    case SHERD_FINISHER_STALE: sherd_op_refresh(t, SHERD_PHASE_PROMISING, 0); break;
    }
}

/* Whoever outbid a proposal needs as long for its promises as this one did, and every holder may
 * take a turn. Where that is long, and they came back sooner, none would ever get through. */
static uint64_t time_for_rivals_us(const struct sherd_operation *op)
{
    bool is_outbid = sherd_ballot_compare(op->writer.max, op->finisher.ballot) > 0;

    if (!is_outbid || !sherd_op_is_patient(op)) return 0;
    return sherd_partition_slots(op->partition) * op->finisher.took_us;
}

void sherd_op_on_propose(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;
    const struct sherd_writer *w = &op->writer;

    sherd_op_part_rounds(op);
    op->phase_due_us = w->due_us;
    if (sherd_writer_is_complete(w)) {
        op->commit_ballot = w->ballot;
        op->commit_mask = w->acked;
        op->held = w->acked;
    }
    if (w->verdict == SHERD_WRITER_RUNNING) return;
    if (w->verdict == SHERD_WRITER_COMPLETE) {
        op->crowded = false;
        after_finish(t);
    } else { /* finishing is repeatable: the same version, under a higher ballot */
        if (w->reason == SHERD_REASON_UNDECIDED) op->crowded = true;
        sherd_op_note_refusals(t);
        op->above = sherd_ballot_max(op->above, w->max);
        if (sherd_writer_met_stale(w))
            sherd_op_refresh(t, SHERD_PHASE_PROMISING, sherd_writer_met_stale(w));
        else
            on_refused(t, w->max, time_for_rivals_us(op));
    }
}
