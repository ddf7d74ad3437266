/* context.h - what the servers measure of their hosts and of themselves. See docs/context.md. */
#ifndef SHERD_CONTEXT_H
#define SHERD_CONTEXT_H

#include <sherd/sherd.h>

#ifdef __cplusplus
extern "C" {
#endif

enum {
    SHERD_CONTEXT_ALL_NODES = -1,
    SHERD_CONTEXT_LAST_MS_MAX = 24 * 60 * 60 * 1000,
};

/* Asks one node, or all at once, for the present sample and those of the last `last_ms`, which may
 * be 0. It waits like sherd_run(). After OK, *json is a text for free(), in which a node that did
 * not answer has "up": false; otherwise it is NULL. NOT_FOUND: there is no such node.
 * BAD_ARGUMENT: `last_ms` is above the limit. Returns 0, or a negative errno. */
SHERD_API int sherd_context_read(struct sherd_client *c, int node, uint64_t last_ms,
                                 enum sherd_outcome *outcome, char **json);

#ifdef __cplusplus
}
#endif

#endif
