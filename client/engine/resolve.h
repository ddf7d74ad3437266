/* resolve.h - asks what became of a transaction: looks at its decision record
 * (coord/map/decision.h). */
#ifndef SHERD_CLIENT_ENGINE_RESOLVE_H
#define SHERD_CLIENT_ENGINE_RESOLVE_H

#include "client/engine/engine.h"
#include "coord/map/decision.h"

/* `told` is called from a later poll, exactly once, unless the engine is closed before. 0, -ENOMEM:
 * it is not called. */
int sherd_resolve(struct sherd_engine *e, struct sherd_ballot id, enum sherd_asking how,
                  sherd_resolve_handler *told, void *context, uint64_t tag);

#endif
