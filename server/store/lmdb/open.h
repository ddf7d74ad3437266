/* open.h - brings the contents of a directory into use when a store starts.
 *
 * LMDB trusts its file, so the file is checked before LMDB sees it. A missing file is created,
 * a damaged one is salvaged, and one of the older format is upgraded. */
#ifndef SHERD_SERVER_STORE_LMDB_OPEN_H
#define SHERD_SERVER_STORE_LMDB_OPEN_H

#include "server/store/lmdb/turn.h"

/* Opens the environment of `t` in `folder`, which is locked, and loads the metadata. The results
 * are those of sherd_store_lmdb_open(). Sets `was_mended`, `forgotten` and `lacking` of the store.
 */
int sherd_lmdb_open(struct sherd_lmdb_folder *folder, struct sherd_lmdb_turn *t,
                    struct sherd_store *store);

#endif
