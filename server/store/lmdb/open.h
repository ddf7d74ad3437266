/* open.h - brings the contents of a directory into use when a store starts.
 *
 * LMDB trusts its file, so the file is checked before LMDB sees it. A missing file is created, and
 * a damaged one is salvaged. */
#ifndef SHERD_SERVER_STORE_LMDB_OPEN_H
#define SHERD_SERVER_STORE_LMDB_OPEN_H

#include "server/store/lmdb/turn.h"

/* Opens the environment of `t` in `folder`, which is locked, and loads the metadata. The results
 * are those of sherd_store_lmdb_open(). Sets *was_salvaged if the file was damaged. */
int sherd_lmdb_open(struct sherd_lmdb_folder *folder, struct sherd_lmdb_turn *t,
                    bool *was_salvaged);

#endif
