/* reinstate.h - gives a cluster the settings, pools, users and ledger of an archive.
 *
 * What the cluster already has stays, because it is newer or belongs to this cluster's hosts, and a
 * notice says so if it differs. So each function can be repeated. All return 0 or a negative errno.
 */
#ifndef SHERD_CLIENT_API_SNAPSHOT_RESTORE_REINSTATE_H
#define SHERD_CLIENT_API_SNAPSHOT_RESTORE_REINSTATE_H

#include "client/api/snapshot/restore/leftovers.h"
#include "client/api/snapshot/state.h"

/* The settings and the pools. */
[[nodiscard]] int sherd_reinstate_layout(struct sherd_site *site, const struct sherd_state *state);

[[nodiscard]] int sherd_reinstate_users(struct sherd_site *site, const struct sherd_state *state);

/* Has the accountant create the ledger's namespace and leave it alone, unless the cluster has a
 * ledger. *is_free says whether the archive's may be written now. */
[[nodiscard]] int sherd_reinstate_begin_accounts(struct sherd_site *site, bool *is_free);

/* Has the accountant continue the ledger that was written. */
[[nodiscard]] int sherd_reinstate_end_accounts(struct sherd_site *site,
                                               const struct sherd_state *state);

#endif
