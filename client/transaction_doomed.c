/* transaction_doomed.c - what is known to fail before any value is sent.
 *
 * A commit sends all values at once, and servers make room for them, by evicting from caches. That
 * is not undone when it fails. Nothing here is needed for safety: the commit checks it all again.
 */
#include "client/compute.h"
#include "client/transaction_parts.h"

/* From here on one more round trip is little beside sending the values. */
enum { LOOK_FIRST_BYTES = 1 << 20 };

/* As the engine would refuse its write. */
static enum sherd_outcome check_rules(const struct sherd_txn *t, const struct sherd_txn_item *item)
{
    const struct sherd_namespaces *all = &sherd_engine_map(t->client->engine)->namespaces;
    const struct sherd_namespace *ns = NULL;

    if (item->ns == 0) return SHERD_OK; /* the client's own is not there: nothing will be sent */
    ns = sherd_namespaces_numbered(all, (uint16_t)(item->ns - 1));
    if (!ns) return SHERD_NO_NAMESPACE;
    return sherd_rules_forbid(ns, item->value.size) ? SHERD_TOO_BIG : SHERD_OK;
}

static struct sherd_txn_doom find_forbidden(const struct sherd_txn *t)
{
    for (uint16_t i = 0; i < t->machine.count; i++) {
        enum sherd_outcome outcome = check_rules(t, t->items[i]);

        if (outcome != SHERD_OK) return (struct sherd_txn_doom){outcome, i};
    }
    return (struct sherd_txn_doom){SHERD_OK, t->machine.count};
}

static bool shows_a_change(const struct sherd_op *look, const struct sherd_transaction_key *key)
{
    if (look->outcome != SHERD_OK && look->outcome != SHERD_NOT_FOUND) return false;
    return !sherd_transaction_key_is_as_read(key, look->outcome == SHERD_OK,
                                             sherd_ballot_of(look->result.version));
}

/* Looks at all keys that were read, at once. One that cannot be looked at is left to the commit. */
static int find_changed(struct sherd_txn *t, uint32_t timeout_ms, struct sherd_txn_doom *out)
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
        if (rc == 0 && out->outcome == SHERD_OK && shows_a_change(&t->items[i]->op, &t->keys[i]))
            *out = (struct sherd_txn_doom){SHERD_CONFLICT, i};
    }
    return first_rc;
}

int sherd_txn_find_doom(struct sherd_txn *t, uint32_t timeout_ms, struct sherd_txn_doom *out)
{
    const struct sherd_map *map = NULL;
    int rc = 0;

    /* By a map from before the caller's pause, maybe: in either direction, where much is at stake.
     */
    if (t->bytes >= LOOK_FIRST_BYTES || find_forbidden(t).outcome != SHERD_OK)
        rc = sherd_client_wait_for_map(t->client, timeout_ms, &map);
    *out = find_forbidden(t);
    if (rc < 0 || out->outcome != SHERD_OK || t->bytes < LOOK_FIRST_BYTES) return rc;
    return find_changed(t, timeout_ms, out);
}
