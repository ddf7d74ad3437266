/* txn_deadline.h - the time that a transaction has, and how it is spent on operations and pauses.
 */
#ifndef SHERD_CLIENT_API_TXN_DEADLINE_H
#define SHERD_CLIENT_API_TXN_DEADLINE_H

#include <bsd/stdlib.h>
#include <sys/param.h>

#include "client/api/client.h"
#include "client/base/clock.h"
#include "coord/operation/transaction.h"

struct sherd_txn_deadline {
    uint64_t end_us;    /* on the monotonic clock */
    uint64_t within_us; /* the whole time */
    bool is_default;    /* the caller named no time, so transaction_timeout counts */
};

/* Takes transaction_timeout from the newest map. A transaction may begin before the first. */
static inline void sherd_txn_deadline_follow_map(struct sherd_txn_deadline *d,
                                                 const struct sherd_client *c)
{
    const struct sherd_map *map = sherd_engine_map(sherd_client_engine(c));
    uint64_t begun_us = d->end_us - d->within_us;

    if (!d->is_default) return;
    d->within_us = sherd_map_setting(map, SHERD_SETTING_TRANSACTION_TIMEOUT) * UINT64_C(1000);
    d->end_us = begun_us + d->within_us;
}

/* A deadline that is `within_ms` from now; 0 stands for the cluster's transaction_timeout. */
static inline struct sherd_txn_deadline sherd_txn_deadline_in(uint32_t within_ms,
                                                              const struct sherd_client *c)
{
    uint64_t within_us = within_ms * UINT64_C(1000);
    struct sherd_txn_deadline d = {sherd_clock_now_us() + within_us, within_us, within_ms == 0};

    sherd_txn_deadline_follow_map(&d, c);
    return d;
}

static inline bool sherd_txn_deadline_has_passed(const struct sherd_txn_deadline *d)
{
    return sherd_clock_now_us() >= d->end_us;
}

/* True in the last quarter of the time. An attempt that begins then may fail for lack of time. */
static inline bool sherd_txn_deadline_is_near(const struct sherd_txn_deadline *d)
{
    return sherd_clock_now_us() >= d->end_us - d->within_us / 4;
}

/* The timeout for one operation of the transaction. */
static inline uint32_t sherd_txn_deadline_operation_ms(const struct sherd_txn_deadline *d,
                                                       const struct sherd_client *c)
{
    uint32_t left_ms = sherd_clock_ms_until(d->end_us), timeout_ms = sherd_client_timeout_ms(c);

    return MIN(left_ms, timeout_ms);
}

/* When to make the next attempt after a conflict: a random time from now. */
static inline uint64_t sherd_txn_deadline_retry_us(const struct sherd_txn_deadline *d,
                                                   unsigned tries, uint16_t conflicts)
{
    uint32_t most_us =
        sherd_transaction_backoff_max_us(tries, conflicts, sherd_clock_ms_until(d->end_us));

    return sherd_clock_now_us() + arc4random_uniform(most_us);
}

#endif
