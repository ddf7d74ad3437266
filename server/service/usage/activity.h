/* activity.h - the operations and the hot keys that clients have reported to this node, for each
 * namespace (coord/wire/usage.h).
 *
 * There is one place for each place in the map's list of namespaces, so the memory is bounded. The
 * figures of a namespace that was dropped are never shown again, and the next one resets them. */
#ifndef SHERD_SERVER_SERVICE_USAGE_ACTIVITY_H
#define SHERD_SERVER_SERVICE_USAGE_ACTIVITY_H

#include "server/access/rights.h"
#include "server/service/usage/hot_keys.h"

struct sherd_namespace_activity {
    uint16_t id;
    struct sherd_tally tallies[SHERD_USAGE_KINDS];
    uint64_t reads[SHERD_USAGE_SOURCES];
    struct sherd_hot_keys hot_keys;
};

/* Set the first member, and zero the rest. */
struct sherd_activity {
    const struct sherd_namespaces *namespaces;
    struct sherd_namespace_activity places[SHERD_NAMESPACES_MAX];
};

/* Adds the body of a USAGE request. It is ignored if its namespace does not exist or is not one of
 * the sender's, which happens to honest clients too. Returns 0 or -EBADMSG. */
int sherd_activity_add(struct sherd_activity *a, struct sherd_bytes body,
                       const struct sherd_rights *rights, uint64_t now_ms);

/* `ns` is an element of the list of namespaces. Returns NULL if it was dropped, if its place
 * is still another's, or if the user may not see it. */
const struct sherd_namespace_activity *sherd_activity_of(const struct sherd_activity *a,
                                                         const struct sherd_namespace *ns,
                                                         const struct sherd_rights *rights);

#endif
