/* config.h - the settings that can change while a cluster runs. See docs/configuration.md.
 *
 * The cluster keeps what is set here across restarts. Names and values are written as in the
 * configuration file. The values in force on a node, with their sources, are in the member
 * "settings" of sherd_node_stats(). The functions that take a client wait like sherd_run(). */
#ifndef SHERD_CONFIG_H
#define SHERD_CONFIG_H

#include <sherd/sherd.h>

#ifdef __cplusplus
extern "C" {
#endif

enum { SHERD_CONFIG_CLUSTER = 65535 }; /* in place of a node: all of them */

/* The names of the settings, and NULL after the last. */
SHERD_API const char *sherd_config_name(size_t index);

/* Returns true if sherd_config_set() takes these arguments. Otherwise `why` gets one sentence. */
SHERD_API bool sherd_config_check(uint16_t node, const char *name, const char *value, char *why,
                                  size_t why_size);

/* Sets a value for one node or for the cluster; a `value` of NULL removes it. It needs the keeper
 * and an administrator, and returns once the change is durable and the nodes that can be reached
 * follow it, or the client's timeout has passed for those. Other nodes follow when they are back.
 * NOT_FOUND: there is no such node. BAD_ARGUMENT: replication_factor is above the number of nodes.
 * UNCERTAIN: it may still take effect. -EINVAL: see sherd_config_check(). */
SHERD_API int sherd_config_set(struct sherd_client *c, uint16_t node, const char *name,
                               const char *value, enum sherd_outcome *outcome);

/* Reads a setting as a number: bytes, milliseconds, copies, 0 or 1, or 0 to 3 for error to debug.
 * For a setting that is the same on all nodes it is the value in force. For the others it is the
 * one that was set for `node` or else for the cluster, and NOT_FOUND if there is none. It needs no
 * keeper. -EINVAL: there is no such setting. */
SHERD_API int sherd_config_get(struct sherd_client *c, uint16_t node, const char *name,
                               uint64_t *value, enum sherd_outcome *outcome);

#ifdef __cplusplus
}
#endif

#endif
