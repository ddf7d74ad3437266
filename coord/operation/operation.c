#include <string.h>

#include "coord/operation/phases.h"
#include "coord/wire/wire.h"

/* There was to be one attempt, and it is proved dead. */
static bool has_failed(const struct sherd_operation *op)
{
    return op->own_clock != 0 && !op->alive && !sherd_ballot_is_zero(op->attempt);
}

/* Whether its PREPAREs met no rival, but nodes that were silent, gone, full or STALE. */
static bool lacked_nodes(const struct sherd_operation *op)
{
    const struct sherd_writer *w = &op->writer;

    return sherd_ballot_equal(w->ballot, op->attempt) && w->reason == SHERD_REASON_NONE;
}

/* Either of the two maps may be old: to try again finds that out. */
static bool is_home_lost(const struct sherd_turn *t)
{
    return t->op->writer.is_home_lost &&
           sherd_map_partition(t->env->map, t->op->home.partition)->lost;
}

static enum sherd_outcome outcome_of_failure(const struct sherd_turn *t)
{
    if (!lacked_nodes(t->op)) return SHERD_CONFLICT;
    return is_home_lost(t) ? SHERD_LOST : SHERD_NO_QUORUM;
}

static void restart(struct sherd_turn *t, enum sherd_phase phase)
{
    if (phase != SHERD_PHASE_PROMISING && has_failed(t->op))
        sherd_op_finish(t, outcome_of_failure(t));
    else if (sherd_op_join_queue(t, phase))
        return;
    else if (phase == SHERD_PHASE_READING)
        sherd_op_read(t);
    else if (phase == SHERD_PHASE_WRITING)
        sherd_op_write(t);
    else
        sherd_op_promise(t);
}

/* Only the last ACKs are missing. Without its COMMIT it would stay undecided until the sweep. */
static void end_complete_write(struct sherd_turn *t)
{
    const struct sherd_writer *w = &t->op->writer;

    if (w->state == SHERD_WRITER_SETTLING && !w->is_provisional)
        sherd_op_send_commit(t, w->ballot, w->holders, w->acked);
    sherd_op_finish(t, SHERD_OK);
}

static void on_deadline(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;

    if (op->phase == SHERD_PHASE_WRITING && sherd_writer_is_complete(&op->writer))
        end_complete_write(t);
    else if (op->alive)
        sherd_op_finish(t, SHERD_UNCERTAIN);
    else
        sherd_op_finish(t, op->heard_quorum && op->goal != SHERD_GOAL_SET ? SHERD_TIMEOUT
                                                                          : SHERD_NO_QUORUM);
}

static void on_timer(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;

    if (t->env->now_us >= op->deadline_us) {
        on_deadline(t);
        return;
    }
    if (t->env->now_us < op->phase_due_us) return;
    switch (op->phase) {
    case SHERD_PHASE_WAITING: restart(t, op->resume); break;
    case SHERD_PHASE_READING:
        sherd_reader_timer(&op->reader, t->env, t->out);
        sherd_op_on_read(t);
        break;
    case SHERD_PHASE_WRITING:
        sherd_writer_timer(&op->writer, t->env, t->out);
        sherd_op_on_write(t);
        break;
    case SHERD_PHASE_PROPOSING:
        sherd_writer_timer(&op->writer, t->env, t->out);
        sherd_op_on_propose(t);
        break;
    case SHERD_PHASE_PROMISING:
        sherd_finisher_timer(&op->finisher, t->env);
        sherd_op_on_promise(t);
        break;
    case SHERD_PHASE_INSERTING: sherd_op_on_insert(t, 0, op->inserting); break;
    case SHERD_PHASE_QUEUEING: sherd_op_on_queue_timer(t); break;
    case SHERD_PHASE_RECALLING: sherd_op_recall_without(t, t->env->late); break;
    default: break;
    }
}

/* An answer to a writer's PREPARE or, with a round of its own, to its ABORT. */
static void on_writer_answer(struct sherd_turn *t, uint8_t slot, const struct sherd_answer *a)
{
    struct sherd_operation *op = t->op;

    if ((a->id & UINT16_MAX) == op->round)
        sherd_writer_answer(&op->writer, slot, a, t->env, t->out);
    else
        sherd_writer_late(&op->writer, slot, a);
    if (op->phase == SHERD_PHASE_WRITING)
        sherd_op_on_write(t);
    else
        sherd_op_on_propose(t);
}

