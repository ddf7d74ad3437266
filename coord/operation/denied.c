/* denied.c - what a client does that nodes have refused for lack of rights. PROTOCOL 5.4. */
#include "coord/operation/phases.h"

enum { SAME_SERVER_MS = 1000 };

void sherd_op_note_denial(struct sherd_turn *t)
{
    t->op->was_denied = true;
    sherd_met_note_denial(t->env->met, t->env->now_us);
}

bool sherd_op_is_limited(const struct sherd_turn *t)
{
    if (t->op->is_unnoticed) return false; /* a server has nobody to leave the work to */
    return t->op->was_denied || sherd_met_was_denied(t->env->met, t->env->now_us);
}

bool sherd_op_leaves_key_to_server(const struct sherd_turn *t)
{
    bool only_reads = t->op->goal == SHERD_GOAL_GET || t->op->goal == SHERD_GOAL_LOOK;

    return only_reads && sherd_op_is_limited(t);
}

/* All clients ask the same holder, since several would outbid each other. They go on to the next
 * one each second, in case this one cannot do it. */
void sherd_op_ask_server(struct sherd_turn *t)
{
    uint32_t slots = sherd_partition_holders(t->op->partition) & t->env->reachable;

    if (slots == 0) return;

    uint64_t turn = t->op->key_hash + t->env->wall_ms / SAME_SERVER_MS;

    for (uint64_t skipped = turn % sherd_slots_count(slots); skipped > 0; skipped--)
        slots &= slots - 1;
    sherd_effects_tell(t->out, SHERD_SETTLE, sherd_slot(sherd_slots_first(slots)));
}

void sherd_op_await_server(struct sherd_turn *t, enum sherd_phase resume, uint64_t least_us)
{
    sherd_op_ask_server(t);
    sherd_op_wait(t, resume, least_us + sherd_op_backoff_us(t));
}
