/* collection.h - serves CONFIRM and FORGET, the two steps in which a batch of tombstones is
 * garbage-collected (coord/replica/collect.h).
 *
 * Each key of a batch is served like a request of its own, so that the caches and the watchers hear
 * of what it changes. */
#ifndef SHERD_SERVER_SERVICE_COLLECTION_H
#define SHERD_SERVER_SERVICE_COLLECTION_H

#include "server/service/key_requests.h"

/* Serves a batch whose partition is in the current epoch. */
void sherd_collection_serve(struct sherd_key_requests *k, const struct sherd_request *batch,
                            struct sherd_router_reply *reply);

#endif
