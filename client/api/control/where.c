/* where.c - reads the location of a value, or of a write, from the slots of an EXPLAIN. */
#include <sherd/where.h>
#include <string.h>
#include <sys/param.h>

#include "coord/base/quorum.h"

const char *sherd_slot_state_name(enum sherd_slot_state state)
{
    static const char *const names[] = {
        [SHERD_SLOT_VACANT] = "vacant",     [SHERD_SLOT_SILENT] = "silent",
        [SHERD_SLOT_MISSING] = "missing",   [SHERD_SLOT_BROKEN] = "broken",
        [SHERD_SLOT_PREPARED] = "prepared", [SHERD_SLOT_HELD] = "held",
        [SHERD_SLOT_SHED] = "shed",
    };

    return (size_t)state < sizeof(names) / sizeof(*names) ? names[state] : "unknown";
}

const char *sherd_level_name(enum sherd_level level)
{
    static const char *const names[] = {
        [SHERD_LEVEL_NONE] = "none",
        [SHERD_LEVEL_DISK] = "disk",
        [SHERD_LEVEL_MEMORY] = "memory",
        [SHERD_LEVEL_BOTH] = "memory+disk",
    };

    return (size_t)level < sizeof(names) / sizeof(*names) ? names[level] : "unknown";
}

static bool has_answered(const struct sherd_slot_info *slot)
{
    return slot->state != SHERD_SLOT_VACANT && slot->state != SHERD_SLOT_SILENT;
}

static void take_slots(const struct sherd_op *op, struct sherd_location *out)
{
    *out = (struct sherd_location){
        .partition = op->partition, .k = op->k, .slot_count = op->slot_count};
    memcpy(out->slots, op->slots, sizeof(out->slots));
}

/* Counts the shards and the losses that they survive. A slot without a shard has no level.
 * `value_k`: 0 for a write, whose code follows from the voters that answer. */
static void assess(struct sherd_location *l, uint8_t value_k)
{
    uint8_t voters = 0, answered = 0, m = (uint8_t)(l->slot_count - l->k);

    for (struct sherd_slot_info *slot = l->slots; slot < l->slots + l->slot_count; slot++) {
        if (slot->state == SHERD_SLOT_HELD || slot->state == SHERD_SLOT_PREPARED)
            l->shards++;
        else
            slot->level = SHERD_LEVEL_NONE;
        if (slot->learner || slot->state == SHERD_SLOT_VACANT) continue;
        voters++;
        answered += has_answered(slot);
    }

    /* The voters that stay must be enough for a read. */
    int spare_voters = answered - sherd_quorum_of(voters, l->k, m).r;

    l->k = value_k != 0 ? value_k : sherd_quorum_k_for(answered, l->k, m);
    l->survives = MAX(0, MIN(l->shards - l->k, spare_voters));
}

enum sherd_outcome sherd_where_of(const struct sherd_op *op, struct sherd_location *out)
{
    if (op->kind != SHERD_OP_EXPLAIN) return SHERD_BAD_ARGUMENT;
    if (op->outcome != SHERD_OK) return op->outcome;
    take_slots(op, out);
    assess(out, op->value_k);
    if (op->large != 0) out->survives = -1;
    return SHERD_OK;
}

enum sherd_outcome sherd_alloc_of(const struct sherd_op *op, struct sherd_location *out)
{
    if (op->kind != SHERD_OP_EXPLAIN) return SHERD_BAD_ARGUMENT;
    if (op->outcome != SHERD_OK && op->outcome != SHERD_NOT_FOUND && op->outcome != SHERD_LOST)
        return op->outcome;
    take_slots(op, out);
    for (struct sherd_slot_info *slot = out->slots; slot < out->slots + out->slot_count; slot++) {
        if (has_answered(slot)) slot->state = SHERD_SLOT_HELD;
        if (slot->level == SHERD_LEVEL_BOTH) slot->level = SHERD_LEVEL_DISK; /* reads promote */
    }
    assess(out, 0);
    /* A lost value can be overwritten, but the nodes of a lost partition do not answer for it. */
    return op->outcome == SHERD_LOST && out->shards == 0 ? SHERD_LOST : SHERD_OK;
}

int sherd_where(struct sherd_client *c, uint32_t ns, struct sherd_bytes key,
                enum sherd_outcome *outcome, struct sherd_location *out)
{
    struct sherd_op op = {.kind = SHERD_OP_EXPLAIN, .ns = ns, .key = key};
    int rc = sherd_run(c, &op);

    if (rc == 0) *outcome = sherd_where_of(&op, out);
    sherd_value_fini(&op.result);
    return rc;
}

int sherd_alloc(struct sherd_client *c, uint32_t ns, struct sherd_bytes key,
                enum sherd_outcome *outcome, struct sherd_location *out)
{
    struct sherd_op op = {.kind = SHERD_OP_EXPLAIN, .ns = ns, .key = key};
    int rc = sherd_run(c, &op);

    if (rc == 0) *outcome = sherd_alloc_of(&op, out);
    sherd_value_fini(&op.result);
    return rc;
}
