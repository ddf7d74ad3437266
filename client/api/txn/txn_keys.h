/* txn_keys.h - the keys that a transaction has read or will write, with copies of their values.
 *
 * It holds each key once, and enforces the limits on the number of keys and on their bytes. It
 * never talks to the cluster. A zeroed struct is an empty set. */
#ifndef SHERD_CLIENT_API_TXN_KEYS_H
#define SHERD_CLIENT_API_TXN_KEYS_H

#include <sherd/sherd.h>

#include "coord/operation/transaction.h"

struct sherd_txn_item {
    uint16_t index;           /* in the set */
    uint32_t ns;              /* as in struct sherd_op, without SHERD_NS_RESERVED */
    struct sherd_bytes key;   /* within the namespace, so a reserved one has its mark */
    struct sherd_value value; /* to be written, with its attributes and its expiry */
    uint64_t ttl_ms;
    bool deletes;
    struct sherd_op op; /* for whoever runs an operation on this key, one at a time */
};

struct sherd_txn_keys {
    uint16_t count;
    size_t bytes; /* of keys and values */
    struct sherd_txn_item *items[SHERD_TXN_KEYS_MAX];
    /* For each item, what the protocol needs to know. The commit's state machine borrows it. */
    struct sherd_transaction_key states[SHERD_TXN_KEYS_MAX];
};

/* What a commit, or a check before it, has found. */
struct sherd_txn_verdict {
    enum sherd_outcome outcome;
    uint16_t failed_index; /* the key that is to blame, or the number of keys if none is */
};

typedef void sherd_txn_verdict_fn(void *context, struct sherd_txn_verdict verdict);

/* What a value counts for against the limit on bytes. */
static inline size_t sherd_txn_value_bytes(const struct sherd_value *value)
{
    return value->size + value->attributes.size;
}

/* An operation of this kind that writes the item's value. */
struct sherd_op sherd_txn_item_op(const struct sherd_txn_item *item, enum sherd_op_kind kind);

void sherd_txn_keys_fini(struct sherd_txn_keys *keys);

/* Gives the number `own` to the items that were named by the client's own namespace while its
 * number was unknown. So no key is in the set twice, and a namespace that is dropped and created
 * again counts as another one. False if some item still has no number. */
bool sherd_txn_keys_number(struct sherd_txn_keys *keys, uint32_t own);

/* Finds the item of a key, or adds one if the key and a value of `value_size` bytes fit. 0, -E2BIG
 * or -ENOMEM. */
int sherd_txn_keys_get(struct sherd_txn_keys *keys, uint32_t ns, struct sherd_bytes key,
                       size_t value_size, struct sherd_txn_item **out);

/* Notes that the item is to be set to `value`, or deleted. 0: the set owns the value; or -E2BIG. */
int sherd_txn_keys_write(struct sherd_txn_keys *keys, struct sherd_txn_item *item,
                         struct sherd_value value, uint64_t ttl_ms, bool deletes);

/* Notes what a read of the item has found. False if an earlier read found something else. */
bool sherd_txn_keys_note_read(struct sherd_txn_keys *keys, const struct sherd_txn_item *item,
                              bool exists, struct sherd_ballot version);

#endif
