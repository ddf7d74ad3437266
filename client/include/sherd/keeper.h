/* keeper.h - moves the keeper's state from a folder to etcd. See docs/operations.md. */
#ifndef SHERD_KEEPER_H
#define SHERD_KEEPER_H

#include <sherd/sherd.h>

#ifdef __cplusplus
extern "C" {
#endif

enum { SHERD_KEEPER_REASON_SIZE = 512 }; /* with the closing zero */

/* Has the keeper move its state to the etcd that its server's configuration names. It waits like
 * sherd_run(), needs the role admin, and may be repeated. Returns 0 or a negative errno.
 *
 * OK: the state is in etcd, or the move has begun and the servers finish it by themselves.
 * CONFLICT: the keeper has not moved it, and `reason` says why; it is "" for every other outcome.
 * UNCERTAIN: the keeper did not answer, and may have begun. */
SHERD_API int sherd_keeper_migrate(struct sherd_client *c, enum sherd_outcome *outcome,
                                   char reason[SHERD_KEEPER_REASON_SIZE]);

#ifdef __cplusplus
}
#endif

#endif
