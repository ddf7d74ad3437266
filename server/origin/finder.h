/* finder.h - looks through the cluster for the records of the keys whose agent this node is. That
 * is how work is resumed after a restart, and taken over from a node that is down.
 *
 * Refused writes and kept ones (doubt.h) need a look only now and then, so a search hands out just
 * some of them, in turn. Lost writes are only counted. */
#ifndef SHERD_SERVER_ORIGIN_FINDER_H
#define SHERD_SERVER_ORIGIN_FINDER_H

#include "server/origin/worker.h"

/* Picks `share` of the records that a search meets, and the following ones in the next search. */
struct sherd_finder_rota {
    uint64_t first, share;
    uint64_t count, last_count; /* of this search and of the one before */
};

/* The owner sets the first group of members and zeroes the rest. */
struct sherd_finder {
    struct sherd_worker *worker;
    /* Also in namespaces whose writes do not reach the origin. They may have until a moment ago. */
    bool looks_everywhere;
    /* Called for each key that needs work. The key is valid until it returns. */
    void (*found)(void *context, const struct sherd_origin_key *key);
    void *context;

    /* The results of the last search. */
    struct sherd_finder_rota refused, kept;
    uint64_t lost;
    uint64_t sendable; /* entries that are neither refused nor lost, whoever their agent is */
};

/* Returns false if it could not see everything. */
bool sherd_finder_run(struct sherd_finder *finder);

#endif
