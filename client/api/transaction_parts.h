/* transaction_parts.h - the inside of a transaction's handle:
 *
 *   transaction.c           what is read and written
 *   transaction_commit.c    the commit
 *   transaction_precheck.c  what is known to fail before any value is sent */
#ifndef SHERD_CLIENT_API_TRANSACTION_PARTS_H
#define SHERD_CLIENT_API_TRANSACTION_PARTS_H

#include "client/api/client_parts.h"
#include "client/base/clock.h"
#include "coord/map/decision.h"
#include "coord/operation/transaction.h"

/* One key, and what the present phase does with it. The decision record is the last. */
struct sherd_txn_item {
    struct sherd_transaction_task task; /* op.context points to it */
    struct sherd_txn *txn;
    uint16_t index;
    struct sherd_op op;
    uint32_t ns; /* as in struct sherd_op */
    struct sherd_bytes key;
    struct sherd_value value; /* to be written */
    uint64_t ttl_ms;
    bool deletes;
};

struct sherd_txn {
    struct sherd_client *client;
    struct sherd_txn *next, **link;
    uint64_t end_us;
    uint32_t within_ms;
    uint32_t ns;        /* of the keys that are named now */
    size_t bytes;       /* of keys and values */
    bool commit_called; /* nothing can be added any more */
    bool released;      /* by the caller: freed when nothing is under way */
    struct sherd_transaction machine;
    struct sherd_transaction_key keys[SHERD_TXN_KEYS_MAX];
    struct sherd_txn_item *items[SHERD_TXN_KEYS_MAX];
    struct sherd_txn_item decision;
    uint8_t decision_key[SHERD_DECISION_KEY_BYTES];
};

static inline uint64_t sherd_txn_within_us(uint32_t within_ms)
{
    return (within_ms ? within_ms : SHERD_TXN_WITHIN_MS) * UINT64_C(1000);
}

static inline uint64_t sherd_txn_end_of(uint32_t within_ms)
{
    return sherd_clock_now_us() + sherd_txn_within_us(within_ms);
}

static inline bool sherd_txn_is_late(uint64_t end_us) { return sherd_clock_now_us() >= end_us; }

/* For one operation of it. */
static inline uint32_t sherd_txn_time_left_ms(const struct sherd_txn *t)
{
    uint32_t left = sherd_clock_ms_until(t->end_us);

    return left < t->client->timeout_ms ? left : t->client->timeout_ms;
}

void sherd_txn_free(struct sherd_txn *t);

/* As soon as there is a map all are known by number: a key is not there twice, and a namespace that
 * is dropped and made anew is another one. False: the client's own is not there. */
bool sherd_txn_number_namespaces(struct sherd_txn *t);

/* Before the first try, when all namespaces have their numbers. If the commit would fail, sets
 * `outcome` and `failed_index` of the machine. Sends no value, and takes half of `operation_ms` at
 * most. 0, or negative errno. */
int sherd_txn_precheck(struct sherd_txn *t, uint32_t operation_ms);

#endif
