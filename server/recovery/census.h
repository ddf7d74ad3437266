/* census.h - judges the cluster's protection and this node's readiness, for the monitor.
 *
 * It uses only the sealed map and which nodes are reachable, so it also works while the keeper is
 * down. It belongs to the background thread, and its results are in progress.h.
 *
 * A node that has started, or has been rebuilt, is ready only once its partitions have closed their
 * older epochs and it has caught up, so that a rolling restart waits for full protection. After
 * that it stays ready while other nodes are rebuilt. */
#ifndef SHERD_SERVER_RECOVERY_CENSUS_H
#define SHERD_SERVER_RECOVERY_CENSUS_H

#include "server/recovery/sealed.h"

struct sherd_census_store {
    bool is_confirmed;   /* confirmation.h */
    bool is_catching_up; /* it may lack writes from a time when the node was down or unreachable */
};

/* It begins all zero. */
struct sherd_census {
    uint64_t due_ms;
    bool has_settled;
};

void sherd_census_turn(struct sherd_census *c, const struct sherd_sealed *sealed,
                       struct sherd_census_store store, const struct sherd_turn *t);

#endif
