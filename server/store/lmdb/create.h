/* create.h - builds a data file: an empty one, or one that is salvaged from a damaged file.
 *
 * The file is built under another name, and replaces the old one only when it is complete and on
 * the disk. The environment is closed before and after. Results are 0 or a negative errno. */
#ifndef SHERD_SERVER_STORE_LMDB_CREATE_H
#define SHERD_SERVER_STORE_LMDB_CREATE_H

#include "server/store/lmdb/turn.h"

int sherd_lmdb_create_empty(struct sherd_lmdb_turn *t);

/* Copies the intact partitions of the file `fd`, which it borrows, and marks the others as damaged
 * in the totals. Returns -EUCLEAN if nothing can be saved. */
int sherd_lmdb_create_salvaged(struct sherd_lmdb_turn *t, int fd);

#endif
