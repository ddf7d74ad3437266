/* stats.h - the keeper's answer to STATS: what it knows of the cluster, as JSON.
 *
 * Every user may read it, so it must name no key and no user. */
#ifndef SHERD_SERVER_KEEPER_STATS_H
#define SHERD_SERVER_KEEPER_STATS_H

#include "server/keeper/serve.h"

/* Returns text for free(), or NULL if there is no memory. */
char *sherd_keeper_stats(struct sherd_keeper_server *s);

#endif
