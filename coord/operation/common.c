/* common.c - what the phases of an operation share: waiting, ballots, the end. */
#include "coord/map/decision.h"
#include "coord/operation/phases.h"
#include "coord/wire/origin.h"

void sherd_op_bind(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;

    if (op->map != t->env->map) op->pause_ms = 0; /* it may end the outage, once it is live */
    op->map = t->env->map;
    op->partition = sherd_map_find(op->map, op->key, op->key_hash);
    if (op->k == 0) {
        op->k = op->partition->k;
        op->m = op->partition->m;
    }
    /* No keeper changes a code. Shards that were made of the value would be taken for others. */
    if (op->k != op->partition->k || op->m != op->partition->m)
        op->partition = &sherd_partition_none;
    if (op->writer.voters != 0 && op->writer.ballot.epoch != op->partition->epoch)
        sherd_writer_forget_refusals(&op->writer, UINT32_MAX);
}

bool sherd_op_is_frozen(const struct sherd_turn *t)
{
    const struct sherd_operation *op = t->op;

    return op->partition && sherd_ballot_freezes(op->above, op->partition->epoch, t->env->wall_ms);
}

void sherd_op_answer(struct sherd_turn *t, enum sherd_outcome outcome)
{
    if (t->op->answered) return;
    sherd_op_leave_queue(t);
    if ((outcome == SHERD_NO_QUORUM || outcome == SHERD_TIMEOUT) && sherd_op_is_frozen(t))
        outcome = SHERD_CLOCK;
    t->op->answered = true;
    t->op->outcome = outcome;
    sherd_effects_add(t->out, (struct sherd_effect){.kind = SHERD_EFFECT_ANSWER});
}

void sherd_op_finish(struct sherd_turn *t, enum sherd_outcome outcome)
{
    sherd_op_answer(t, outcome);
    t->op->phase = SHERD_PHASE_DONE;
    t->op->phase_due_us = UINT64_MAX;
    sherd_effects_add(t->out, (struct sherd_effect){.kind = SHERD_EFFECT_DONE});
}

void sherd_op_wait(struct sherd_turn *t, enum sherd_phase resume, uint64_t wait_us)
{
    if (wait_us > 1) sherd_op_leave_queue(t); /* others can use the time */
    t->op->phase = SHERD_PHASE_WAITING;
    t->op->resume = (uint8_t)resume;
    t->op->phase_due_us = t->env->now_us + wait_us;
}

bool sherd_op_is_cached(const struct sherd_operation *op)
{
    const struct sherd_namespace *ns = sherd_namespaces_of_key(&op->map->namespaces, op->key);

    return ns && ns->kind == SHERD_CACHE && !sherd_origin_is_journal_entry(op->key);
}

uint8_t sherd_op_min_shards(const struct sherd_operation *op)
{
    const struct sherd_namespace *ns = sherd_namespaces_of_key(&op->map->namespaces, op->key);
    struct sherd_ballot transaction;

    if (!ns || op->is_unnoticed || sherd_decision_parse(op->key, &transaction)) return 0;
    /* Of a cache with a journal, only that needs the redundancy of a store. */
    return ns->min_shards == 0 && sherd_op_is_cached(op) ? ns->k : sherd_namespace_min_shards(ns);
}

uint64_t sherd_op_backoff_max_us(const struct sherd_operation *op)
{
    return (uint64_t)MS << (op->attempts < BACKOFF_SHIFT_MAX ? op->attempts : BACKOFF_SHIFT_MAX);
}

/* 0 to 2^i ms, random (PROTOCOL 3.5). */
uint64_t sherd_op_backoff_us(struct sherd_turn *t)
{
    uint64_t max_us = sherd_op_backoff_max_us(t->op);

    if (t->op->attempts < UINT8_MAX) t->op->attempts++;
    return t->env->random % max_us + 1;
}

/* Mostly an epoch is being sealed, which takes some ms. What takes longer is an outage, in which
 * operations pile up: they must not swamp the nodes that are left, nor be very late at its end. */
static uint16_t longer_pause_ms(uint16_t ms)
{
    if (ms == 0) return 1;
    if (ms >= PAUSE_MS_MAX) return ms;
    return (uint16_t)(ms + (ms < PAUSE_BEAT_MS ? ms : ms / 8));
}

/* PROTOCOL 7.3. It ends on the nearest beat of its client, not at random: what is tried again
 * together shares its messages. */
void sherd_op_pause(struct sherd_turn *t, enum sherd_phase resume)
{
    uint16_t pause_ms = longer_pause_ms(t->op->pause_ms);
    uint64_t pause_us = (uint64_t)MS * pause_ms;
    uint64_t beat_us = pause_ms < PAUSE_BEAT_MS ? pause_us : PAUSE_BEAT_MS * MS;
    uint64_t own_us = t->env->now_us + t->env->client % beat_us; /* others have other beats */
    uint64_t end_us = (own_us + pause_us + beat_us / 2) / beat_us * beat_us;

    t->op->pause_ms = pause_ms;
    sherd_op_wait(t, resume, end_us - own_us);
}

/* A newer map ends the wait. */
void sherd_op_refresh(struct sherd_turn *t, enum sherd_phase resume, uint32_t who_knows)
{
    sherd_op_pause(t, resume);
    sherd_effects_add(t->out,
                      (struct sherd_effect){.kind = SHERD_EFFECT_REFRESH, .slots = who_knows});
}

/* Whether the map says that the partition is lost. A newer one is asked for before that is
 * believed: with nothing to send, nobody else would tell that the loss was accepted long ago. */
bool sherd_op_meets_loss(struct sherd_turn *t, enum sherd_phase resume)
{
    struct sherd_operation *op = t->op;

    if (!op->partition->lost) return false;

    const struct sherd_namespace *ns = sherd_namespaces_of_key(&op->map->namespaces, op->key);

    if (op->asked_map && !(ns && sherd_namespace_is_expendable(ns))) { /* that begins anew */
        sherd_op_finish(t, op->alive ? SHERD_UNCERTAIN : SHERD_LOST);
    } else {
        sherd_op_refresh(t, resume, 0);
        op->phase_due_us = t->env->now_us + MAP_PATIENCE_US;
    }
    op->asked_map = true;
    return true;
}

/* Takes over a clock from a NACK. One that is more than 60 s ahead of ours cannot be passed. */
bool sherd_op_raise_above(struct sherd_turn *t, struct sherd_ballot max)
{
    t->op->above = sherd_ballot_max(t->op->above, max);
    if (max.epoch < sherd_map_find(t->env->map, t->op->key, t->op->key_hash)->epoch)
        return true; /* the epoch alone makes the next ballot higher */
    sherd_hlc_merge(t->env->clock, max.clock, t->env->wall_ms);
    return t->env->clock->last >= max.clock;
}

struct sherd_ballot sherd_op_own_ballot(struct sherd_turn *t)
{
    struct sherd_ballot b = {t->op->own_clock, t->env->client, t->op->partition->epoch};

    return t->op->own_clock != 0 ? b : sherd_op_next_ballot(t);
}

struct sherd_ballot sherd_op_next_ballot(struct sherd_turn *t)
{
    return (struct sherd_ballot){
        .clock = sherd_hlc_next(t->env->clock, t->env->wall_ms),
        .client = t->env->client,
        .epoch = t->op->partition->epoch,
    };
}
