/* lookout.h - tells the keeper which incarnation answers at a node's endpoint. The keeper asks
 * through struct sherd_sightings, and the background thread checks with its own connections. */
#ifndef SHERD_SERVER_RECOVERY_LOOKOUT_H
#define SHERD_SERVER_RECOVERY_LOOKOUT_H

#include "client/base/conf.h"
#include "client/engine/engine.h"
#include "server/common/sightings.h"

/* In each turn of the background. `own`: the incarnation of its node. */
void sherd_lookout_turn(struct sherd_sightings *s, const struct sherd_conf *conf,
                        struct sherd_engine *engine, uint64_t own);

#endif
