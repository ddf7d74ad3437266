#include "client/engine/operations/results.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/engine/operations/waiting.h"
#include "client/value/value.h"
#include "coord/operation/absence.h"
#include "coord/operation/transaction.h"

void sherd_op_clear_results(struct sherd_op *op)
{
    op->result = (struct sherd_value){0};
    op->size = op->large = op->uploader = 0;
    op->number = 0;
    op->source = SHERD_READ_REMOTE_HIT;
    op->absence = (struct sherd_absence){0};
    op->shards_held = op->shards_total = op->k = op->value_k = op->slot_count = 0;
    op->partition = 0;
    op->degraded = op->fetched = op->compressed = false;
}

/* `done` may submit the operation again, or free it: nothing touches it after this. */
static void call_back(struct sherd_results *results, struct sherd_op *op, uint64_t counted_from_us)
{
    if (counted_from_us != 0) {
        /* A get that finds a value in chunks is a hit and no failure: a download follows it. */
        enum sherd_outcome counted = op->large != 0 ? SHERD_OK : op->outcome;

        if (op->fetched && counted == SHERD_OK) counted = SHERD_NOT_FOUND; /* it was a miss */
        sherd_reporter_count(results->reporter, op->ns, (enum sherd_usage_kind)op->kind, counted,
                             counted_from_us);
        if (op->kind == SHERD_OP_GET)
            sherd_reporter_count_read(results->reporter, op->ns, op->source);
        sherd_reporter_note_key(results->reporter, op->ns, op->key);
    }
    op->internal = NULL;
    results->finished++;
    if (op->done) op->done(op);
}

static void tell(struct sherd_results *results, struct sherd_op *op, enum sherd_outcome outcome,
                 uint64_t counted_from_us)
{
    op->outcome = outcome;
    if (op->kind == SHERD_OP_GET)
        op->source = (uint8_t)(op->fetched ? SHERD_READ_MISS : sherd_read_source_of(outcome));
    if (results->observe) results->observe(results->observer, op, counted_from_us);
    call_back(results, op, counted_from_us);
}

void sherd_results_end_local_hit(struct sherd_results *results, struct sherd_op *op)
{
    op->outcome = SHERD_OK;
    op->source = SHERD_READ_LOCAL_HIT;
    call_back(results, op, UINT64_MAX); /* it counts as having taken no time */
}

void sherd_results_end(struct sherd_results *results, struct sherd_op *op,
                       enum sherd_outcome outcome)
{
    uint64_t counted_from_us = sherd_waiting_counted_from_us(op);

    sherd_op_clear_results(op);
    tell(results, op, outcome, counted_from_us);
}

/* The last caller of a run gets its bytes, and those before get copies. Returns false if there is
 * no memory for one. */
static bool hand_over_found(struct sherd_run *run, struct sherd_op *op)
{
    const struct sherd_value *found = &run->found;

    op->result = *found;
    op->size = found->size;
    if (!sherd_sharing_first_rider(run)) {
        run->found = (struct sherd_value){0};
        return true;
    }
    if (sherd_value_copy_bytes(&op->result, (struct sherd_bytes){found->data, found->size},
                               found->attributes) == 0)
        return true;
    op->size = 0;
    return false;
}

static enum sherd_outcome fill_found(struct sherd_run *run, struct sherd_op *op)
{
    const struct sherd_partition *p = run->op.partition;

    if (!hand_over_found(run, op)) return SHERD_NO_MEMORY;
    op->degraded = (sherd_partition_code_slots(p) & ~(p->voters & run->reachable)) != 0;
    op->result.version = sherd_version_of(run->op.version);
    op->result.expires_ms = run->op.found.expires_ms;
    op->size = sherd_meta_value_size(&run->op.found);
    if ((run->op.found.flags & SHERD_META_LARGE) == 0) return SHERD_OK;
    op->large = run->op.found.checksum;
    op->uploader = sherd_meta_uploader(&run->op.found, run->op.version);
    return SHERD_OK;
}

static void fill_deletion(const struct sherd_operation *read, struct sherd_op *op)
{
    op->result.version = sherd_version_of(read->version);
    /* Only then did the operation end with these answers, and not with those of a Finish. */
    if (read->outcome != SHERD_NOT_FOUND || read->reader.verdict != SHERD_READER_COMPLETE ||
        read->reader.choice.seen)
        return;

    struct sherd_ballot report = sherd_absence_of(read->partition->epoch, &read->reader.answers);

    op->absence = (struct sherd_absence){.fence = report.clock, .epoch = report.epoch};
}

void sherd_op_fill_number(struct sherd_op *op, int64_t number)
{
    enum { TEXT_SIZE = sizeof("-9223372036854775808") };

    op->number = number;
    op->result.data = malloc(TEXT_SIZE);
    if (op->result.data)
        op->result.size = (size_t)snprintf(op->result.data, TEXT_SIZE, "%" PRId64, number);
}

