#include "coord/operation/reader.h"

#include "coord/wire/wire.h"

enum {
    GIVE_UP_US = 500000,      /* a request or its answer may be lost: ask all again */
    ALL_PATIENCE_US = 300000, /* ask_all: how long to wait for the last */
    GRACE_US = 10000,         /* POSSIBLE: for slots that were asked and are silent */
    STUCK_ROUNDS_MAX = 2,     /* each of so many doubles the patience of the next */
};

static uint8_t farthest(const struct sherd_partition *p, uint32_t slots, uint16_t first_node)
{
    uint8_t found = sherd_slots_first(slots);

    for (uint32_t rest = slots; rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        if ((uint16_t)(p->node[slot] - first_node) > (uint16_t)(p->node[found] - first_node))
            found = slot;
    }
    return found;
}

uint32_t sherd_reader_favoured(const struct sherd_partition *p, uint32_t good, uint16_t first_node)
{
    uint8_t needed = sherd_partition_quorum(p).r;
    uint32_t slots = p->voters & good;

    for (uint8_t left = sherd_slots_count(slots); left > needed; left--)
        slots &= ~sherd_slot(farthest(p, slots, first_node));
    return slots;
}

/* Slots of the set in the order of preference: favoured, data, parity, slow nodes, who is not
 * reachable. */
static uint32_t pick(const struct sherd_reader *r, uint32_t from, uint8_t count,
                     const struct sherd_env *env)
{
    uint32_t data = sherd_slots_below(r->partition->k);
    uint32_t good = env->reachable & ~env->slow, others = good & ~env->favoured;
    uint32_t classes[] = {from & good & env->favoured, from & others & data, from & others & ~data,
                          from & env->reachable & ~good, from & ~env->reachable};
    uint32_t picked = 0;

    for (unsigned i = 0; i < sizeof(classes) / sizeof(classes[0]); i++)
        for (uint32_t rest = classes[i]; rest != 0 && count > 0; rest &= rest - 1, count--)
            picked |= sherd_slot(sherd_slots_first(rest));
    return picked;
}

static void ask(struct sherd_reader *r, uint32_t slots, uint32_t shards, struct sherd_effects *out)
{
    r->asked |= slots;
    r->wanted |= shards & slots;
    r->answered &= ~slots;
    sherd_effects_send(out, SHERD_READ, slots, shards & slots);
}

static void give_up_later(struct sherd_reader *r, const struct sherd_env *env)
{
    uint64_t patience_us = r->ask_all ? ALL_PATIENCE_US : GIVE_UP_US;

    r->give_up_us = env->now_us + (patience_us << r->stuck_rounds);
}

static void hedge_later(struct sherd_reader *r, const struct sherd_env *env)
{
    r->due_us = env->now_us + env->hedge_us;
    if (r->due_us > r->give_up_us) r->due_us = r->give_up_us;
}

static uint32_t holders(const struct sherd_reader *r)
{
    return sherd_partition_holders(r->partition);
}

void sherd_reader_start(struct sherd_reader *r, const struct sherd_env *env,
                        struct sherd_effects *out)
{
    struct sherd_quorum quorum = sherd_partition_quorum(r->partition);
    bool is_in_vain =
        r->is_retry && sherd_slots_count(r->partition->voters & env->reachable) < quorum.r;
    uint32_t shards =
        r->want_value && !is_in_vain ? pick(r, r->partition->voters, r->partition->k, env) : 0;
    uint8_t more = (uint8_t)(quorum.r - sherd_slots_count(shards));
    uint32_t others = pick(r, r->partition->voters & ~shards, more, env);

    if (r->at_once && r->want_value && !is_in_vain) shards = holders(r);
    if (r->at_once || r->ask_all) others = holders(r) & ~shards;
    r->verdict = SHERD_READER_RUNNING;
    r->asked = r->wanted = r->again = r->answered = r->failed = r->stale = r->denied = r->hot = 0;
    r->paying = r->was_served ? 0 : shards | others;
    r->met_damage = false;
    r->answers = sherd_answers_in(r->seen, SHERD_SEEN_MAX);
    give_up_later(r, env);
    hedge_later(r, env);
    ask(r, shards | others, shards, out);
}

/* A quorum has not settled it, and showed the same as the last time: hardly a write in flight, so
 * only the other slots can help, however long they take. */
static void count_stuck_round(struct sherd_reader *r)
{
    uint8_t heard = sherd_slots_count(r->answers.heard & r->partition->voters);
    struct sherd_ballot highest = r->answers.count ? r->answers.seen[0].ballot : SHERD_BALLOT_ZERO;

    if (r->choice.verdict != SHERD_CHOICE_WAIT || heard < sherd_partition_quorum(r->partition).r ||
        !sherd_ballot_equal(highest, r->last_highest))
        r->stuck_rounds = 0;
    else if (r->stuck_rounds < STUCK_ROUNDS_MAX)
        r->stuck_rounds++;
    r->last_highest = highest;
}

