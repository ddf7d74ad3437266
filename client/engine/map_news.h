/* map_news.h - what the nodes' answers have told an engine about newer maps. */
#ifndef SHERD_CLIENT_ENGINE_MAP_NEWS_H
#define SHERD_CLIENT_ENGINE_MAP_NEWS_H

#include "client/engine/cluster/freshness.h"
#include "client/engine/engine.h"

enum { SHERD_MAP_TRUST_US = SHERD_IDLE_US }; /* so long an engine uses its map without any news */

/* Whether a node has announced a newer map than the engine has. */
bool sherd_engine_is_behind(const struct sherd_engine *e);

#endif
