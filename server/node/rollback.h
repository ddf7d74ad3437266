/* rollback.h - keeps a server from serving a store that was rolled back (serial.h), or that another
 * store has replaced (PROTOCOL 7.11). Its state is part of the node metadata. */
#ifndef SHERD_SERVER_NODE_ROLLBACK_H
#define SHERD_SERVER_NODE_ROLLBACK_H

#include "server/node/metadata.h"

/* Between turns: takes in what the keeper and the other nodes have said of the store. 0, or the
 * service must end, which is logged with `state_dir`. -EPERM: the store was rolled back, which is
 * recorded in it. -EREMCHG: it was replaced, and is to be opened again with a new incarnation. */
int sherd_rollback_check(struct sherd_metadata *m, const char *state_dir);

#endif
