/* leases.h - the leases that downloads hold on the chunks of large values (PROTOCOL 8).
 *
 * They are kept only in memory, and only so many. Every holder of a value's first chunk has a copy,
 * and one copy is enough. A download that loses them all may end with CONFLICT. */
#ifndef SHERD_SERVER_NODE_LEASES_H
#define SHERD_SERVER_NODE_LEASES_H

#include "coord/operation/large/lease.h"

enum { SHERD_LEASES_MAX = 4096 };

/* Zero it before first use. A value is named by the hash of its first chunk's key. */
struct sherd_leases {
    size_t count;
    struct sherd_held_lease {
        uint64_t value, reader;
        uint64_t until_ms; /* monotonic */
    } list[SHERD_LEASES_MAX];
};

/* Takes, renews or releases a lease. Returns false if there is no place for a new one. */
bool sherd_leases_set(struct sherd_leases *leases, uint64_t value, struct sherd_lease lease,
                      uint64_t now_ms);

/* Whether any reader holds a lease on the value. */
bool sherd_leases_has(const struct sherd_leases *leases, uint64_t value, uint64_t now_ms);

#endif
