/* transaction_precheck.c - what is known to fail before any value is sent.
 *
 * A commit sends all values at once, and servers evict from caches to make room for them. That is
 * not undone when it fails. Safety needs nothing of this: the commit checks it all again. */
#include "client/api/transaction_parts.h"
#include "client/value/compute.h"

enum {
    LARGE_BYTES = 1 << 20, /* from here on one more round trip is little beside the values */
    TIME_PART = 4,         /* of an operation's time: for a newer map, and again for the looks */
};

/* As the engine would refuse it. A key that is only there because its read failed is left out. */
static enum sherd_outcome check_rules(const struct sherd_txn *t, const struct sherd_txn_item *item)
{
    const struct sherd_transaction_key *key = &t->keys[item->index];
    const struct sherd_namespaces *all = &sherd_engine_map(t->client->engine)->namespaces;
    const struct sherd_namespace *ns = sherd_namespaces_numbered(all, (uint16_t)(item->ns - 1));

    if (!key->reads && !key->writes) return SHERD_OK;
    if (!ns) return SHERD_NO_NAMESPACE;
    return sherd_rules_forbid(ns, item->value.size) ? SHERD_TOO_BIG : SHERD_OK;
}

/* What is found first stands. */
static void fail(struct sherd_txn *t, uint16_t index, enum sherd_outcome outcome)
{
    if (t->machine.outcome != SHERD_OK) return;
    t->machine.outcome = outcome;
    t->machine.failed_index = index;
}

/* The index of a key; their count: there is none. */
static uint16_t find_forbidden(const struct sherd_txn *t)
{
    uint16_t i = 0;

    while (i < t->machine.count && check_rules(t, t->items[i]) == SHERD_OK)
        i++;
    return i;
}

static bool shows_a_change(const struct sherd_op *look, const struct sherd_transaction_key *key)
{
    if (look->outcome != SHERD_OK && look->outcome != SHERD_NOT_FOUND) return false;
    return !sherd_transaction_key_is_as_read(key, look->outcome == SHERD_OK,
                                             sherd_ballot_of(look->result.version));
}

/* Looks at all keys that were read, at once. One that cannot be looked at is left to the commit. */
static int check_reads(struct sherd_txn *t, uint32_t timeout_ms)
{
    bool is_asked[SHERD_TXN_KEYS_MAX];
    int first_rc = 0;

    for (uint16_t i = 0; i < t->machine.count; i++) {
        struct sherd_txn_item *item = t->items[i];

        item->op = (struct sherd_op){
            .kind = SHERD_OP_LOOK, .ns = item->ns, .key = item->key, .timeout_ms = timeout_ms};
        is_asked[i] = t->keys[i].reads && sherd_submit(t->client, &item->op) == 0;
    }
    for (uint16_t i = 0; i < t->machine.count; i++) {
        if (!is_asked[i]) continue;
        int rc = sherd_client_wait(t->client, &t->items[i]->op);

        if (first_rc == 0) first_rc = rc;
        if (rc == 0 && shows_a_change(&t->items[i]->op, &t->keys[i])) fail(t, i, SHERD_CONFLICT);
    }
    return first_rc;
}

int sherd_txn_precheck(struct sherd_txn *t, uint32_t operation_ms)
{
    uint32_t timeout_ms = operation_ms / TIME_PART + 1;
    bool is_large = t->bytes >= LARGE_BYTES;
    const struct sherd_map *map = NULL;
    uint16_t forbidden = find_forbidden(t);
    int rc;

    if (!is_large && forbidden == t->machine.count) return 0;
    /* After a pause the map may be old: catch up before refusing, and before sending much. */
    rc = sherd_client_wait_for_map(t->client, timeout_ms, &map);
    if (rc < 0) return rc;
    forbidden = find_forbidden(t);
    if (forbidden == t->machine.count) return is_large ? check_reads(t, timeout_ms) : 0;
    fail(t, forbidden, check_rules(t, t->items[forbidden]));
    return 0;
}