void sherd_results_succeed(struct sherd_results *results, struct sherd_op *op,
                           const struct sherd_op_yield *yield)
{
    uint64_t counted_from_us = sherd_waiting_counted_from_us(op);

    sherd_op_clear_results(op);
    op->result = yield->value;
    op->size = yield->size;
    if (op->kind == SHERD_OP_INCREMENT) sherd_op_fill_number(op, yield->number);
    tell(results, op, SHERD_OK, counted_from_us);
}

void sherd_results_adopt(struct sherd_results *results, struct sherd_op *op,
                         const struct sherd_op *from, enum sherd_outcome outcome)
{
    enum { FIRST = offsetof(struct sherd_op, outcome), END = offsetof(struct sherd_op, internal) };
    uint64_t counted_from_us = sherd_waiting_counted_from_us(op);

    memcpy((char *)op + FIRST, (const char *)from + FIRST, END - FIRST);
    tell(results, op, outcome, counted_from_us);
}

/* An interim number was never stored, so no condition may match its version. Epochs begin at 1, and
 * the version is not zero, which would mean "no value". */
static void fill_interim(const struct sherd_interim *interim, struct sherd_op *op)
{
    op->result.version.epoch = 0;
    op->result.version.client += interim->position;
    op->result.expires_ms = interim->expires_ms;
    op->size = interim->size;
    sherd_op_fill_number(op, interim->number);
}

static void fill_written(struct sherd_run *run, const struct sherd_interim *interim,
                         struct sherd_op *op)
{
    op->result.version = sherd_version_of(run->op.version);
    op->result.expires_ms = run->op.meta.expires_ms;
    op->size = sherd_meta_value_size(&run->op.meta);
    op->shards_total = sherd_partition_slots(run->op.partition);
    op->shards_held =
        MIN(sherd_slots_count(run->op.held), op->shards_total); /* a stand-in's is extra */
    if (op->kind == SHERD_OP_TAKE) hand_over_found(run, op);
    if (interim->position != 0)
        fill_interim(interim, op);
    else if (op->kind == SHERD_OP_INCREMENT)
        sherd_op_fill_number(op, run->number);
}

/* What one slot says of the version, from all answers that show it. */
static enum sherd_slot_state state_of(const struct sherd_operation *op, uint8_t slot)
{
    const struct sherd_answers *a = &op->reader.answers;
    bool has_bytes = !sherd_meta_is_bare(&op->found);
    enum sherd_slot_state state = SHERD_SLOT_MISSING;

    if (!sherd_slots_has(sherd_partition_holders(op->partition), slot)) return SHERD_SLOT_VACANT;
    if (!sherd_slots_has(a->heard, slot)) return SHERD_SLOT_SILENT;
    for (uint16_t i = 0; i < a->count; i++) {
        const struct sherd_seen *seen = &a->seen[i];
        if (!sherd_ballot_equal(seen->version, op->version) || seen->meta.k != op->found.k ||
            !sherd_slots_has(seen->holds, slot))
            continue;
        if (has_bytes && !sherd_slots_has(seen->shards, slot)) {
            if (state == SHERD_SLOT_MISSING)
                state = sherd_slots_has(seen->shed, slot) ? SHERD_SLOT_SHED : SHERD_SLOT_BROKEN;
        } else if (sherd_slots_has(seen->committed, slot)) {
            state = SHERD_SLOT_HELD;
        } else if (state != SHERD_SLOT_HELD) {
            state = SHERD_SLOT_PREPARED;
        }
    }
    return state;
}

static enum sherd_level level_of(const struct sherd_operation *op, uint8_t slot)
{
    const struct sherd_namespace *ns = sherd_namespaces_of_key(&op->map->namespaces, op->key);

    if (!ns || !sherd_slots_has(op->reader.answers.heard, slot)) return SHERD_LEVEL_NONE;
    if (ns->tier == SHERD_TIER_MEMORY || !op->map->nodes[op->partition->node[slot]].has_disk)
        return SHERD_LEVEL_MEMORY;
    return sherd_slots_has(op->reader.hot, slot) ? SHERD_LEVEL_BOTH : SHERD_LEVEL_DISK;
}

/* A stand-in that votes is shown in the place of the first holder that does not. */
static uint8_t stood_in_by(const struct sherd_partition *p, uint8_t slot)
{
    bool stands_in = (p->voters & sherd_partition_extra_slot(p)) != 0;

    return stands_in && slot == sherd_slots_first(~p->voters) ? sherd_partition_slots(p) : slot;
}

