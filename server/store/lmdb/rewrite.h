/* rewrite.h - replaces the data file by a copy that has only what is live.
 *
 * LMDB never gives pages back, so this is how the file shrinks. It is also how a store of format 4,
 * which has its shards in the data file, gets segments. The copy is checked before it takes the old
 * file's place, and until then the old file is not changed.
 *
 * All changes must be committed. Results are 0 or a negative errno. */
#ifndef SHERD_SERVER_STORE_LMDB_REWRITE_H
#define SHERD_SERVER_STORE_LMDB_REWRITE_H

#include "server/store/lmdb/turn.h"

/* Shrinks the file if most of it is unused. The node stands still meanwhile, so unless the store
 * `is_starting` this is done only if little is live. A failure is harmless, or sets `broken`. */
void sherd_lmdb_shrink_if_due(struct sherd_lmdb_turn *t, bool is_starting);

/* Turns an open store of format 4 into one of the present format, which must then be checked and
 * opened anew. After a failure it is as it was. */
int sherd_lmdb_upgrade(struct sherd_lmdb_turn *t);

#endif
