/* vouchers.h - renews this node's read lease (coord/replica/read_lease.h), if a partition of its
 * map needs one. Belongs to the background thread. The service learns the result through signals.h.
 */
#ifndef SHERD_SERVER_RECOVERY_STANDING_VOUCHERS_H
#define SHERD_SERVER_RECOVERY_STANDING_VOUCHERS_H

#include "coord/replica/read_lease.h"
#include "server/recovery/sealed.h"

/* Zero is a valid start. */
struct sherd_vouchers {
    const struct sherd_sealed *sealed;
    const struct sherd_engine *engine;
    struct sherd_read_lease lease;
    uint64_t known;                          /* see sherd_read_lease_note() */
    uint64_t sealed_version, engine_version; /* from which that and `is_needed` were found */
    bool is_needed, has_news;
    struct sherd_voucher {
        struct sherd_vouchers *owner;
        uint64_t asked_ms;
        bool is_asking;
    } peers[SHERD_NODES_MAX];
};

void sherd_vouchers_turn(struct sherd_vouchers *v, const struct sherd_sealed *sealed,
                         const struct sherd_turn *t);

#endif
