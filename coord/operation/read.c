/* read.c - READING, and what follows a complete read. PROTOCOL 4. */
#include "coord/map/decision.h"
#include "coord/operation/absence.h"
#include "coord/operation/phases.h"

/* What stands in the way of a decision, or of a conditional write that was refused again, may be
 * held by a single node that a read quorum passes by. */
static bool must_hear_all(const struct sherd_operation *op)
{
    return op->ask_all || sherd_goal_is_upkeep(op->goal) || (op->must_finish && op->attempts >= 2);
}

void sherd_op_read(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;

    sherd_op_bind(t);
    if (sherd_op_meets_loss(t, SHERD_PHASE_READING)) return;
    op->phase = SHERD_PHASE_READING;
    op->unread = false;
    op->round++;
    op->reader.partition = op->partition;
    op->reader.ask_all = must_hear_all(op) || sherd_op_wants_all_shards(op);
    op->reader.is_patient = sherd_op_is_patient(op);
    op->reader.at_once = op->overtaken_reads > 0 || sherd_op_wants_all_shards(op);
    op->reader.is_retry = op->pause_ms != 0;
    op->reader.want_value =
        op->goal == SHERD_GOAL_GET || op->goal == SHERD_GOAL_REPAIR || op->want_value;
    sherd_reader_start(&op->reader, t->env, t->out);
    op->phase_due_us = op->reader.due_us;
}

void sherd_op_note_current(struct sherd_operation *op, const struct sherd_seen *seen,
                           uint64_t wall_ms)
{
    op->exists = seen && !sherd_meta_is_absent(&seen->meta, wall_ms);
    op->version = seen ? seen->version : SHERD_BALLOT_ZERO;
    op->found = seen ? seen->meta : (struct sherd_meta){.flags = SHERD_META_TOMBSTONE};
}

void sherd_op_deliver(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;

    if (!op->exists) {
        sherd_op_finish(t, SHERD_NOT_FOUND);
    } else if (op->found.flags & SHERD_META_LOST) {
        sherd_op_finish(t, SHERD_LOST);
    } else if (op->goal == SHERD_GOAL_GET && !sherd_meta_is_bare(&op->found)) {
        op->phase = SHERD_PHASE_DECODING;
        op->phase_due_us = UINT64_MAX;
        sherd_effects_add(t->out, (struct sherd_effect){.kind = SHERD_EFFECT_DECODE});
    } else {
        sherd_op_finish(t, SHERD_OK);
    }
}

static void compute(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;

    /* Only an update that names the marker's own version may replace it: that accepts the loss. */
    if (op->exists && (op->found.flags & SHERD_META_LOST) &&
        !sherd_ballot_equal(op->version, op->expected)) {
        sherd_op_finish(t, SHERD_LOST);
        return;
    }
    if (op->want_value && !op->keeps_chunks && op->exists && (op->found.flags & SHERD_META_LARGE)) {
        sherd_op_finish(t, SHERD_TOO_BIG);
        return;
    }
    op->expect = op->version; /* also of a tombstone: see participant.c */
    op->expect_epoch = op->partition->epoch;
    op->encoded_k = 0;
    op->phase = SHERD_PHASE_COMPUTING;
    op->phase_due_us = UINT64_MAX;
    sherd_effects_add(t->out, (struct sherd_effect){.kind = SHERD_EFFECT_COMPUTE});
}

void sherd_op_update(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;
    uint8_t reachable;

    sherd_op_bind(t);
    reachable = sherd_slots_count(op->partition->voters & t->env->reachable);
    /* A newer write can only be of this epoch, and f voters are enough to meet it. So they are to
     * meet any value at all, once no older epoch is open. */
    bool is_of_epoch = sherd_ballot_is_zero(op->expected)
                           ? op->guesses_absent && op->partition->open_count == 1
                           : op->expected.epoch == op->partition->epoch;

    if (op->want_value || !is_of_epoch || op->partition->lost ||
        reachable < sherd_partition_quorum(op->partition).f) {
        sherd_op_read(t);
        return;
    }
    op->unread = true;
    op->exists = !sherd_ballot_is_zero(op->expected);
    op->version = op->expected;
    op->found = (struct sherd_meta){0};
    compute(t);
}

void sherd_op_send_commit(struct sherd_turn *t, struct sherd_ballot ballot, uint32_t slots,
                          uint32_t held)
{
    t->op->commit_ballot = ballot;
    t->op->commit_mask = held;
    sherd_effects_tell(t->out, SHERD_COMMIT, slots);
}

void sherd_op_send_to_inserting(struct sherd_turn *t, enum sherd_message_kind message)
{
    struct sherd_operation *op = t->op;

    op->phase = SHERD_PHASE_INSERTING;
    op->round++;
    op->insert_full = 0;
    op->phase_due_us = t->env->now_us + INSERT_PATIENCE_US;
    sherd_effects_send(t->out, message, op->inserting, 0);
}

