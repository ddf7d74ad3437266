/* lease.h - the body of a LEASE request (PROTOCOL 8).
 *
 * A download keeps the chunks of its value from being freed with a lease. The request's key is that
 * of the first chunk, whose holders keep the lease. A LEASE without a body asks whether there is
 * one, and is answered with NACK(locked) if so. */
#ifndef SHERD_COORD_OPERATION_LARGE_LEASE_H
#define SHERD_COORD_OPERATION_LARGE_LEASE_H

#include "coord/base/bytes.h"

enum {
    SHERD_LEASE_RENEW_MS = 10000,
    /* The longest lease. A reader may pause for a minute just before it would have renewed. */
    SHERD_LEASE_MS = 60000 + SHERD_LEASE_RENEW_MS,
    SHERD_LEASE_BYTES = 12,
};

struct sherd_lease {
    uint64_t reader; /* a random number for each download */
    uint32_t ms;     /* from now on; 0 releases the lease */
};

static inline struct sherd_bytes sherd_lease_encode(struct sherd_lease lease,
                                                    uint8_t out[SHERD_LEASE_BYTES])
{
    sherd_bytes_put_u32(sherd_bytes_put_u64(out, lease.reader), lease.ms);
    return (struct sherd_bytes){out, SHERD_LEASE_BYTES};
}

/* Returns false if the body is not that of a lease. */
static inline bool sherd_lease_decode(struct sherd_bytes body, struct sherd_lease *out)
{
    if (body.size != SHERD_LEASE_BYTES) return false;

    struct sherd_bytes_reader in = sherd_bytes_read(body);

    out->reader = sherd_bytes_take_u64(&in);
    out->ms = sherd_bytes_take_u32(&in);
    return out->ms <= SHERD_LEASE_MS;
}

#endif
