#include "client/api/accounts/tariff.h"

#include <sherd/blob.h>
#include <sherd/ecc.h>
#include <stdlib.h>

#include "client/api/accounts/ask.h"
#include "coord/base/bytes.h"

int sherd_tariff_read(struct sherd_client *c, const char *tenant, const char *ns,
                      struct sherd_tariff *tariff, struct sherd_account_result *out)
{
    struct sherd_account_request request = sherd_account_request_of(SHERD_ACCOUNT_PRICES, tenant);
    size_t size = 0;

    if (tenant && sherd_account_lacks_name(tenant, out)) return 0;
    request.namespaces = sherd_account_text(ns);

    int rc = sherd_account_ask(c, &request, out, &size);

    if (!out->json) return rc;

    struct sherd_bytes_reader in = sherd_bytes_read((struct sherd_bytes){out->json, size});

    if (size != sizeof(uint16_t) + 3 * sizeof(uint64_t)) out->outcome = SHERD_INCOMPATIBLE;
    tariff->tenant = sherd_bytes_take_u16(&in);
    tariff->prices.mib_hour = sherd_bytes_take_u64(&in);
    tariff->prices.read = sherd_bytes_take_u64(&in);
    tariff->prices.write = sherd_bytes_take_u64(&in);
    free(out->json);
    out->json = NULL;
    return rc;
}

/* Each chunk of a large value is coded by itself. */
uint64_t sherd_tariff_shard_bytes(uint64_t size, unsigned k, unsigned m)
{
    if (size <= SHERD_VALUE_MAX) return sherd_ecc_shard_size(k, size) * (k + m);

    uint64_t of_full = sherd_ecc_shard_size(k, sherd_piece_stored_size(SHERD_PIECE_BYTES));
    uint64_t of_last = sherd_ecc_shard_size(k, sherd_piece_stored_size(size % SHERD_PIECE_BYTES));

    return (size / SHERD_PIECE_BYTES * of_full + of_last) * (k + m);
}

long long sherd_tariff_storage(const struct sherd_tariff *tariff, uint64_t shard_bytes,
                               uint64_t time_ms)
{
    int64_t credits = SHERD_CREDITS_MAX;

    (void)sherd_price_storage(tariff->prices.mib_hour, (sherd_wide)shard_bytes * time_ms, &credits);
    return credits;
}
