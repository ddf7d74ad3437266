/* clean.h - deletes the records of dropped partitions, a little in each turn.
 *
 * A drop only raises the partition's generation, so what is deleted here is invisible already. */
#ifndef SHERD_SERVER_STORE_LMDB_CLEAN_H
#define SHERD_SERVER_STORE_LMDB_CLEAN_H

#include "server/store/lmdb/env.h"
#include "server/store/lmdb/format/check.h"
#include "server/store/lmdb/shift.h"

/* Ready for use once the two pointers are set and the rest is zero. */
struct sherd_lmdb_cleaner {
    struct sherd_lmdb_env *env;
    const struct sherd_lmdb_totals *totals; /* for the generation of each partition */
    bool dirt[SHERD_PARTITIONS];            /* there may be records of an older generation */
    struct sherd_lmdb_shift shift;
};

/* Notes that a partition was dropped. */
void sherd_lmdb_cleaner_add(struct sherd_lmdb_cleaner *c, uint16_t partition);

/* Has the records of all partitions examined again, after a start or a turn that was undone. */
void sherd_lmdb_cleaner_restart(struct sherd_lmdb_cleaner *c);

/* Handles at most `left` keys in the present transaction. The result is LMDB's. */
int sherd_lmdb_cleaner_step(struct sherd_lmdb_cleaner *c, unsigned left);

#endif
