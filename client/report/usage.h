/* usage.h - the space that each namespace and each node uses. */
#ifndef SHERD_CLIENT_REPORT_USAGE_H
#define SHERD_CLIENT_REPORT_USAGE_H

#include "client/report/space.h"

/* One store of a node. */
struct report_tier {
    const char *name;
    uint64_t used_bytes, capacity_bytes;
    bool is_full;
};

/* Returns how many stores the node has; 0 if it does not answer. */
size_t report_usage_tiers(const struct report_node *node, struct report_tier out[2]);

const char *report_usage_kind(const struct sherd_ns *ns); /* "cache" or "store" */
const char *report_usage_tier(const struct sherd_ns *ns); /* "disk" or "memory" */

struct report_space report_usage_total(const struct report_space *spaces, size_t count);

/* A new object, or NULL if memory is short. */
json_t *report_usage_json(const struct report_health *h, const struct report_space *spaces,
                          size_t count);

#endif
