/* embedded.h - runs a sherd node inside this process. Link with libsherd-node (docs/embedding.md).
 *
 * The node has threads of its own, which block all signals. It installs no signal handler, replaces
 * no function of libc, and changes neither the options of malloc nor any limit. It logs to
 * descriptor 2. A process runs one node at a time, and a forked child must not use its parent's. */
#ifndef SHERD_EMBEDDED_H
#define SHERD_EMBEDDED_H

#include <sherd/base.h>
#include <stdbool.h>

#ifdef __cplusplus
extern "C" {
#endif

struct sherd_embedded; /* opaque */

/* Nothing of this is needed after sherd_embedded_start() has returned. */
struct sherd_embedded_options {
    const char *conf; /* a configuration file, as for sherd-server; or NULL */
    /* Settings as "name=value", and NULL after the last; they replace those of the file. "nodes"
     * lists the endpoints of all nodes, as the variable SHERD_NODES does. May be NULL. */
    const char *const *settings;
    bool init; /* makes a new cluster if there is none, as --init does */
    /* Seeds of a cluster that exists, as for --join; or NULL. The setting "nodes" is then this
     * node's endpoint alone, and "self" is not needed. */
    const char *join;
};

/* Checks the configuration and starts the node, but does not wait for it. On success *out is the
 * caller's, for sherd_embedded_stop(). On failure *out is NULL, and `error` (may be NULL) has one
 * line for a human. -EINVAL, -ENOENT: the configuration is wrong or missing; -EPERM: the node would
 * listen beyond loopback without keys; -EBUSY: this process has a node; or another negative errno.
 * It uses libconfuse, as sherd_open() does for `conf`: the two must not run at the same time. */
SHERD_API int sherd_embedded_start(const struct sherd_embedded_options *options,
                                   struct sherd_embedded **out, char *error, size_t error_size);

/* Waits until the node serves or has ended, for at most timeout_ms (-1: no limit). Any thread may
 * call it, also later, to see whether the node still runs. 0: it serves; -EINPROGRESS: it is still
 * starting; -ESHUTDOWN: it was removed from its cluster; any other negative errno: it has failed,
 * and the log says why. */
SHERD_API int sherd_embedded_await(struct sherd_embedded *node, int timeout_ms);

/* Stops the node in order, waits for its threads, and frees it. No other call may be using it.
 * Returns 0, or the negative errno with which the node has failed. NULL is allowed. */
SHERD_API int sherd_embedded_stop(struct sherd_embedded *node);

#ifdef __cplusplus
}
#endif

#endif