void sherd_op_send_inserts(struct sherd_turn *t)
{
    t->op->shards_are_old = true; /* also where none were made: never those of the own value */
    sherd_op_send_to_inserting(t, SHERD_INSERT);
}

void sherd_op_encode_old(struct sherd_turn *t, const struct sherd_meta *as)
{
    t->op->cut_k = sherd_meta_k(as, t->op->k);
    t->op->phase = SHERD_PHASE_ENCODING;
    t->op->phase_due_us = UINT64_MAX;
    t->op->shards_are_old = true;
    sherd_effects_add(t->out, (struct sherd_effect){.kind = SHERD_EFFECT_ENCODE_OLD});
}

static void finish_what_is_shown(struct sherd_turn *t);

/* Whether the value stands as safely as a LENIENT one, and cannot be brought further. */
static bool lacks_only_room(const struct sherd_operation *op)
{
    return op->goal == SHERD_GOAL_REPAIR && op->insert_failed == op->insert_full &&
           sherd_quorum_spares_full(sherd_partition_quorum(op->partition),
                                    op->partition->voters & op->insert_failed, false);
}

static bool is_recovered(const struct sherd_operation *op)
{
    return sherd_choose_recovered(op->partition, &op->reader.answers, op->reader.choice.seen);
}

static void end_inserting(struct sherd_turn *t)
{
    const struct sherd_operation *op = t->op;
    bool is_dense = op->goal == SHERD_GOAL_REPAIR &&
                    sherd_partition_can_recode(op->partition, &op->found, t->env->wall_ms);

    if (op->goal == SHERD_GOAL_REPAIR && is_recovered(op))
        sherd_op_finish(t, SHERD_NO_QUORUM); /* its Finish did not hear of all the shards */
    else if (op->insert_failed == 0)
        sherd_op_finish(t, is_dense ? SHERD_FULL : SHERD_OK);
    else
        sherd_op_finish(t, lacks_only_room(op) ? SHERD_FULL : SHERD_NO_QUORUM);
}

/* Gives the complete value to every holder that answered and lacks it. */
static void repair(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;
    const struct sherd_seen *seen = op->reader.choice.seen;
    uint32_t meant =
        op->only_voters ? op->partition->voters : sherd_partition_holders(op->partition);

    if (!seen) {
        sherd_op_finish(t, SHERD_OK);
        return;
    }
    meant &= sherd_partition_code_slots(op->partition) | seen->holds; /* a stand-in gets no more */

    uint32_t heard = op->reader.answers.heard & meant;

    if (!op->recodes && ((heard == meant && sherd_partition_can_recode(op->partition, &seen->meta,
                                                                       t->env->wall_ms)) ||
                         is_recovered(op))) {
        op->recodes = true;
        finish_what_is_shown(t);
        return;
    }
    sherd_op_note_current(op, seen, t->env->wall_ms);
    op->chosen = seen->ballot;
    op->held = seen->holds;
    /* Also to who holds it undecided: its COMMIT must be known to have arrived before the scan lets
     * the older epochs go, since from then on only what is committed counts there. */
    op->inserting = heard & ~(seen->holds & seen->committed);
    if (!sherd_op_is_empty(t, &seen->meta)) op->inserting |= heard & ~seen->shards & ~seen->shed;
    op->insert_failed = meant & ~heard;
    if (op->inserting == 0)
        end_inserting(t);
    else if (sherd_op_is_empty(t, &seen->meta))
        sherd_op_send_inserts(t);
    else
        sherd_op_encode_old(t, &seen->meta);
}

/* If a slot is vacant, or lacks the value, the k data shards may not all exist. */
static void shed(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;
    const struct sherd_choice *choice = &op->reader.choice;
    const struct sherd_seen *seen = choice->seen;
    uint32_t all = sherd_partition_code_slots(op->partition);
    uint32_t data = sherd_slots_below(op->partition->k);

    if (!seen || choice->passed_over || !sherd_ballot_equal(seen->version, op->expected) ||
        sherd_op_is_empty(t, &seen->meta) || seen->committed != all || seen->meta.k != 0 ||
        (data & ~seen->shards) != 0) {
        sherd_op_finish(t, SHERD_CONFLICT);
        return;
    }
    op->chosen = seen->ballot;
    op->inserting = seen->shards & ~data;
    if (op->inserting == 0)
        sherd_op_finish(t, SHERD_OK);
    else
        sherd_op_send_to_inserting(t, SHERD_SHED);
}

/* A quorum may promise without the one node that holds an entry nobody else knows: the proposal
 * must be made all the same, or the entry would stay undecided there. */
static void finish_what_is_shown(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;

    op->shown = op->reader.answers.count ? op->reader.answers.seen[0].ballot : SHERD_BALLOT_ZERO;
    op->above = sherd_ballot_max(op->above, op->shown);
    sherd_op_promise(t);
}

/* Of a FINISH or REPAIR whose read is complete. Whatever is complete in a decision record has
 * decided its transaction: who came to end that need outbid nobody, and needs no write quorum. */
