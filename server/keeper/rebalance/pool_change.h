/* pool_change.h - the keeper's answer to a POOL request. */
#ifndef SHERD_SERVER_KEEPER_REBALANCE_POOL_CHANGE_H
#define SHERD_SERVER_KEEPER_REBALANCE_POOL_CHANGE_H

#include "server/keeper/authority.h"

/* Takes the change up for the next map, and returns NONE. Otherwise `why` has a sentence for the
 * operator, and SEALING means that a later try may succeed. */
enum sherd_reason sherd_keeper_change_pool(struct sherd_membership *m, struct sherd_bytes body,
                                           char why[SHERD_KEEPER_PROBLEM_SIZE]);

#endif
