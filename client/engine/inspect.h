/* inspect.h - the modules of an engine, for unit tests that examine one of them or move its
 * deadlines. The product does not use these functions. */
#ifndef SHERD_CLIENT_ENGINE_INSPECT_H
#define SHERD_CLIENT_ENGINE_INSPECT_H

#include "client/engine/cluster/seeds.h"
#include "client/engine/engine.h"
#include "client/engine/operations/admission.h"

struct sherd_peers *sherd_engine_peers(struct sherd_engine *e);

struct sherd_current_map *sherd_engine_current_map(struct sherd_engine *e);
struct sherd_connector *sherd_engine_connector(struct sherd_engine *e);
struct sherd_freshness *sherd_engine_freshness(struct sherd_engine *e);
struct sherd_identity *sherd_engine_identity(struct sherd_engine *e);
struct sherd_seeds *sherd_engine_seeds(struct sherd_engine *e);
struct sherd_timekeeper *sherd_engine_timekeeper(struct sherd_engine *e);

struct sherd_waiting *sherd_engine_waiting(struct sherd_engine *e);
struct sherd_flow *sherd_engine_flow(struct sherd_engine *e);
struct sherd_hedge *sherd_engine_hedge(struct sherd_engine *e);
struct sherd_pool *sherd_engine_pool(struct sherd_engine *e);
struct sherd_env_builder *sherd_engine_env_builder(struct sherd_engine *e);
struct sherd_stepper *sherd_engine_stepper(struct sherd_engine *e);
struct sherd_admission *sherd_engine_admission(struct sherd_engine *e);

#endif
