/* confirmation.h - tells the other nodes this store's generation, and decides when a restarted
 * store may serve (PROTOCOL 7.13). Belongs to the background thread.
 *
 * Each write that this node acknowledged had a write quorum, whose other members were told a newer
 * generation within a second (witness.h). So a store is confirmed once, in each of its partitions,
 * so many other voters have answered that one of them was in every such quorum. The keeper's word
 * replaces theirs only if the keeper has followed the store; one that was down may have missed the
 * newest generation.
 *
 * Until a witness has answered once, it is told the generation that the store had when it was
 * opened. So its first answer exposes an old copy however late it comes, even if the copy has run
 * and grown meanwhile. */
#ifndef SHERD_SERVER_RECOVERY_STANDING_CONFIRMATION_H
#define SHERD_SERVER_RECOVERY_STANDING_CONFIRMATION_H

#include "server/recovery/sealed.h"

struct sherd_confirmation {
    struct sherd_signals *signals;
    uint64_t opened; /* the generation at the start; 0: the store is in memory */
    uint64_t began_ms;
    bool accepts_older;
    bool is_confirmed, has_warned;
    struct sherd_confirmation_peer {
        struct sherd_confirmation *owner;
        uint64_t sent, told; /* the generation on its way, and the last one that was answered */
        uint64_t again_ms;
        bool is_asking;
        bool is_unrecorded; /* it took this node for a copy at another endpoint */
    } peers[SHERD_NODES_MAX];
};

/* `is_kept`: the store is from before this process. `accepts_older`: --accept-old-store. */
void sherd_confirmation_init(struct sherd_confirmation *c, struct sherd_signals *signals,
                             bool is_kept, bool accepts_older);

/* Returns whether the store is confirmed. The service learns it through signals.h. */
bool sherd_confirmation_turn(struct sherd_confirmation *c, const struct sherd_sealed *sealed,
                             const struct sherd_turn *t);

#endif
