/* finder.h - looks through the cluster for journal entries and locks of the keys whose agent this
 * node is. That is how work is resumed after a restart, and taken over from a node that is down. */
#ifndef SHERD_SERVER_ORIGIN_FINDER_H
#define SHERD_SERVER_ORIGIN_FINDER_H

#include "server/origin/worker.h"

struct sherd_finder {
    struct sherd_worker *worker;
    /* Also in namespaces whose writes do not reach the origin. They may have until a moment ago. */
    bool looks_everywhere;
    /* Called for each record. The key is valid until it returns. */
    void (*found)(void *context, const struct sherd_origin_key *key);
    void *context;
};

/* Returns false if it could not see everything. */
bool sherd_finder_run(const struct sherd_finder *finder);

#endif
