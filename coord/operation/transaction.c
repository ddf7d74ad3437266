#include "coord/operation/transaction.h"

#include "coord/operation/absence.h"

enum { VALIDATIONS_MAX = 4 };

static void enter(struct sherd_transaction *t, enum sherd_transaction_phase phase)
{
    struct sherd_transaction_task task;

    t->phase = (uint8_t)phase;
    t->waiting = 0;
    t->validates_again = false;
    if (phase == SHERD_TRANSACTION_VALIDATING) t->validations++;
    for (uint16_t i = 0; i <= t->count; i++)
        t->waiting = (uint16_t)(t->waiting + sherd_transaction_get_task(t, i, &task));
}

/* An accepted loss leaves one open epoch, numbered as the map that accepted it. The present epoch
 * would be as safe, but would shut out nodes that are a moment behind. */
static uint32_t least_version(const struct sherd_map *map, const struct sherd_partition *p)
{
    return p->lost ? (uint32_t)map->version : p->open[0].epoch;
}

void sherd_transaction_begin(struct sherd_transaction *t, struct sherd_ballot id,
                             const struct sherd_map *map, uint16_t home_index, bool is_hurried)
{
    const struct sherd_partition *p = &map->partitions[home_index];

    t->id = id;
    t->id.epoch = p->epoch;
    t->home = (struct sherd_home){.map_version = least_version(map, p), .partition = home_index};
    t->had_older_epochs = p->open_count > 1;
    t->is_hurried = is_hurried;
    t->earlier_outcome = t->outcome;
    t->earlier_failed_index = t->failed_index;
    t->outcome = SHERD_OK;
    t->failed_index = t->count;
    t->again = t->failed = t->committed = t->unresolved = t->untold = false;
    t->conflicts = 0;
    t->validations = 0;
    if (t->tries < UINT8_MAX) t->tries++;
    for (uint16_t i = 0; i < t->count; i++) {
        t->keys[i].ballot = SHERD_BALLOT_ZERO;
        t->keys[i].held = 0;
    }
    enter(t, SHERD_TRANSACTION_PREPARING);
    if (t->waiting == 0) sherd_transaction_next(t);
}

/* After a first try that failed, what was read is looked at again: only that tells whether there is
 * any use in another one. */
static void fill_prepare(const struct sherd_transaction *t, struct sherd_transaction_task *out)
{
    const struct sherd_transaction_key *key = out->key;

    out->goal = key->reads ? SHERD_GOAL_UPDATE : SHERD_GOAL_SET;
    out->is_provisional = true;
    out->home = t->home;
    out->own_clock = out->asker_clock = t->id.clock;
    if (key->reads && key->existed && t->tries == 1) out->expected = key->read;
}

static bool only_deletes(const struct sherd_transaction *t)
{
    for (uint16_t i = 0; i < t->count; i++)
        if (t->keys[i].writes && !t->keys[i].deletes) return false;
    return true;
}

/* PROTOCOL 6.3. Whoever ends the transaction in this epoch, or a later one, has the higher ballot.
 * In an older one that can be done only if this was not live yet at the beginning; then the older
 * one was still open, and a PROMISE finds out. */
static void fill_decision(const struct sherd_transaction *t, struct sherd_transaction_task *out)
{
    out->goal = SHERD_GOAL_SET;
    out->own_clock = t->id.clock;
    out->own_epoch = t->id.epoch;
    out->promises_first = t->had_older_epochs;
    out->frees_room = only_deletes(t);
}

static void fill_apply(const struct sherd_transaction *t, struct sherd_transaction_task *out)
{
    out->goal = SHERD_GOAL_APPLY;
    out->committed = t->committed;
    out->expected = out->key->ballot;
    out->held = out->key->held;
}

static bool get_key_task(const struct sherd_transaction *t, struct sherd_transaction_task *out)
{
    switch ((enum sherd_transaction_phase)t->phase) {
    case SHERD_TRANSACTION_PREPARING: fill_prepare(t, out); return out->key->writes;
    case SHERD_TRANSACTION_VALIDATING:
        out->goal = SHERD_GOAL_LOOK;
        out->asker_clock = t->id.clock;
        return out->key->reads && !out->key->writes;
    case SHERD_TRANSACTION_APPLYING:
        fill_apply(t, out);
        return !sherd_ballot_is_zero(out->key->ballot);
    default: return false;
    }
}

