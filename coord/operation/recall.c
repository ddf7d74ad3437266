/* recall.c - RECALLING: an overtaken writer learns whether its attempt took effect. PROTOCOL 3.6.
 *
 * It begins after the writer's own Finish, so another version is complete above the attempt, at or
 * below the ballot of that Finish. No higher ballot can carry the attempt's version any more. The
 * attempt has therefore taken effect exactly if its own ballot was complete, or a proposal of it
 * below that Finish. Only the writer knows of the first, and the nodes' histories tell of the
 * second. */
#include "coord/operation/phases.h"

enum { LOOK_US = 100 * MS }; /* how often it looks whether the silent nodes have become late */

void sherd_op_recall(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;
    const struct sherd_answers *room = &op->finisher.answers;

    /* Votes count together only within one epoch. A transaction asks its decision record. */
    if (op->attempt.epoch != op->partition->epoch || op->own_clock != 0) {
        sherd_op_finish(t, SHERD_UNCERTAIN);
        return;
    }
    op->phase = SHERD_PHASE_RECALLING;
    op->phase_due_us = t->env->now_us + LOOK_US;
    op->round++;
    op->recall = (struct sherd_recall){
        .proposals = sherd_answers_in(room->seen, room->capacity),
        .awaited = op->partition->voters,
    };
    sherd_effects_send(t->out, SHERD_RECALL, op->partition->voters, 0);
}

static uint32_t members_of(const struct sherd_operation *op, const struct sherd_seen *proposal)
{
    return op->partition->voters & ~proposal->meta.left_out;
}

/* Returns the members of a proposal that all of them have accepted, if they are enough; or 0. */
static uint32_t find_complete(const struct sherd_operation *op)
{
    const struct sherd_answers *all = &op->recall.proposals;

    for (const struct sherd_seen *p = all->seen; p < all->seen + all->count; p++)
        if ((members_of(op, p) & ~p->holds) == 0 &&
            sherd_slots_count(members_of(op, p)) >= sherd_op_min_shards(op))
            return members_of(op, p);
    return 0;
}

/* The voters whose answers are not whole may hold any proposal, also one that nobody has named. */
static bool may_any_be_complete(const struct sherd_operation *op)
{
    const struct sherd_answers *all = &op->recall.proposals;

    for (const struct sherd_seen *p = all->seen; p < all->seen + all->count; p++)
        if ((members_of(op, p) & op->recall.whole & ~p->holds) == 0) return true;
    return sherd_slots_count(op->partition->voters & ~op->recall.whole) >=
           sherd_partition_quorum(op->partition).q;
}

static void look(struct sherd_turn *t)
{
    struct sherd_operation *op = t->op;
    const struct sherd_recall *recall = &op->recall;
    uint32_t sure = find_complete(op);

    if (sure != 0) {
        op->alive = false;
        op->version = op->attempt;
        op->held = sure;
        sherd_op_finish(t, SHERD_OK);
    } else if (op->was_outvoted && !may_any_be_complete(op)) {
        sherd_op_on_buried(t);
    } else if (recall->awaited == 0) {
        sherd_op_finish(t, SHERD_UNCERTAIN);
    }
}

/* True if the answer names every proposal that matters which this node ever accepts. The node has
 * forgotten none, has not restarted, and accepts nothing below the writer's Finish any more. */
static bool is_whole(const struct sherd_turn *t, uint8_t slot, const struct sherd_answer *a)
{
    return (a->flags & SHERD_ANSWER_END) != 0 && sherd_slots_has(t->env->unbroken, slot) &&
           sherd_ballot_compare(a->max, t->op->finisher.ballot) >= 0;
}

void sherd_op_on_recalled(struct sherd_turn *t, uint8_t slot, const struct sherd_answer *a)
{
    struct sherd_recall *recall = &t->op->recall;

    if (!sherd_slots_has(recall->awaited, slot)) return;
    recall->awaited &= ~sherd_slot(slot);
    if (a->kind == SHERD_RECALLED) {
        sherd_answers_add(&recall->proposals, slot, a->entries, a->entry_count);
        if (is_whole(t, slot, a)) recall->whole |= sherd_slot(slot);
    }
    look(t);
}

void sherd_op_recall_without(struct sherd_turn *t, uint32_t slots)
{
    t->op->recall.awaited &= ~slots;
    t->op->phase_due_us = t->env->now_us + LOOK_US;
    look(t);
}
