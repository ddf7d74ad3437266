/* transaction.c - many keys at once: what a transaction reads and writes before its commit. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "client/api/transaction_parts.h"
#include "client/value/compute.h"

int sherd_txn_begin(struct sherd_client *c, uint32_t within_ms, struct sherd_txn **out)
{
    struct sherd_txn *t = calloc(1, sizeof(*t));

    *out = t;
    if (!t) return -ENOMEM;
    t->client = c;
    t->end_us = sherd_txn_end_of(within_ms);
    t->within_ms = within_ms;
    t->machine.keys = t->keys;
    t->next = c->txns;
    t->link = &c->txns;
    if (t->next) t->next->link = &t->next;
    c->txns = t;
    return 0;
}

void sherd_txn_free(struct sherd_txn *t)
{
    *t->link = t->next;
    if (t->next) t->next->link = t->link;
    for (uint16_t i = 0; i < t->machine.count; i++) {
        sherd_value_fini(&t->items[i]->value);
        free(t->items[i]);
    }
    sherd_value_fini(&t->decision.value);
    free(t);
}

void sherd_txns_fini(struct sherd_client *c)
{
    while (c->txns)
        sherd_txn_free(c->txns);
}

void sherd_txn_end(struct sherd_txn *t)
{
    if (!t) return;
    t->released = true;
    if (!t->commit_called || t->machine.phase == SHERD_TRANSACTION_DONE) sherd_txn_free(t);
}

void sherd_txn_use(struct sherd_txn *t, uint32_t ns) { t->ns = ns; }

bool sherd_txn_number_namespaces(struct sherd_txn *t)
{
    uint32_t own = sherd_client_namespace(t->client);
    bool all = true;

    for (uint16_t i = 0; i < t->machine.count; i++) {
        if (t->items[i]->ns == 0) t->items[i]->ns = own;
        all = all && t->items[i]->ns != 0;
    }
    return all;
}

static struct sherd_txn_item *find(const struct sherd_txn *t, uint32_t ns, struct sherd_bytes key)
{
    for (uint16_t i = 0; i < t->machine.count; i++)
        if (t->items[i]->ns == ns && t->items[i]->key.size == key.size &&
            memcmp(t->items[i]->key.data, key.data, key.size) == 0)
            return t->items[i];
    return NULL;
}

/* Only a map tells whether the client's own namespace is one that was named by its number. */
static int tell_namespaces_apart(struct sherd_txn *t)
{
    const struct sherd_map *map = NULL;
    bool are_mixed = t->machine.count > 0 && (t->items[0]->ns == 0) != (t->ns == 0);

    if (!are_mixed || sherd_client_namespace(t->client) != 0) return 0;
    int rc = sherd_client_wait_for_map(t->client, sherd_txn_time_left_ms(t), &map);
    return rc == 0 && !map ? -ENOTCONN : rc;
}

/* The item of a key; made if there is none, and room for it with a value of so many bytes. 0 or
 * negative errno. */
static int get_item(struct sherd_txn *t, struct sherd_bytes key, size_t value_size,
                    struct sherd_txn_item **out)
{
    struct sherd_txn_item *item = NULL;
    uint8_t *copy = NULL;
    uint32_t ns;
    int rc;

    if (!sherd_client_is_key(key) || t->commit_called || t->ns > UINT16_MAX) return -EINVAL;
    rc = tell_namespaces_apart(t);
    if (rc < 0) return rc;
    sherd_txn_number_namespaces(t);
    ns = t->ns ? t->ns : sherd_client_namespace(t->client);
    *out = find(t, ns, key);
    if (*out) return 0;
    if (t->machine.count == SHERD_TXN_KEYS_MAX ||
        t->bytes + key.size + value_size > SHERD_TXN_BYTES_MAX)
        return -E2BIG;
    item = calloc(1, sizeof(*item) + key.size);
    if (!item) return -ENOMEM;
    copy = (uint8_t *)(item + 1);
    memcpy(copy, key.data, key.size);
    item->key = (struct sherd_bytes){copy, key.size};
    item->ns = ns;
    item->txn = t;
    item->index = t->machine.count;
    t->bytes += key.size;
    t->items[t->machine.count++] = *out = item;
    return 0;
}

