#include "client/api/txn/txn_precheck.h"

#include "client/value/compute.h"

enum {
    LARGE_BYTES = 1 << 20, /* from here on, one more round trip costs little beside the values */
    TIME_PART = 4,         /* of an operation's time: for a newer map, and again for the stats */
};

/* As the engine would refuse it. A key that is only there because its read failed is left out. */
static enum sherd_outcome check_rules(const struct sherd_map *map,
                                      const struct sherd_txn_keys *keys, uint16_t index)
{
    const struct sherd_txn_item *item = keys->items[index];
    const struct sherd_namespace *ns =
        sherd_namespaces_numbered(&map->namespaces, (uint16_t)(item->ns - 1));

    if (!keys->states[index].reads && !keys->states[index].writes) return SHERD_OK;
    if (!ns) return SHERD_NO_NAMESPACE;
    if (ns->strategy == SHERD_STRATEGY_RAFT) return SHERD_UNSUPPORTED;
    if (sherd_key_is_reserved(item->key)) return SHERD_OK;
    if (keys->states[index].writes && ns->write_mode != SHERD_WRITE_NONE) return SHERD_UNSUPPORTED;
    return sherd_rules_forbid(ns, item->value.size) ? SHERD_TOO_BIG : SHERD_OK;
}

static struct sherd_txn_verdict find_forbidden(const struct sherd_client *c,
                                               const struct sherd_txn_keys *keys)
{
    const struct sherd_map *map = sherd_engine_map(sherd_client_engine(c));

    for (uint16_t i = 0; i < keys->count; i++) {
        enum sherd_outcome outcome = check_rules(map, keys, i);

        if (outcome != SHERD_OK) return (struct sherd_txn_verdict){outcome, i};
    }
    return (struct sherd_txn_verdict){SHERD_OK, keys->count};
}

static bool shows_a_change(const struct sherd_op *stat, const struct sherd_transaction_key *key)
{
    if (stat->outcome != SHERD_OK && stat->outcome != SHERD_NOT_FOUND) return false;
    return !sherd_transaction_key_is_as_read(key, stat->outcome == SHERD_OK,
                                             sherd_ballot_of(stat->result.version));
}

static void on_stat(struct sherd_op *op)
{
    struct sherd_txn_precheck *p = op->context;
    const struct sherd_txn_item *item =
        (const void *)((const char *)op - offsetof(struct sherd_txn_item, op));

    if (item->index < p->verdict.failed_index && shows_a_change(op, &p->keys->states[item->index]))
        p->verdict = (struct sherd_txn_verdict){SHERD_CONFLICT, item->index};
    sherd_value_fini(&op->result);
    if (--p->pending == 0) p->done(p->context, p->verdict);
}

/* Stats all keys that were read, at once. A key that gets no answer is left to the commit. */
static void check_reads(struct sherd_txn_precheck *p)
{
    for (uint16_t i = 0; i < p->keys->count; i++) {
        struct sherd_txn_item *item = p->keys->items[i];

        item->op = (struct sherd_op){.kind = SHERD_OP_LOOK,
                                     .ns = item->ns,
                                     .key = item->key,
                                     .skip_origin = true,
                                     .timeout_ms = p->timeout_ms,
                                     .done = on_stat,
                                     .context = p};
        if (p->keys->states[i].reads &&
            sherd_engine_submit(sherd_client_engine(p->client), &item->op) == 0)
            p->pending++;
    }
}

static bool is_large(const struct sherd_txn_keys *keys) { return keys->bytes >= LARGE_BYTES; }

static void on_map(void *context)
{
    struct sherd_txn_precheck *p = context;

    p->verdict = find_forbidden(p->client, p->keys);
    if (p->verdict.outcome == SHERD_OK && is_large(p->keys)) check_reads(p);
    if (p->pending == 0) p->done(p->context, p->verdict);
}

void sherd_txn_precheck_start(struct sherd_txn_precheck *p, uint32_t operation_ms)
{
    p->timeout_ms = operation_ms / TIME_PART + 1;
    p->verdict = find_forbidden(p->client, p->keys);
    /* After a pause the map may be old: catch up before refusing, and before sending much. */
    if (p->verdict.outcome != SHERD_OK || is_large(p->keys))
        sherd_engine_await_map(sherd_client_engine(p->client), &p->wait, p->timeout_ms, on_map, p);
    else
        p->done(p->context, p->verdict);
}
