/* members.c - which voters a write names, and the code that follows from that. PROTOCOL 3.1. */
#include "coord/operation/phases.h"

/* A voter that refuses for a reason that mostly passes, such as a map that it has yet to get, is
 * left out after so many attempts. With their pauses they take some tens of milliseconds. */
static constexpr uint8_t SETBACKS_MAX = 6;

static struct sherd_shunned refusal_of(const struct sherd_operation *op, uint8_t slot)
{
    return (struct sherd_shunned){.node = op->partition->node[slot],
                                  .ns = sherd_key_namespace(op->key),
                                  .is_of_reserve = op->writer.from_reserve};
}

/* The voters that cannot take this write, going by its earlier attempts. A transaction's write has
 * only one attempt, and so no patience. */
static uint32_t unable_voters(const struct sherd_operation *op)
{
    const struct sherd_writer *w = &op->writer;
    uint32_t passing = w->stale | w->damaged | w->busy;
    bool is_patient = w->setbacks < SETBACKS_MAX && op->own_clock == 0;
    uint32_t unable = passing | w->full | w->ahead | w->denied | w->silent;

    return w->voters & unable & ~w->contested & ~(is_patient ? passing : 0);
}

void sherd_op_note_refusals(struct sherd_turn *t)
{
    const struct sherd_operation *op = t->op;
    const struct sherd_writer *w = &op->writer;
    /* The owner knows better when a silent node is back, but not in time for a transaction. */
    uint32_t slots = unable_voters(op) & w->members & ~(op->own_clock == 0 ? w->silent : 0);

    for (; slots != 0; slots &= slots - 1) {
        struct sherd_shunned refusal = refusal_of(op, sherd_slots_first(slots));

        refusal.is_full = sherd_slots_has(w->full & ~w->failing, sherd_slots_first(slots));
        sherd_met_note_refusal(t->env->met, refusal, t->env->now_us);
    }
}

/* Returns the voters that have lately refused the client's other writes, and adds to *full. */
static uint32_t shunned_voters(const struct sherd_turn *t, uint32_t *full)
{
    uint32_t shunned = 0;

    if (!sherd_met_has_refusals(t->env->met, t->env->now_us)) return 0;
    for (uint32_t rest = t->op->partition->voters; rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        const struct sherd_shunned *refusal =
            sherd_met_find_refusal(t->env->met, refusal_of(t->op, slot), t->env->now_us);

        if (refusal) shunned |= sherd_slot(slot);
        if (refusal && refusal->is_full) *full |= sherd_slot(slot);
    }
    return shunned;
}

uint8_t sherd_op_least_voters(const struct sherd_operation *op, uint8_t min_shards)
{
    uint8_t q = sherd_partition_quorum(op->partition).q;

    return min_shards > q && !sherd_partition_counts_learners(op->partition) ? min_shards : q;
}

uint32_t sherd_op_choose_members(const struct sherd_turn *t, uint32_t heard, uint8_t least)
{
    const struct sherd_operation *op = t->op;
    const struct sherd_writer *w = &op->writer;
    uint32_t voters = op->partition->voters, full = w->full & ~w->failing;
    uint32_t members = voters & (t->env->reachable | t->env->straggling | heard);
    uint32_t shunned = shunned_voters(t, &full);
    struct sherd_quorum quorum = sherd_partition_quorum(op->partition);

    if (sherd_slots_count(members) < least) members |= voters & t->env->late;
    if (sherd_slots_count(members) < least) return voters;

    uint32_t needed = sherd_quorum_spares_full(quorum, full & voters, w->from_reserve) ? 0 : full;
    /* No Finish clears the record of a voter that lacks the value which stands. */
    uint32_t crowded = op->attempts >= SETBACKS_MAX ? w->crowded : 0;
    const uint32_t avoided[] = {unable_voters(op), crowded, shunned, t->env->straggling};

    for (size_t i = 0; i < sizeof(avoided) / sizeof(*avoided); i++) {
        uint32_t rest = members & ~(avoided[i] & ~needed);

        if (sherd_slots_count(rest) >= least) members = rest;
    }
    return members;
}

void sherd_op_name_members(const struct sherd_operation *op, uint32_t members,
                           struct sherd_meta *meta)
{
    const struct sherd_partition *p = op->partition;
    uint8_t k = sherd_quorum_k_for(sherd_slots_count(members), p->k, p->m);

    if (meta->flags & SHERD_META_WHOLE) k = 1;
    meta->left_out = p->voters & ~members;
    meta->k = k == p->k || sherd_meta_is_bare(meta) ? 0 : k;
}