bool sherd_transaction_get_task(const struct sherd_transaction *t, uint16_t index,
                                struct sherd_transaction_task *out)
{
    *out = (struct sherd_transaction_task){.key = index < t->count ? &t->keys[index] : NULL};
    if (out->key) return get_key_task(t, out);
    if (t->phase == SHERD_TRANSACTION_DECIDING) fill_decision(t, out);
    if (t->phase == SHERD_TRANSACTION_CLEARING) out->goal = SHERD_GOAL_SET; /* a tombstone */
    return t->phase == SHERD_TRANSACTION_DECIDING || t->phase == SHERD_TRANSACTION_RESOLVING ||
           t->phase == SHERD_TRANSACTION_CLEARING;
}

void sherd_transaction_fill_operation(const struct sherd_transaction_task *task,
                                      struct sherd_operation *op)
{
    op->goal = task->goal;
    op->is_provisional = task->is_provisional;
    op->frees_room = task->frees_room;
    op->committed = task->committed;
    op->own_clock = task->own_clock;
    op->asker_clock = task->asker_clock;
    op->own_epoch = task->own_epoch;
    op->home = task->home;
    op->promises_first = task->promises_first;
    op->expected = task->expected;
    op->held = task->held;
}

/* What is for good says more than what may go better next time. A hurried try that runs out of time
 * says nothing about the nodes, so the outcome of the one before stands: neither changed anything.
 */
static void fail(struct sherd_transaction *t, uint16_t index, enum sherd_outcome outcome,
                 bool again)
{
    bool is_cut_short = t->is_hurried && t->tries > 1 && sherd_transaction_may_lack_time(outcome);

    if (t->failed && (!t->again || again)) return;
    t->failed = true;
    t->again = again;
    t->outcome = is_cut_short ? t->earlier_outcome : outcome;
    t->failed_index = is_cut_short ? t->earlier_failed_index : index;
}

/* A write has one attempt, and the nodes that missed it may take the next. One that made none has
 * waited for them as long as it could. */
static bool may_go_better(enum sherd_outcome outcome, struct sherd_ballot attempt)
{
    return outcome == SHERD_CONFLICT || outcome == SHERD_DAMAGED ||
           (outcome == SHERD_NO_QUORUM && !sherd_ballot_is_zero(attempt));
}

static void on_prepared(struct sherd_transaction *t, uint16_t index, enum sherd_outcome outcome)
{
    const struct sherd_transaction_key *key = &t->keys[index];

    if (outcome == SHERD_CONFLICT) t->conflicts++;
    if (outcome == SHERD_NOT_FOUND) /* what was read */
        fail(t, index, SHERD_CONFLICT, false);
    else if (outcome == SHERD_FULL)
        fail(t, index, outcome, key->is_cached);
    else if (outcome == SHERD_LOST && !sherd_ballot_is_zero(key->ballot))
        fail(t, t->count, outcome, false); /* its home: a lost key is seldom sent anything */
    else if (outcome != SHERD_OK)
        fail(t, index, outcome, may_go_better(outcome, key->ballot));
}

static bool validates_others(const struct sherd_transaction *t, uint16_t index)
{
    for (uint16_t i = 0; i < t->count; i++)
        if (i != index && t->keys[i].reads && !t->keys[i].writes) return true;
    return false;
}

/* All keys must have been as they were read at one moment, such as the start of this validation. A
 * key without an entry may have had a value then, unless the validation before rules that out. */
static void on_absent(struct sherd_transaction *t, uint16_t index, struct sherd_ballot report)
{
    struct sherd_transaction_key *key = &t->keys[index];
    bool has_lasted = sherd_absence_has_lasted(key->absence, report);

    key->absence = report;
    if (has_lasted || !validates_others(t, index)) return;
    if (t->validations < VALIDATIONS_MAX)
        t->validates_again = true;
    else
        fail(t, index, SHERD_CONFLICT, true);
}

static void on_validated(struct sherd_transaction *t, uint16_t index, enum sherd_outcome outcome,
                         struct sherd_ballot version)
{
    const struct sherd_transaction_key *key = &t->keys[index];
    bool exists = outcome == SHERD_OK;

    if (!exists && outcome != SHERD_NOT_FOUND)
        fail(t, index, outcome, outcome == SHERD_CONFLICT);
    else if (!exists && !key->existed && sherd_absence_is_report(version))
        on_absent(t, index, version);
    else if (!sherd_ballot_equal(version, key->read) || exists != key->existed)
        fail(t, index, SHERD_CONFLICT, false);
}