static int copy_value(struct sherd_bytes from, struct sherd_value *to)
{
    *to = (struct sherd_value){.size = from.size};
    if (from.size == 0) return 0;
    to->data = malloc(from.size);
    if (!to->data) return -ENOMEM;
    memcpy(to->data, from.data, from.size);
    return 0;
}

static int write_key(struct sherd_txn *t, struct sherd_bytes key, struct sherd_bytes value,
                     uint64_t ttl_ms, bool deletes)
{
    struct sherd_value copy = {0};
    struct sherd_txn_item *item = NULL;
    int rc = value.size > SHERD_VALUE_MAX ? -EMSGSIZE : copy_value(value, &copy);

    if (rc == 0) rc = get_item(t, key, value.size, &item);
    if (rc == 0 && t->bytes - item->value.size + value.size > SHERD_TXN_BYTES_MAX) rc = -E2BIG;
    if (rc < 0) {
        sherd_value_fini(&copy);
        return rc;
    }
    t->bytes = t->bytes - item->value.size + value.size;
    sherd_value_fini(&item->value);
    item->value = copy;
    item->ttl_ms = ttl_ms;
    item->deletes = deletes;
    t->keys[item->index].writes = true;
    return 0;
}

int sherd_txn_set(struct sherd_txn *t, struct sherd_bytes key, struct sherd_bytes value,
                  uint64_t ttl_ms)
{
    return write_key(t, key, value, ttl_ms, false);
}

int sherd_txn_delete(struct sherd_txn *t, struct sherd_bytes key)
{
    return write_key(t, key, (struct sherd_bytes){NULL, 0}, 0, true);
}

static int read_own(const struct sherd_txn_item *item, enum sherd_outcome *outcome,
                    struct sherd_value *value)
{
    *outcome = item->deletes ? SHERD_NOT_FOUND : SHERD_OK;
    if (item->deletes) return 0;
    return copy_value((struct sherd_bytes){item->value.data, item->value.size}, value);
}

/* Whether it is as it was when it was read first. */
static bool note_read(struct sherd_transaction_key *key, const struct sherd_op *op)
{
    struct sherd_ballot version = sherd_ballot_of(op->result.version);
    bool exists = op->outcome == SHERD_OK;

    if (key->reads) return sherd_ballot_equal(key->read, version) && key->existed == exists;
    key->reads = true;
    key->existed = exists;
    key->read = version;
    return true;
}

int sherd_txn_get(struct sherd_txn *t, struct sherd_bytes key, enum sherd_outcome *outcome,
                  struct sherd_value *value)
{
    struct sherd_op op = {.kind = SHERD_OP_GET, .key = key, .tell_deletion = true};
    struct sherd_txn_item *item = NULL;
    int rc = get_item(t, key, 0, &item);

    if (rc == -ENOTCONN) {
        *outcome = SHERD_NO_CLUSTER;
        return 0;
    }
    if (rc < 0) return rc;
    if (t->keys[item->index].writes) return read_own(item, outcome, value);
    op.ns = item->ns;
    op.timeout_ms = sherd_txn_time_left_ms(t);
    if (sherd_txn_is_late(t->end_us))
        op.outcome = SHERD_TIMEOUT;
    else
        rc = sherd_run(t->client, &op);
    if (rc < 0) return rc;
    if ((op.outcome == SHERD_OK || op.outcome == SHERD_NOT_FOUND) &&
        !note_read(&t->keys[item->index], &op))
        op.outcome = SHERD_CONFLICT;
    *outcome = op.outcome;
    if (op.outcome == SHERD_OK)
        *value = op.result;
    else
        sherd_value_fini(&op.result);
    return 0;
}
