/* targets.h - the namespaces that a restore writes to: it checks that they are empty, creates those
 * that are missing, and gives them the archive's rules. All return 0 or a negative errno. */
#ifndef SHERD_CLIENT_API_SNAPSHOT_TARGETS_H
#define SHERD_CLIENT_API_SNAPSHOT_TARGETS_H

#include "client/api/snapshot/ledger.h"

/* The owner sets the first two members and zeroes the rest. */
struct sherd_targets {
    struct sherd_client *client;
    struct sherd_ledger *ledger;
    uint32_t
        numbers[SHERD_NS_MAX]; /* by place in the archive, as in struct sherd_op; 0: left out */
    struct sherd_ns present[SHERD_NS_MAX];
    size_t present_count;
};

/* Changes nothing unless all that are chosen are missing or empty. Their limits are lifted, since
 * values may be older than a limit, and the archive may have several versions of a key. */
int sherd_targets_prepare(struct sherd_targets *t, const struct sherd_ns *list, size_t count);

/* Deletes what was restored so far. */
int sherd_targets_empty(struct sherd_targets *t);

/* Sets all rules, limits included. */
int sherd_targets_finish(struct sherd_targets *t, const struct sherd_ns *list, size_t count);

#endif