/* A node whose reply had no room did nothing. In a new round the same requests would share a
 * message again, and a transaction would never get through. */
static void on_promise_answer(struct sherd_turn *t, uint8_t slot, const struct sherd_answer *a)
{
    uint32_t bit = sherd_slot(slot) & sherd_partition_holders(t->op->partition);

    if (bit != 0 && a->kind == SHERD_NACK && a->reason == SHERD_REASON_FULL) {
        sherd_effects_send(t->out, SHERD_PROMISE, bit, bit);
        return;
    }
    sherd_finisher_answer(&t->op->finisher, slot, a, t->env);
    sherd_op_on_promise(t);
}

static void on_answer(struct sherd_turn *t, uint8_t slot, const struct sherd_answer *a)
{
    struct sherd_operation *op = t->op;
    uint32_t bit = sherd_slot(slot);

    bool writes = op->phase == SHERD_PHASE_WRITING || op->phase == SHERD_PHASE_PROPOSING;

    if (sherd_answer_is_denied(a)) sherd_op_note_denial(t);
    if (a->kind == SHERD_NACK && (a->flags & SHERD_ANSWER_BUSY)) op->is_room_coming = true;
    if (a->flags & SHERD_ANSWER_QUEUE)
        sherd_met_note_queue(t->env->met, op->key_hash, t->env->now_us);
    if (writes && (a->id & UINT16_MAX) == op->prepare_round) {
        on_writer_answer(t, slot, a);
        return;
    }
    if ((a->id & UINT16_MAX) != op->round) return; /* of an earlier round */
    switch (op->phase) {
    case SHERD_PHASE_READING:
        sherd_reader_answer(&op->reader, slot, a, t->env, t->out);
        sherd_op_on_read(t);
        break;
    case SHERD_PHASE_WRITING:
    case SHERD_PHASE_PROPOSING: on_writer_answer(t, slot, a); break;
    case SHERD_PHASE_PROMISING: on_promise_answer(t, slot, a); break;
    case SHERD_PHASE_INSERTING:
        if (a->kind == SHERD_NACK && a->reason == SHERD_REASON_FULL)
            op->insert_full |= op->inserting & bit;
        sherd_op_on_insert(t, a->kind == SHERD_ACK ? bit : 0, a->kind == SHERD_ACK ? 0 : bit);
        break;
    case SHERD_PHASE_QUEUEING:
        sherd_op_end_queueing(t, a->kind == SHERD_ACK);
        restart(t, op->resume);
        break;
    case SHERD_PHASE_RECALLING: sherd_op_on_recalled(t, slot, a); break;
    default: break;
    }
}

static void on_gone(struct sherd_turn *t, uint32_t slots, bool unsent)
{
    struct sherd_operation *op = t->op;

    switch (op->phase) {
    case SHERD_PHASE_READING:
        sherd_reader_gone(&op->reader, slots, t->env, t->out);
        sherd_op_on_read(t);
        break;
    case SHERD_PHASE_WRITING:
        sherd_writer_gone(&op->writer, slots, unsent, t->env, t->out);
        sherd_op_on_write(t);
        break;
    case SHERD_PHASE_PROPOSING:
        sherd_writer_gone(&op->writer, slots, unsent, t->env, t->out);
        sherd_op_on_propose(t);
        break;
    case SHERD_PHASE_PROMISING:
        sherd_finisher_gone(&op->finisher, slots, t->env);
        sherd_op_on_promise(t);
        break;
    case SHERD_PHASE_INSERTING: sherd_op_on_insert(t, 0, slots); break;
    case SHERD_PHASE_QUEUEING:
        if (sherd_slots_has(slots, op->place.slot)) sherd_op_end_queueing(t, false);
        break;
    case SHERD_PHASE_RECALLING: sherd_op_recall_without(t, slots); break;
    default: break;
    }
}

/* That the value makes no sense here is for who asked for it, or is to mend it. Who only decides
 * what stands must not say of it that it is lost: others would write that down. */
static enum sherd_outcome outcome_of_corrupt(const struct sherd_operation *op)
{
    if (op->alive) return SHERD_UNCERTAIN;
    if (op->goal == SHERD_GOAL_GET || op->goal == SHERD_GOAL_UPDATE) return SHERD_LOST;
    return op->goal == SHERD_GOAL_REPAIR ? SHERD_DAMAGED : SHERD_NO_QUORUM;
}