static void end(struct sherd_reader *r, enum sherd_reader_verdict verdict)
{
    if (verdict == SHERD_READER_AGAIN)
        count_stuck_round(r);
    else
        r->stuck_rounds = 0;
    r->verdict = verdict;
    r->due_us = UINT64_MAX;
}

/* How many shards the chosen value needs. */
static uint8_t k_of(const struct sherd_reader *r)
{
    return sherd_meta_k(&r->choice.seen->meta, r->partition->k);
}

static bool has_pieces(const struct sherd_reader *r, const struct sherd_env *env)
{
    const struct sherd_seen *seen = r->choice.seen;

    return !r->want_value || !seen || sherd_meta_is_empty(&seen->meta, env->wall_ms) ||
           sherd_slots_count(r->choice.pieces) >= k_of(r);
}

/* The chosen value is complete, but fewer than k shards are at hand: ask holders for the rest. Who
 * was asked for a shard twice and gave none is not asked a third time in this round: that would go
 * on as fast as the node can answer. */
static bool ask_for_shards(struct sherd_reader *r, const struct sherd_env *env,
                           struct sherd_effects *out)
{
    uint32_t at_hand = r->choice.pieces;
    uint32_t pending = r->wanted & ~r->answered & ~r->failed;
    uint32_t from = (r->choice.shards | (holders(r) & ~r->asked)) & ~at_hand & ~pending &
                    ~r->failed & ~r->again;
    uint8_t have = (uint8_t)(sherd_slots_count(at_hand) + sherd_slots_count(pending));
    uint32_t more;

    if (have >= k_of(r)) return true;
    more = pick(r, from, (uint8_t)(k_of(r) - have), env);
    if (more == 0) return pending != 0;
    r->again |= more & r->wanted;
    ask(r, more, more, out);
    return true;
}

/* Everybody is asked who was not yet: with shards, since somebody will need them. They get as much
 * time as the first ones had: else a write in flight would cost a pause, and then a Finish. */
static bool ask_the_rest(struct sherd_reader *r, const struct sherd_env *env,
                         struct sherd_effects *out)
{
    uint32_t rest = holders(r) & ~r->asked;

    if (rest == 0) return false;
    ask(r, rest, r->want_value ? rest : 0, out);
    hedge_later(r, env);
    return true;
}

static uint32_t silent(const struct sherd_reader *r)
{
    return r->asked & ~r->answered & ~r->failed;
}

static bool all_answered(const struct sherd_reader *r) { return silent(r) == 0; }

/* Fewer answers than a read quorum cannot say more than "wait"; those that are on their way may:
 * whoever was asked, did not fail and was not heard has not answered yet. */
static bool is_quorum_coming(const struct sherd_reader *r)
{
    uint32_t voters = r->partition->voters;
    uint8_t need = sherd_partition_quorum(r->partition).r;

    return sherd_slots_count(r->answers.heard & voters) < need &&
           sherd_slots_count(r->asked & ~r->failed & voters) >= need;
}

/* Also when a quorum showed more ballots than are followed: the next read would forget the same. */
static bool needs_finish(const struct sherd_reader *r)
{
    uint8_t heard = sherd_slots_count(r->answers.heard & r->partition->voters);

    if (r->choice.verdict != SHERD_CHOICE_WAIT) return r->choice.verdict == SHERD_CHOICE_POSSIBLE;
    return r->answers.overflow && heard >= sherd_partition_quorum(r->partition).r;
}

/* All have answered, and that does not settle it. LOST is only certain from a PROMISE: nodes
 * answered this at different times. But where shards come damaged, a PROMISE can tell no more, and
 * would only refuse the key's writers. */
static enum sherd_reader_verdict doubt(const struct sherd_reader *r)
{
    const struct sherd_seen *seen = r->choice.seen;

    if (r->choice.verdict == SHERD_CHOICE_WAIT && !needs_finish(r)) return SHERD_READER_AGAIN;
    if (!seen || seen->committed == 0) return SHERD_READER_POSSIBLE;
    if (sherd_slots_count(seen->holds) < k_of(r)) return SHERD_READER_OVERTAKEN;
    if (r->choice.verdict == SHERD_CHOICE_LOST && r->met_damage) return SHERD_READER_AGAIN;
    return SHERD_READER_POSSIBLE;
}

/* Who has stopped answering counts as gone, if the others are a quorum: what they leave in doubt is
 * mostly a write in flight, and a new round tells sooner (PROTOCOL 4). */
static void pass_by_late(struct sherd_reader *r, const struct sherd_env *env)
{
    uint32_t late = holders(r) & env->late & ~r->answered;
    uint32_t others = r->partition->voters & (env->reachable | r->answered) & ~r->failed;

    if (r->stuck_rounds > 0) return;
    if (late == 0 || sherd_slots_count(others) < sherd_partition_quorum(r->partition).r) return;
    r->asked |= late;
    r->failed |= late;
}

