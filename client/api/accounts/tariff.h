/* tariff.h - the prices that apply to a value, and the shards that they are paid for. */
#ifndef SHERD_CLIENT_API_ACCOUNTS_TARIFF_H
#define SHERD_CLIENT_API_ACCOUNTS_TARIFF_H

#include <sherd/accounts.h>

#include "coord/ledger/price.h"

struct sherd_tariff {
    uint16_t tenant; /* whose contract has these prices; 0: they are the cluster's */
    struct sherd_ledger_prices prices;
};

/* Asks for the contract of `tenant`, or if that is NULL of the tenant that pays for the namespace
 * `ns`. Fills *tariff if the outcome is OK; out->json stays NULL. 0, or a negative errno. */
int sherd_tariff_read(struct sherd_client *c, const char *tenant, const char *ns,
                      struct sherd_tariff *tariff, struct sherd_account_result *out);

/* The bytes of all shards of a value that is not compressed. */
uint64_t sherd_tariff_shard_bytes(uint64_t size, unsigned k, unsigned m);

/* The price of holding shards for a time, rounded up; at most SHERD_CREDITS_MAX. */
long long sherd_tariff_storage(const struct sherd_tariff *tariff, uint64_t shard_bytes,
                               uint64_t time_ms);

#define SHERD_TARIFF_HOUR_MS UINT64_C(3600000)

#endif
