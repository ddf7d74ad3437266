/* lifecycle.h - runs a node from its start to its stop: opens its parts, starts its threads, and
 * ends them in order.
 *
 * sherd-server (main.c) and libsherd-node (embed/) both use it. What belongs to the process, such
 * as signals and exit codes, is left to them. */
#ifndef SHERD_SERVER_LIFECYCLE_H
#define SHERD_SERVER_LIFECYCLE_H

#include <stdatomic.h>

#include "client/base/conf.h"
#include "server/access/access.h"

struct sherd_lifecycle {
    const struct sherd_conf *conf;
    struct sherd_access access; /* the caller sets `credential`, and zeroes the rest */
    const char *version;
    bool init; /* make the cluster's first map if there is none */
    const atomic_bool *stop;
    void (*on_ready)(void *context); /* each time that the node begins to serve; may be NULL */
    void *context;
};

/* Serves requests in the calling thread until *stop is set, or the node is removed from its
 * cluster. Returns 0, or a negative errno that has been logged. */
int sherd_lifecycle_run(struct sherd_lifecycle *node);

#endif
