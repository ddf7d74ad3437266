#include "client/api/txn_precheck.h"

#include "client/api/client.h"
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

/* Stats all keys that were read, at once. A key that gets no answer is left to the commit. */
static int check_reads(struct sherd_client *c, const struct sherd_txn_keys *keys,
                       uint32_t timeout_ms, struct sherd_txn_verdict *out)
{
    bool is_submitted[SHERD_TXN_KEYS_MAX];
    int first_rc = 0;

    for (uint16_t i = 0; i < keys->count; i++) {
        struct sherd_txn_item *item = keys->items[i];

        item->op = (struct sherd_op){
            .kind = SHERD_OP_LOOK, .ns = item->ns, .key = item->key, .timeout_ms = timeout_ms};
        is_submitted[i] = keys->states[i].reads && sherd_submit(c, &item->op) == 0;
    }
    for (uint16_t i = 0; i < keys->count; i++) {
        if (!is_submitted[i]) continue;
        int rc = sherd_client_wait(c, &keys->items[i]->op);

        if (first_rc == 0) first_rc = rc;
        if (rc == 0 && out->outcome == SHERD_OK &&
            shows_a_change(&keys->items[i]->op, &keys->states[i]))
            *out = (struct sherd_txn_verdict){SHERD_CONFLICT, i};
    }
    return first_rc;
}

int sherd_txn_precheck(struct sherd_client *c, const struct sherd_txn_keys *keys,
                       uint32_t operation_ms, struct sherd_txn_verdict *out)
{
    uint32_t timeout_ms = operation_ms / TIME_PART + 1;
    bool is_large = keys->bytes >= LARGE_BYTES;
    const struct sherd_map *map = NULL;
    int rc;

    *out = (struct sherd_txn_verdict){SHERD_OK, keys->count};
    if (!is_large && find_forbidden(c, keys).outcome == SHERD_OK) return 0;
    /* After a pause the map may be old: catch up before refusing, and before sending much. */
    rc = sherd_client_wait_for_map(c, timeout_ms, &map);
    if (rc < 0) return rc;
    *out = find_forbidden(c, keys);
    return out->outcome == SHERD_OK && is_large ? check_reads(c, keys, timeout_ms, out) : 0;
}
