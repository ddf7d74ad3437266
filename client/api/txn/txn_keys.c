#include "client/api/txn/txn_keys.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

struct sherd_op sherd_txn_item_op(const struct sherd_txn_item *item, enum sherd_op_kind kind)
{
    return (struct sherd_op){
        .kind = kind,
        .ns = item->ns,
        .key = item->key,
        .value = {item->value.data, item->value.size},
        .attributes = item->value.attributes,
        .ttl_ms = item->ttl_ms,
        .expires_ms = item->value.expires_ms,
    };
}

void sherd_txn_keys_fini(struct sherd_txn_keys *keys)
{
    for (uint16_t i = 0; i < keys->count; i++) {
        sherd_value_fini(&keys->items[i]->value);
        free(keys->items[i]);
    }
}

bool sherd_txn_keys_number(struct sherd_txn_keys *keys, uint32_t own)
{
    bool all = true;

    for (uint16_t i = 0; i < keys->count; i++) {
        if (keys->items[i]->ns == 0) keys->items[i]->ns = own;
        all = all && keys->items[i]->ns != 0;
    }
    return all;
}

static struct sherd_txn_item *find(const struct sherd_txn_keys *keys, uint32_t ns,
                                   struct sherd_bytes key)
{
    for (uint16_t i = 0; i < keys->count; i++)
        if (keys->items[i]->ns == ns && keys->items[i]->key.size == key.size &&
            memcmp(keys->items[i]->key.data, key.data, key.size) == 0)
            return keys->items[i];
    return NULL;
}

int sherd_txn_keys_get(struct sherd_txn_keys *keys, uint32_t ns, struct sherd_bytes key,
                       size_t value_size, struct sherd_txn_item **out)
{
    struct sherd_txn_item *item = NULL;
    uint8_t *copy = NULL;

    *out = find(keys, ns, key);
    if (*out) return 0;
    if (keys->count == SHERD_TXN_KEYS_MAX ||
        keys->bytes + key.size + value_size > SHERD_TXN_BYTES_MAX)
        return -E2BIG;
    item = calloc(1, sizeof(*item) + key.size);
    if (!item) return -ENOMEM;
    copy = (uint8_t *)(item + 1);
    memcpy(copy, key.data, key.size);
    item->key = (struct sherd_bytes){copy, key.size};
    item->ns = ns;
    item->index = keys->count;
    keys->bytes += key.size;
    keys->items[keys->count++] = *out = item;
    return 0;
}

int sherd_txn_keys_write(struct sherd_txn_keys *keys, struct sherd_txn_item *item,
                         struct sherd_value value, uint64_t ttl_ms, bool deletes)
{
    size_t bytes =
        keys->bytes - sherd_txn_value_bytes(&item->value) + sherd_txn_value_bytes(&value);

    if (bytes > SHERD_TXN_BYTES_MAX) return -E2BIG;
    keys->bytes = bytes;
    sherd_value_fini(&item->value);
    item->value = value;
    item->ttl_ms = ttl_ms;
    item->deletes = deletes;
    keys->states[item->index].writes = true;
    keys->states[item->index].deletes = deletes;
    return 0;
}

bool sherd_txn_keys_note_read(struct sherd_txn_keys *keys, const struct sherd_txn_item *item,
                              bool exists, struct sherd_ballot version)
{
    struct sherd_transaction_key *state = &keys->states[item->index];

    /* A tombstone may have been garbage-collected between the two reads. */
    if (state->reads && !exists && sherd_ballot_is_zero(version)) return !state->existed;
    if (state->reads) return sherd_ballot_equal(state->read, version) && state->existed == exists;
    state->reads = true;
    state->existed = exists;
    state->read = version;
    return true;
}