/* UNCERTAIN: not yet known. Whatever else it is, the decision was not written, and never will be.
 */
static void on_decided(struct sherd_transaction *t, enum sherd_outcome outcome,
                       struct sherd_ballot attempt)
{
    t->committed = outcome == SHERD_OK;
    t->outcome = outcome;
    if (outcome != SHERD_OK && outcome != SHERD_UNCERTAIN)
        fail(t, t->count, outcome, may_go_better(outcome, attempt));
}

/* A decision record that is gone may have been there: others may have applied it everywhere, and
 * taken it away. So the caller learns nothing, but nothing needs it any more. */
static void on_resolved(struct sherd_transaction *t, enum sherd_outcome outcome)
{
    if (outcome == SHERD_OK) on_decided(t, SHERD_OK, SHERD_BALLOT_ZERO);
    t->unresolved = outcome != SHERD_OK && outcome != SHERD_NOT_FOUND;
}

void sherd_transaction_told(struct sherd_transaction *t, uint16_t index, enum sherd_outcome outcome,
                            struct sherd_ballot ballot, uint32_t held)
{
    t->waiting--;
    switch ((enum sherd_transaction_phase)t->phase) {
    case SHERD_TRANSACTION_PREPARING:
        t->keys[index].ballot = ballot;
        t->keys[index].held = held;
        on_prepared(t, index, outcome);
        break;
    case SHERD_TRANSACTION_VALIDATING: on_validated(t, index, outcome, ballot); break;
    case SHERD_TRANSACTION_DECIDING: on_decided(t, outcome, ballot); break;
    case SHERD_TRANSACTION_RESOLVING: on_resolved(t, outcome); break;
    case SHERD_TRANSACTION_APPLYING: t->untold = t->untold || outcome != SHERD_OK; break;
    default: break;
    }
}

static bool has_writes(const struct sherd_transaction *t)
{
    for (uint16_t i = 0; i < t->count; i++)
        if (t->keys[i].writes) return true;
    return false;
}

static enum sherd_transaction_phase after(const struct sherd_transaction *t)
{
    switch ((enum sherd_transaction_phase)t->phase) {
    case SHERD_TRANSACTION_PREPARING:
        return t->failed ? SHERD_TRANSACTION_APPLYING : SHERD_TRANSACTION_VALIDATING;
    case SHERD_TRANSACTION_VALIDATING:
        if (!t->failed && t->validates_again) return SHERD_TRANSACTION_VALIDATING;
        if (!t->failed && has_writes(t)) return SHERD_TRANSACTION_DECIDING;
        return SHERD_TRANSACTION_APPLYING;
    case SHERD_TRANSACTION_DECIDING:
        return t->outcome == SHERD_UNCERTAIN ? SHERD_TRANSACTION_RESOLVING
                                             : SHERD_TRANSACTION_APPLYING;
    case SHERD_TRANSACTION_RESOLVING: /* if it still is not known, whoever meets it will find out */
        return t->unresolved ? SHERD_TRANSACTION_DONE : SHERD_TRANSACTION_APPLYING;
    case SHERD_TRANSACTION_APPLYING:
        return t->committed && !t->untold ? SHERD_TRANSACTION_CLEARING : SHERD_TRANSACTION_DONE;
    default: return SHERD_TRANSACTION_DONE;
    }
}

void sherd_transaction_next(struct sherd_transaction *t)
{
    do
        enter(t, after(t));
    while (t->waiting == 0 && t->phase != SHERD_TRANSACTION_DONE);
}

void sherd_transaction_leave_home(struct sherd_transaction *t)
{
    fail(t, t->count, SHERD_NO_QUORUM, true);
    sherd_transaction_next(t);
}

uint32_t sherd_transaction_backoff_max_us(unsigned tries, uint16_t conflicts, uint32_t left_ms)
{
    enum { FIRST_US = 2000, SHIFT_MAX = 6, FEW_CONFLICTS = 2, LEFT_PART = 4 };
    uint32_t least_us = (uint32_t)FIRST_US << (tries < SHIFT_MAX ? tries : SHIFT_MAX);
    uint64_t spare_us = left_ms * UINT64_C(1000) / LEFT_PART;
    uint64_t us = (uint64_t)least_us * conflicts / FEW_CONFLICTS;

    if (us > spare_us) us = spare_us;
    return us > least_us ? (uint32_t)us : least_us;
}
