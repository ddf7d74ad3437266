/* move.h - moves the keeper's state from a folder to etcd, so that it never counts in both.
 *
 * The holder of the folder's lease marks the folder as moved, and from then on no record changes
 * there. Any server can then finish: it creates the records in etcd, the map last, and sets the
 * folder's map aside. So a crash between any two steps loses nothing. */
#ifndef SHERD_SERVER_LEASE_MOVE_H
#define SHERD_SERVER_LEASE_MOVE_H

#include "server/lease/lease.h"

/* `from` is a folder whose lease the caller holds. This checks that `to` has no map and may be
 * written, and marks `from`, whose renewals and swaps return -ESTALE afterwards. -EEXIST: `to` has
 * a map; -EBUSY: another server holds its lease. sherd_lease_error(from) words every failure. */
int sherd_lease_move_begin(struct sherd_lease *from, struct sherd_lease *to, uint16_t node);

/* For any server that sees `from` with both has_moved and has_map. The caller holds neither lease
 * afterwards, and campaigns in `to` as usual. -EBUSY: another server is at it; -EEXIST: `to` has
 * the map of another cluster. sherd_lease_error(from) words every failure. */
int sherd_lease_move_finish(struct sherd_lease *from, struct sherd_lease *to, uint16_t node);

#endif
