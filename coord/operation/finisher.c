#include "coord/operation/finisher.h"

#include "coord/wire/wire.h"

void sherd_finisher_start(struct sherd_finisher *f, const struct sherd_env *env,
                          struct sherd_effects *out)
{
    uint32_t holders = sherd_partition_holders(f->partition);

    f->verdict = SHERD_FINISHER_RUNNING;
    f->answered = f->failed = f->full = f->denied = 0;
    f->met_damage = false;
    f->max = f->forgotten = SHERD_BALLOT_ZERO;
    f->map_version = 0;
    f->begun_us = env->now_us;
    f->due_us = env->now_us + SHERD_FINISH_PATIENCE_US;
    f->answers = sherd_answers_in(f->answers.seen, f->answers.capacity);
    sherd_effects_send(out, SHERD_PROMISE, holders, holders);
}

static void end(struct sherd_finisher *f, enum sherd_finisher_verdict verdict)
{
    f->verdict = verdict;
    f->due_us = UINT64_MAX;
}

static uint32_t silent(const struct sherd_finisher *f)
{
    return sherd_partition_holders(f->partition) & ~f->answered & ~f->failed;
}

static uint8_t count_promised(const struct sherd_finisher *f)
{
    return sherd_slots_count(f->answers.heard & f->partition->voters);
}

static bool is_outbid(const struct sherd_finisher *f)
{
    return sherd_ballot_compare(f->max, f->ballot) >= 0;
}

/* The voters cannot rebuild it: a learner may have the shards that they lack, and a shard that came
 * damaged may come whole the next time. */
static void on_lost(struct sherd_finisher *f)
{
    if (f->answered == sherd_partition_holders(f->partition) && !f->met_damage)
        end(f, SHERD_FINISHER_LOST);
    else if (silent(f) == 0)
        end(f, SHERD_FINISHER_AGAIN);
}

static void look(struct sherd_finisher *f, const struct sherd_env *env)
{
    struct sherd_quorum quorum = sherd_partition_quorum(f->partition);
    uint32_t voters = f->partition->voters;
    uint8_t promised = count_promised(f);
    uint8_t failed = sherd_slots_count(f->failed & voters);
    /* A higher ballot can win over who has refused, so who is late is not needed (PROTOCOL 5.1). */
    uint32_t late = is_outbid(f) ? env->late & silent(f) : 0;

    if (failed + sherd_slots_count(late & voters) > quorum.n - quorum.q) {
        end(f, SHERD_FINISHER_AGAIN);
        return;
    }
    if (promised < quorum.q) return;
    if (f->ask_all && env->now_us < f->due_us && (silent(f) & env->reachable) != 0) return;
    f->took_us = env->now_us - f->begun_us;
    sherd_choose(f->partition, &f->answers, env->wall_ms, &f->choice);
    switch (f->choice.verdict) {
    case SHERD_CHOICE_COMPLETE:
        end(f, f->choice.passed_over ? SHERD_FINISHER_PROPOSE : SHERD_FINISHER_CLEAN);
        break;
    case SHERD_CHOICE_POSSIBLE: end(f, SHERD_FINISHER_PROPOSE); break;
    case SHERD_CHOICE_LOST: on_lost(f); break;
    case SHERD_CHOICE_WAIT:
        if (promised + failed == quorum.n) end(f, SHERD_FINISHER_AGAIN);
        break;
    }
}

void sherd_finisher_answer(struct sherd_finisher *f, uint8_t slot, const struct sherd_answer *a,
                           const struct sherd_env *env)
{
    uint32_t bit = sherd_slot(slot) & sherd_partition_holders(f->partition);

    if (f->verdict != SHERD_FINISHER_RUNNING || bit == 0 || ((f->answered | f->failed) & bit))
        return;
    if (a->kind == SHERD_PROMISED) {
        f->answered |= bit;
        if (a->flags & SHERD_ANSWER_DAMAGED) f->met_damage = true;
        if (a->max.epoch > f->forgotten.epoch) f->forgotten.epoch = a->max.epoch;
        if (a->max.clock > f->forgotten.clock) f->forgotten.clock = a->max.clock;
        if (a->map_version > f->map_version) f->map_version = a->map_version;
        sherd_answers_add(&f->answers, slot, a->entries, a->entry_count);
        sherd_answers_add_fence(&f->answers, a->fence, a->entry_count != 0);
    } else {
        f->failed |= bit;
        if (a->kind == SHERD_NACK) f->max = sherd_ballot_max(f->max, a->max);
        if (a->kind == SHERD_NACK && a->reason == SHERD_REASON_STORE_FULL) f->full |= bit;
        if (sherd_answer_is_denied(a)) f->denied |= bit;
        if (a->kind == SHERD_STALE && a->epoch > f->partition->epoch) {
            end(f, SHERD_FINISHER_STALE);
            return;
        }
    }
    look(f, env);
}

void sherd_finisher_gone(struct sherd_finisher *f, uint32_t slots, const struct sherd_env *env)
{
    uint32_t bits = slots & sherd_partition_holders(f->partition) & ~f->answered;

    if (f->verdict != SHERD_FINISHER_RUNNING || bits == 0) return;
    f->failed |= bits;
    look(f, env);
}

static bool is_worth_waiting(const struct sherd_finisher *f, const struct sherd_env *env)
{
    if (is_outbid(f)) return false; /* also by a node that is too slow to count as within reach */
    return !f->is_only_try && count_promised(f) < sherd_partition_quorum(f->partition).q &&
           sherd_env_is_only_delayed(env, silent(f), f->failed);
}

void sherd_finisher_timer(struct sherd_finisher *f, const struct sherd_env *env)
{
    if (f->verdict != SHERD_FINISHER_RUNNING || env->now_us < f->due_us) return;
    if (f->ask_all) look(f, env);
    if (f->verdict != SHERD_FINISHER_RUNNING) return;
    if (is_worth_waiting(f, env))
        f->due_us = env->now_us + SHERD_FINISH_PATIENCE_US;
    else
        end(f, SHERD_FINISHER_AGAIN);
}

struct sherd_ballot sherd_finisher_kept(const struct sherd_finisher *f)
{
    if (f->choice.passed_over == f->answers.count) return SHERD_BALLOT_ZERO;
    return f->answers.seen[f->choice.passed_over].ballot;
}
