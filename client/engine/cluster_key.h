/* cluster_key.h - tells which keys the servers of an engine's cluster have. */
#ifndef SHERD_CLIENT_ENGINE_CLUSTER_KEY_H
#define SHERD_CLIENT_ENGINE_CLUSTER_KEY_H

#include "client/engine/engine.h"

/* The public key that the servers present, or nullptr if the cluster has no keys. */
const uint8_t *sherd_engine_cluster_key(const struct sherd_engine *e);

#endif
