/* targets.h - the namespaces that a restore writes to: it checks that they are empty but for the
 * leftovers of a restore, creates those that are missing, and gives them the archive's rules. All
 * return 0 or a negative errno. */
#ifndef SHERD_CLIENT_API_SNAPSHOT_RESTORE_TARGETS_H
#define SHERD_CLIENT_API_SNAPSHOT_RESTORE_TARGETS_H

#include "client/api/snapshot/restore/leftovers.h"
#include "client/api/snapshot/restore/loader.h"

struct sherd_planned_target {
    struct sherd_target target;
    bool is_chosen;
    /* Its subject is the namespace's number, and `previous` a writer. The accountant keeps that of
     * the ledger, and `ns` is 0 then. */
    struct sherd_marker marker;
    char marker_name[sizeof("raft:") + SHERD_NS_NAME_SIZE];
};

/* The owner sets the first member and zeroes the rest. */
struct sherd_targets {
    struct sherd_site *site;
    struct sherd_planned_target list[SHERD_NS_MAX]; /* by place in the archive */
    bool has_accounts;                              /* the ledger is being restored */
    struct sherd_ns present[SHERD_NS_MAX];
    size_t present_count;
};

/* Fails unless all that are chosen can be restored. It changes nothing. */
[[nodiscard]] int sherd_targets_check(struct sherd_targets *t,
                                      const struct sherd_archive_reader *archive);

/* Makes them exist and be empty. Their limits are lifted, since values may be older than a limit,
 * and the archive may have several versions of a key. */
[[nodiscard]] int sherd_targets_prepare(struct sherd_targets *t,
                                        const struct sherd_archive_reader *archive);

/* Deletes what was restored so far. */
[[nodiscard]] int sherd_targets_empty(struct sherd_targets *t);

/* Fails if another restore has taken one of them over. */
[[nodiscard]] int sherd_targets_confirm(struct sherd_targets *t);

/* Sets all rules, limits included. */
[[nodiscard]] int sherd_targets_set_rules(struct sherd_targets *t,
                                          const struct sherd_archive_reader *archive);

/* After this, a restore refuses them like any other namespace with keys. */
void sherd_targets_release(struct sherd_targets *t);

/* Instead of all the above: finds one namespace, or creates it with these rules. */
[[nodiscard]] int sherd_targets_provide(struct sherd_targets *t, const struct sherd_ns *wanted,
                                        uint32_t *number);

#endif
