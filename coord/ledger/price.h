/* price.h - prices, and what use costs.
 *
 * Money is counted in whole credits. Storage is priced by the MiB-hour but measured in
 * byte-milliseconds, so a charge leaves a remainder, which the caller carries to the next charge.
 * Many small charges therefore add up to exactly one large one. No result wraps around: a function
 * returns false instead, and then changes nothing.
 */
#ifndef SHERD_COORD_LEDGER_PRICE_H
#define SHERD_COORD_LEDGER_PRICE_H

#include <stdint.h>

/* Byte-milliseconds need 128 bits: a terabyte overflows 64 bits in five hours. */
__extension__ typedef unsigned __int128 sherd_wide;

#define SHERD_MIB_HOUR_BYTE_MS (UINT64_C(1048576) * 3600000)
/* The greatest price, transfer or balance. JSON readers keep numbers up to it exact. */
#define SHERD_CREDITS_MAX ((INT64_C(1) << 53) - 1)

struct sherd_ledger_prices {
    uint64_t mib_hour; /* of shards held, parity included */
    uint64_t read, write;
};

/* True if none exceeds SHERD_CREDITS_MAX. */
bool sherd_price_are_valid(const struct sherd_ledger_prices *prices);

/* The price of `quantity`, if `per` of it cost `price`. *carry is the remainder of earlier charges
 * with the same `per`, in units of 1/per credit. For storage, `per` is SHERD_MIB_HOUR_BYTE_MS. */
bool sherd_price_charge(uint64_t price, sherd_wide quantity, uint64_t per, uint64_t *carry,
                        int64_t *credits);

/* The price of storage, rounded up: what a quote says, and what an escrow must hold. */
bool sherd_price_storage(uint64_t mib_hour, sherd_wide byte_ms, int64_t *credits);

struct sherd_ledger_quote {
    int64_t storage, write, total; /* the total is storage + write */
    int64_t read;                  /* for each read */
};

/* The price of one write whose shards take `held_bytes` together, and are kept for `ttl_ms`. */
bool sherd_price_quote(const struct sherd_ledger_prices *prices, uint64_t held_bytes,
                       uint64_t ttl_ms, struct sherd_ledger_quote *quote);

#endif
