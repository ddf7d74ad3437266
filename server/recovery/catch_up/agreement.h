/* agreement.h - finds out in one round whether a catch-up of a partition has nothing to repair.
 *
 * It asks every voter for its summary (server/store/summary.h). After a restart of all nodes nearly
 * all partitions agree, and each node would otherwise list every key of every other. Summaries that
 * differ are asked for again a few times, because a write may have been under way. In any doubt the
 * voters do not agree, and the catch-up lists the keys. */
#ifndef SHERD_SERVER_RECOVERY_AGREEMENT_H
#define SHERD_SERVER_RECOVERY_AGREEMENT_H

#include "server/common/digest.h"
#include "server/recovery/turn.h"

enum sherd_agreement_state {
    SHERD_AGREEMENT_NONE, /* not sought, or not found */
    SHERD_AGREEMENT_ASKING,
    SHERD_AGREEMENT_FOUND,
};

/* It must stay where it is while it is ASKING. */
struct sherd_agreement {
    enum sherd_agreement_state state;
    uint16_t partition;
    uint32_t epoch;
    unsigned tries;
    uint64_t reached; /* the hash up to which all voters had summed in the round before */

    struct sherd_agreement_round {
        unsigned waiting, answered;
        bool has_failed, differs;
        struct sherd_digest first;
        uint64_t reached;
    } round;
};

void sherd_agreement_seek(struct sherd_agreement *a, uint16_t index,
                          const struct sherd_partition *p, const struct sherd_turn *t);

/* Judges a round whose answers have come, and may begin another. `p` is the partition as it is now,
 * or NULL if its epoch is over. */
enum sherd_agreement_state sherd_agreement_turn(struct sherd_agreement *a,
                                                const struct sherd_partition *p,
                                                const struct sherd_turn *t);

#endif
