/* stats.h - the keeper's answer to STATS: what it knows of the cluster, as JSON.
 *
 * Every user may read it, so it must name no key and no user. */
#ifndef SHERD_SERVER_KEEPER_STATS_H
#define SHERD_SERVER_KEEPER_STATS_H

#include "server/access/access.h"
#include "server/keeper/authority.h"
#include "server/keeper/counters.h"
#include "server/keeper/refusals.h"
#include "server/keeper/serials.h"

/* Returns text for free(), or NULL if there is no memory. */
char *sherd_keeper_stats(const struct sherd_keeper_authority *a,
                         const struct sherd_keeper_refusals *refusals,
                         const struct sherd_keeper_serials *serials,
                         const struct sherd_keeper_counters *counters,
                         const struct sherd_access *access);

#endif
