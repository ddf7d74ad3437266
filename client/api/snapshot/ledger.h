/* ledger.h - keeps the report of a backup, a check or a restore, and tells the caller's callbacks.
 * All three count the same records in the same way, so their reports can be compared.
 *
 * Within this folder, a function that has set a failure as the outcome returns -ECANCELED. */
#ifndef SHERD_CLIENT_API_SNAPSHOT_LEDGER_H
#define SHERD_CLIENT_API_SNAPSHOT_LEDGER_H

#include <sherd/backup.h>

#include "client/api/snapshot/archive.h"
#include "client/api/snapshot/key_set.h"

/* Set the first two members and zero the rest. */
struct sherd_ledger {
    const struct sherd_archive_options *options;
    struct sherd_archive_report *report;
    bool is_in_changes;
    struct sherd_key_set lost; /* until sherd_ledger_end() */
    bool names_objects; /* the archive has a LOST_OBJECT for the lost records of each object */
};

/* `ns` is the name of the record's namespace, if it has one. */
void sherd_ledger_count(struct sherd_ledger *t, const struct sherd_archive_record *record,
                        const char *ns);

__attribute__((format(printf, 3, 4))) void
sherd_ledger_notice(const struct sherd_ledger *t, const char *ns, const char *format, ...);

/* Sets the outcome and the error, and returns -ECANCELED. */
__attribute__((format(printf, 3, 4))) int
sherd_ledger_fail(struct sherd_ledger *t, enum sherd_outcome outcome, const char *format, ...);

/* Passes on a negative `rc`, and fails for an outcome other than OK. `ns` may be NULL. */
int sherd_ledger_check(struct sherd_ledger *t, int rc, enum sherd_outcome outcome, const char *ns);

/* The same for the outcome of a write. After FULL, the error names the limit. */
int sherd_ledger_check_write(struct sherd_ledger *t, int rc, struct sherd_client *c,
                             const struct sherd_op *write);

/* Completes the report, and returns what the public function is to return. */
int sherd_ledger_end(struct sherd_ledger *t, int rc);

/* Whether the options name this namespace, or none at all. */
bool sherd_ledger_is_chosen(const struct sherd_ledger *t, const char *ns);

/* Fails unless each name of the options is in the list. `is_left_out` goes with the list, and may
 * be NULL. `where` is "cluster" or "archive". */
int sherd_ledger_check_names(struct sherd_ledger *t, const struct sherd_ns *list, size_t count,
                             const bool *is_left_out, const char *where);

/* Runs an operation that may be repeated, until its outcome is one that will not pass. The caller
 * judges that. Returns 0 or a negative errno. */
int sherd_run_patiently(struct sherd_client *c, struct sherd_op *op);

/* Whether an operation with this outcome is worth another try. */
static inline bool sherd_outcome_may_pass(enum sherd_outcome outcome)
{
    return outcome == SHERD_NO_QUORUM || outcome == SHERD_TIMEOUT || outcome == SHERD_UNCERTAIN;
}

#endif
