#include "coord/ledger/price.h"

#include <stdckdint.h>

bool sherd_price_charge(uint64_t price, sherd_wide quantity, uint64_t per, uint64_t *carry,
                        int64_t *credits)
{
    sherd_wide due;

    if (per == 0 || ckd_mul(&due, quantity, price) || ckd_add(&due, due, *carry) ||
        due / per > (sherd_wide)SHERD_CREDITS_MAX)
        return false;
    *credits = (int64_t)(due / per);
    *carry = (uint64_t)(due % per);
    return true;
}

bool sherd_price_storage(uint64_t mib_hour, sherd_wide byte_ms, int64_t *credits)
{
    uint64_t round_up = SHERD_MIB_HOUR_BYTE_MS - 1;

    return sherd_price_charge(mib_hour, byte_ms, SHERD_MIB_HOUR_BYTE_MS, &round_up, credits);
}

bool sherd_price_are_valid(const struct sherd_ledger_prices *prices)
{
    return prices->mib_hour <= SHERD_CREDITS_MAX && prices->read <= SHERD_CREDITS_MAX &&
           prices->write <= SHERD_CREDITS_MAX;
}

bool sherd_price_quote(const struct sherd_ledger_prices *prices, uint64_t held_bytes,
                       uint64_t ttl_ms, struct sherd_ledger_quote *quote)
{
    struct sherd_ledger_quote q = {.write = (int64_t)prices->write, .read = (int64_t)prices->read};

    if (!sherd_price_are_valid(prices) ||
        !sherd_price_storage(prices->mib_hour, (sherd_wide)held_bytes * ttl_ms, &q.storage))
        return false;
    q.total = q.storage + q.write;
    if (q.total > SHERD_CREDITS_MAX) return false;
    *quote = q;
    return true;
}