/* A set never reads: what a read finds would be taken for its own end. Whom the value was meant for
 * is forgotten with it: what is encoded next may be a value that nobody has decided. */
static void on_corrupt(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;
    bool finishes = op->alive || op->goal == SHERD_GOAL_SET;
    enum sherd_phase resume = finishes ? SHERD_PHASE_PROMISING : SHERD_PHASE_READING;

    op->shards_are_old = false;
    op->inserting = 0;
    if (sherd_op_wants_all_shards(op) && op->missed_shards)
        sherd_op_pause(t, resume); /* one of those may be the shard that would do */
    else if (++op->corrupt_reads >= CORRUPT_READS_MAX)
        sherd_op_finish(t, outcome_of_corrupt(op));
    else
        sherd_op_wait(t, resume, REREAD_US);
}

static void on_encoded(struct sherd_turn *t)
{
    if (t->op->phase != SHERD_PHASE_ENCODING) return;
    if (t->op->inserting)
        sherd_op_send_inserts(t);
    else
        sherd_op_propose(t);
}

/* A write that names the version to replace does not wait: that version would be gone by then. */
static bool starts_in_queue(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;

    if (op->goal != SHERD_GOAL_SET && op->goal != SHERD_GOAL_UPDATE) return false;
    op->is_contended = sherd_ballot_is_zero(op->expected) &&
                       sherd_met_has_queue(t->env->met, op->key_hash, t->env->now_us);
    return sherd_op_join_queue(t, sherd_op_first_phase(op));
}

static void on_start(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;
    uint64_t left = op->deadline_us > t->env->now_us ? op->deadline_us - t->env->now_us : 0;

    op->abort_at_us = t->env->now_us + left / 4 * 3;
    /* It has waited for its turn on the key until now: the nodes are not to blame. */
    if (op->abort_at_us == t->env->now_us &&
        (op->goal == SHERD_GOAL_SET || op->goal == SHERD_GOAL_UPDATE))
        sherd_op_finish(t, SHERD_TIMEOUT);
    else if (starts_in_queue(t))
        return;
    else if (op->goal == SHERD_GOAL_SET)
        sherd_op_write(t);
    else if (op->goal == SHERD_GOAL_UPDATE)
        sherd_op_update(t);
    else if (op->goal == SHERD_GOAL_APPLY)
        sherd_op_apply(t);
    else
        sherd_op_read(t);
}

/* All but the reader's list of what was seen: nothing beyond its count is ever read. */
void sherd_operation_clear(struct sherd_operation *op)
{
    size_t list = offsetof(struct sherd_operation, reader.seen);
    size_t rest = list + sizeof(op->reader.seen);

    memset(op, 0, list);
    memset((char *)op + rest, 0, sizeof(*op) - rest);
}

void sherd_operation_step(struct sherd_operation *op, const struct sherd_env *env,
                          const struct sherd_event *event, struct sherd_effects *out)
{
    struct sherd_turn t = {op, env, out};

    out->count = 0;
    if (op->phase == SHERD_PHASE_DONE) return;
    switch (event->kind) {
    case SHERD_EVENT_START: on_start(&t); break;
    case SHERD_EVENT_ANSWER: on_answer(&t, event->slot, event->answer); break;
    case SHERD_EVENT_UNSENT: on_gone(&t, event->slots, true); break;
    case SHERD_EVENT_GONE: on_gone(&t, event->slots, false); break;
    case SHERD_EVENT_TIMER: on_timer(&t); break;
    case SHERD_EVENT_ENCODED: on_encoded(&t); break;
    case SHERD_EVENT_DECODED:
        if (op->phase == SHERD_PHASE_DECODING) sherd_op_finish(&t, SHERD_OK);
        break;
    case SHERD_EVENT_CORRUPT: on_corrupt(&t); break;
    case SHERD_EVENT_COMPUTED:
        if (op->phase == SHERD_PHASE_COMPUTING) sherd_op_write(&t);
        break;
    case SHERD_EVENT_REFUSED: sherd_op_finish(&t, event->outcome); break;
    case SHERD_EVENT_RESOLVED: sherd_op_on_resolved(&t, event->outcome); break;
    case SHERD_EVENT_MAP:
        if (op->phase == SHERD_PHASE_WAITING && env->map->version > op->map->version)
            restart(&t, op->resume);
        break;
    }
    op->due_us = op->phase_due_us < op->deadline_us ? op->phase_due_us : op->deadline_us;
}
