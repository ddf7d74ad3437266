/* space.h - how much more a store on disk can take.
 *
 * It measures the free space of the file system and of the file, and learns from ENOSPC which of
 * that is of no use. It also keeps the headroom allocated (docs/storage.md), and limits the
 * housekeeping of a turn to what fits. Those who write add to `put_bytes`. */
#ifndef SHERD_SERVER_STORE_LMDB_SPACE_H
#define SHERD_SERVER_STORE_LMDB_SPACE_H

#include "server/store/lmdb/env.h"
#include "server/store/lmdb/metadata.h"

enum { SHERD_LMDB_HEADROOM_BYTES = 3 << 20 }; /* at most, besides the space for a map */

struct sherd_lmdb_space {
    const struct sherd_lmdb_env *env;
    const struct sherd_lmdb_note *map; /* the cluster map as it is saved now */
    bool *is_deleted;                  /* receives whether the file has lost its name */
    unsigned chores_max;               /* lower after a fault, which chores may have caused */

    /* As of the last measurement. */
    uint64_t asked_us;          /* 0: it is to be asked at once */
    uint64_t system_bytes;      /* all that the file system can hold */
    uint64_t system_free_bytes; /* as far as the file can be mapped */
    uint64_t file_free_bytes;   /* of pages of the file that are not in use */
    uint64_t freed_bytes;       /* ... without those behind its last page: what LMDB searches */
    uint64_t useless_bytes;     /* so many free ones did not help when space was needed */
    uint64_t file_used_bytes;   /* of pages that are in use */
    uint64_t failed_at_bytes;   /* ... when space was needed */
    uint64_t put_bytes;         /* since it was asked */
    uint64_t allocated_to;      /* offset in the file: where the headroom ends */
};

void sherd_lmdb_space_init(struct sherd_lmdb_space *space, const struct sherd_lmdb_env *env,
                           const struct sherd_lmdb_note *map, bool *is_deleted);

/* Measures again, unless the last figures are recent. It needs a transaction. */
void sherd_lmdb_space_measure(struct sherd_lmdb_space *space);

/* Returns the bytes that fit into `single` pages, or else into consecutive ones. */
uint64_t sherd_lmdb_space_left(const struct sherd_lmdb_space *space, bool single);

/* Returns the part of that which writes and idle merges must leave for the next map. */
uint64_t sherd_lmdb_space_for_map(const struct sherd_lmdb_space *space);

/* Returns how many keys a turn may merge or clean, besides those that requests change. */
unsigned sherd_lmdb_space_chores(const struct sherd_lmdb_space *space);

/* Asks the file system whether it is full. */
bool sherd_lmdb_space_is_exhausted(const struct sherd_lmdb_space *space);

/* After a commit: renews the headroom, and allows more chores again. */
void sherd_lmdb_space_committed(struct sherd_lmdb_space *space);

/* After a turn has failed with the negative errno `rc`. */
void sherd_lmdb_space_failed(struct sherd_lmdb_space *space, int rc);

#endif