static void fill_slots(const struct sherd_run *run, struct sherd_op *op)
{
    const struct sherd_partition *p = run->op.partition;

    op->compressed = (run->op.found.flags & SHERD_META_PACKED) != 0;
    op->k = p->k;
    op->value_k = sherd_meta_k(&run->op.found, p->k);
    op->slot_count = sherd_partition_slots(run->op.partition);
    op->partition = sherd_map_partition_of(run->op.map, run->op.key, run->op.key_hash);
    op->shards_total = op->slot_count;
    for (uint8_t i = 0; i < op->slot_count; i++) {
        uint8_t slot = stood_in_by(p, i);
        enum sherd_slot_state state = state_of(&run->op, slot);
        op->slots[i] = (struct sherd_slot_info){
            .node = p->node[slot],
            .slot = i,
            .state = (uint8_t)state,
            .learner = sherd_slots_has(p->learners, slot),
            .level =
                state == SHERD_SLOT_VACANT ? SHERD_LEVEL_NONE : (uint8_t)level_of(&run->op, slot),
        };
        if (state == SHERD_SLOT_HELD || state == SHERD_SLOT_PREPARED) op->shards_held++;
    }
}

/* A transaction must know of attempts that failed, too. */
static void fill_task(const struct sherd_operation *op, struct sherd_transaction_task *task)
{
    task->ballot = op->goal == SHERD_GOAL_LOOK ? op->version : op->attempt;
    task->held = op->held;
}

/* All were under way when the leader's write took effect, if it did: theirs came just before. */
static void answer_overtaken(struct sherd_results *results, struct sherd_run *leader,
                             enum sherd_outcome outcome)
{
    while (leader->first_follower && leader->first_follower->is_overtaken)
        sherd_results_end(results, sherd_pool_drop_follower(results->pool, leader->first_follower),
                          outcome);
}

static bool may_be_at_origin(const struct sherd_run *run, const struct sherd_op *op)
{
    return (run->op.outcome == SHERD_NOT_FOUND || run->op.outcome == SHERD_LOST) &&
           run->rules.origin[0] != '\0' && !op->skip_origin &&
           (op->kind == SHERD_OP_GET || op->kind == SHERD_OP_LOOK);
}

/* Answers the caller of the run, or of one of its riders. */
static void answer(struct sherd_results *results, struct sherd_run *run,
                   const struct sherd_interim *interim, struct sherd_op *op)
{
    uint64_t counted_from_us = sherd_waiting_counted_from_us(op);
    enum sherd_outcome outcome = run->op.outcome;
    bool ok = outcome == SHERD_OK;

    if (may_be_at_origin(run, op) && results->take_miss(results->miss_context, op, &run->rules))
        return;
    sherd_op_clear_results(op);
    switch (run->op.goal) {
    case SHERD_GOAL_GET:
    case SHERD_GOAL_LOOK:
        if (ok) outcome = fill_found(run, op);
        if (op->kind == SHERD_OP_GET && (ok || outcome == SHERD_NOT_FOUND))
            sherd_flow_note_read(results->flow, op->result.size);
        if ((outcome == SHERD_NOT_FOUND || outcome == SHERD_LOST) && op->tell_deletion)
            fill_deletion(&run->op, op);
        break;
    case SHERD_GOAL_SET:
    case SHERD_GOAL_UPDATE:
        if (ok) fill_written(run, interim, op);
        break;
    case SHERD_GOAL_REPAIR:
        op->shards_held = sherd_slots_count(run->op.held);
        if (run->op.map) op->shards_total = sherd_partition_slots(run->op.partition);
        break;
    default: break;
    }
    if (sherd_plan_of(op->kind).is_task) fill_task(&run->op, op->context);
    if (op->kind == SHERD_OP_EXPLAIN && run->op.map) fill_slots(run, op);
    if (op->kind == SHERD_OP_GET && op->large != 0) outcome = SHERD_TOO_BIG;
    if (outcome == SHERD_LOST && run->op.partition->k == 0) outcome = SHERD_NO_NAMESPACE;
    /* Its time was over when its turn on the key came: no node was asked. */
    if (outcome == SHERD_NO_QUORUM && !run->op.map) outcome = SHERD_TIMEOUT;
    /* It was tried again as if the nodes were away, but it is not they that need looking after. */
    if (run->lacked_memory && (outcome == SHERD_NO_QUORUM || outcome == SHERD_TIMEOUT))
        outcome = SHERD_NO_MEMORY;
    answer_overtaken(results, run, outcome);
    tell(results, op, outcome, counted_from_us);
}

void sherd_results_answer(struct sherd_results *results, struct sherd_run *run)
{
    struct sherd_op *op = run->user;
    struct sherd_run *rider;

    /* Nothing was written. The cause may be the carrier's own, so its riders try again. */
    if (run->is_write && run->op.outcome != SHERD_OK && run->op.outcome != SHERD_UNCERTAIN)
        sherd_sharing_dismiss(run);
    run->user = NULL;
    if (op) answer(results, run, &run->interim, op);
    while ((rider = sherd_sharing_first_rider(run)) != NULL) {
        struct sherd_interim interim = rider->interim;

        answer(results, run, &interim, sherd_pool_drop_follower(results->pool, rider));
    }
}