/* Looks at what the answers say, and asks for more where they do not say enough. */
static void look(struct sherd_reader *r, const struct sherd_env *env, struct sherd_effects *out)
{
    pass_by_late(r, env);
    sherd_choose(r->partition, &r->answers, env->wall_ms, &r->choice);
    if (r->ask_all && !all_answered(r) && env->now_us < r->give_up_us) return;

    if (r->choice.verdict == SHERD_CHOICE_COMPLETE) {
        if (has_pieces(r, env)) {
            end(r, SHERD_READER_COMPLETE);
            return;
        }
        if (ask_for_shards(r, env, out) || !all_answered(r)) return;
        end(r, SHERD_READER_AGAIN); /* a newer write is in flight */
        return;
    }
    if (is_quorum_coming(r) || ask_the_rest(r, env, out)) return;
    if (!all_answered(r) && r->choice.verdict == SHERD_CHOICE_POSSIBLE &&
        r->due_us > env->now_us + GRACE_US)
        r->due_us = env->now_us + GRACE_US;
    if (all_answered(r)) end(r, doubt(r));
}

/* Notes the refusal of one more slot. */
static bool is_denied(struct sherd_reader *r, uint32_t bit, const struct sherd_env *env)
{
    r->denied |= bit;
    return sherd_env_is_denied(env, r->partition->voters, r->denied,
                               sherd_partition_quorum(r->partition).r);
}

void sherd_reader_answer(struct sherd_reader *r, uint8_t slot, const struct sherd_answer *a,
                         const struct sherd_env *env, struct sherd_effects *out)
{
    uint32_t bit = sherd_slot(slot) & r->asked;

    if (r->verdict != SHERD_READER_RUNNING || bit == 0) return;
    if (a->kind == SHERD_NACK && a->reason == SHERD_REASON_FULL) {
        ask(r, bit, r->wanted, out); /* the reply that had no room for it has now arrived */
        return;
    }
    if (a->kind == SHERD_STATE) {
        r->answered |= bit;
        r->paying &= ~bit;
        r->was_served = true;
        if (a->flags & SHERD_ANSWER_DAMAGED) r->met_damage = true;
        r->hot = a->flags & SHERD_ANSWER_HOT ? r->hot | bit : r->hot & ~bit;
        sherd_answers_add(&r->answers, slot, a->entries, a->entry_count);
        sherd_answers_add_fence(&r->answers, a->fence, a->entry_count != 0);
    } else {
        r->failed |= bit;
        if (a->kind == SHERD_STALE && a->epoch > r->partition->epoch) {
            r->stale |= bit;
            end(r, SHERD_READER_STALE);
            return;
        }
    }
    if (sherd_answer_is_denied(a) && is_denied(r, bit, env))
        end(r, SHERD_READER_DENIED);
    else
        look(r, env, out);
}

void sherd_reader_gone(struct sherd_reader *r, uint32_t slots, const struct sherd_env *env,
                       struct sherd_effects *out)
{
    uint32_t bits = slots & r->asked & ~r->answered;

    if (r->verdict != SHERD_READER_RUNNING || bits == 0) return;
    r->failed |= bits;
    look(r, env, out);
}

static bool is_worth_waiting(const struct sherd_reader *r, const struct sherd_env *env)
{
    bool wants_the_rest = r->is_patient && (silent(r) & env->reachable) != 0;

    return (is_quorum_coming(r) || wants_the_rest) &&
           sherd_env_is_only_delayed(env, silent(r), r->failed);
}

void sherd_reader_timer(struct sherd_reader *r, const struct sherd_env *env,
                        struct sherd_effects *out)
{
    uint32_t more;

    if (r->verdict != SHERD_READER_RUNNING || env->now_us < r->due_us) return;
    if (env->now_us >= r->give_up_us && is_worth_waiting(r, env)) give_up_later(r, env);
    sherd_choose(r->partition, &r->answers, env->wall_ms, &r->choice);
    if (env->now_us >= r->give_up_us ||
        (r->choice.verdict == SHERD_CHOICE_POSSIBLE && (holders(r) & ~r->asked) == 0)) {
        if (r->choice.verdict == SHERD_CHOICE_COMPLETE && has_pieces(r, env))
            end(r, SHERD_READER_COMPLETE);
        else
            end(r, needs_finish(r) ? SHERD_READER_POSSIBLE : SHERD_READER_AGAIN);
        return;
    }
    if (!all_answered(r) && (silent(r) & ~env->queued) == 0) {
        hedge_later(r, env); /* now it would only take room on the link from their answers */
        return;
    }
    /* Hedge: one more slot, with its shard (PROTOCOL 4). */
    more = pick(r, holders(r) & ~r->asked, 1, env);
    r->due_us = r->give_up_us;
    if (more == 0) return;
    ask(r, more, r->want_value ? more : 0, out);
    hedge_later(r, env);
}
