/* report.h - the member "rebalance" of the keeper's statistics. */
#ifndef SHERD_SERVER_KEEPER_REBALANCE_REPORT_H
#define SHERD_SERVER_KEEPER_REBALANCE_REPORT_H

#include <jansson.h>

#include "coord/balance/progress.h"
#include "coord/membership/membership.h"

/* The last result and what it followed from, because planning a large cluster takes a tenth of a
 * second. It begins as all zero. */
struct sherd_keeper_planned {
    uint64_t version; /* of the map */
    bool alive[SHERD_NODES_MAX];
    struct sherd_progress_of_moves progress;
};

/* Returns a new object, or NULL if there is no map yet or memory is short. */
json_t *sherd_keeper_rebalance_report(struct sherd_keeper_planned *planned,
                                      const struct sherd_membership *m, uint64_t now_ms);

#endif