static bool has_more_to_decide(const struct sherd_operation *op)
{
    const struct sherd_choice *choice = &op->reader.choice;
    struct sherd_ballot transaction;

    if (op->gives_way && choice->seen) return false;
    /* A decision may be on its way, and no reader would bury it. */
    if (op->is_asked && sherd_decision_parse(op->key, &transaction)) return false;
    if (op->goal == SHERD_GOAL_FINISH &&
        sherd_choose_leaves_lock(&op->reader.answers, choice->seen))
        return true;
    return choice->passed_over || op->shut_clock != 0;
}

static void on_read_complete(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;
    const struct sherd_choice *choice = &op->reader.choice;

    op->heard_quorum = true;
    op->missed_shards =
        op->reader.met_damage || op->reader.answers.heard != sherd_partition_holders(op->partition);
    switch (op->goal) {
    case SHERD_GOAL_FINISH:
    case SHERD_GOAL_REPAIR:
        if (has_more_to_decide(op)) {
            finish_what_is_shown(t);
        } else if (op->goal == SHERD_GOAL_REPAIR) {
            repair(t);
        } else {
            if (choice->seen)
                sherd_op_send_commit(t, choice->seen->ballot,
                                     sherd_partition_holders(op->partition), choice->seen->holds);
            sherd_op_finish(t, SHERD_OK);
        }
        break;
    case SHERD_GOAL_SHED: shed(t); break;
    case SHERD_GOAL_UPDATE:
        if (choice->passed_over && op->must_finish) {
            finish_what_is_shown(t);
            break;
        }
        op->blank =
            op->must_finish && choice->seen ? op->reader.answers.heard & ~choice->seen->holds : 0;
        sherd_op_note_current(op, choice->seen, t->env->wall_ms);
        compute(t);
        break;
    default:
        sherd_op_note_current(op, choice->seen, t->env->wall_ms);
        if (!choice->seen && op->asker_clock != 0)
            op->version = sherd_absence_of(op->partition->epoch, &op->reader.answers);
        sherd_op_deliver(t);
        break;
    }
}

static void on_possible(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;
    const struct sherd_seen *seen = op->reader.choice.seen;

    op->heard_quorum = true;
    if (op->goal == SHERD_GOAL_SHED)
        sherd_op_finish(t, SHERD_CONFLICT);
    else if (seen && sherd_seen_is_provisional(seen))
        sherd_op_on_blocked(t, seen->ballot, SHERD_PHASE_READING);
    else if (op->possible_reads++ == 0 && (op->goal != SHERD_GOAL_FINISH || op->is_asked))
        sherd_op_wait(t, SHERD_PHASE_READING, REREAD_US);
    else if (op->goal == SHERD_GOAL_FINISH || op->goal == SHERD_GOAL_REPAIR)
        finish_what_is_shown(t);
    else if (!sherd_op_tries_queue(t,
                                   SHERD_PHASE_READING)) /* a Finish would spoil others' rounds */
        sherd_op_promise(t);
}

/* The key is written all the time: there is nothing to wait for, and a Finish would only refuse its
 * writers. A value that has lost its shards looks the same, and does need one. */
static void on_overtaken(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;

    if (sherd_goal_is_upkeep(op->goal) || op->overtaken_reads == OVERTAKEN_READS_MAX) {
        on_possible(t);
        return;
    }
    op->overtaken_reads++;
    op->heard_quorum = true;
    if (op->goal == SHERD_GOAL_UPDATE && sherd_op_tries_queue(t, SHERD_PHASE_READING)) return;
    sherd_op_wait(t, SHERD_PHASE_READING, 1);
}

void sherd_op_on_read(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;

    op->phase_due_us = op->reader.due_us;
    if (op->reader.verdict != SHERD_READER_RUNNING && op->reader.answers.count != 0)
        op->above = sherd_ballot_max(op->above, op->reader.answers.seen[0].ballot);
    switch (op->reader.verdict) {
    case SHERD_READER_RUNNING: break;
    case SHERD_READER_COMPLETE: on_read_complete(t); break;
    case SHERD_READER_POSSIBLE: on_possible(t); break;
    case SHERD_READER_OVERTAKEN: on_overtaken(t); break;
    case SHERD_READER_AGAIN: sherd_op_pause(t, SHERD_PHASE_READING); break;
    case SHERD_READER_STALE: sherd_op_refresh(t, SHERD_PHASE_READING, op->reader.stale); break;
    case SHERD_READER_DENIED: sherd_op_finish(t, SHERD_DENIED); break;
    }
}

void sherd_op_on_insert(struct sherd_turn *t, uint32_t done, uint32_t failed)
{
    struct sherd_operation *op = t->op;

    op->held |= op->inserting & done;
    op->insert_failed |= op->inserting & failed;
    op->inserting &= ~(done | failed);
    if (op->inserting == 0) end_inserting(t);
}
