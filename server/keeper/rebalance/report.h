/* report.h - the member "rebalance" of the keeper's statistics. */
#ifndef SHERD_SERVER_KEEPER_REBALANCE_REPORT_H
#define SHERD_SERVER_KEEPER_REBALANCE_REPORT_H

#include <jansson.h>

#include "coord/membership/membership.h"

/* Returns a new object, or NULL if there is no map yet or memory is short. */
json_t *sherd_keeper_rebalance_report(const struct sherd_membership *m, uint64_t now_ms);

#endif
