/* space.h - how much more a store on disk can take.
 *
 * It measures the free space of the file system and of the data file, and what the store's files
 * take of their limit. It also keeps the headroom allocated (docs/storage.md), and limits the
 * housekeeping of a turn to what fits. Those who write add to `put_bytes`. */
#ifndef SHERD_SERVER_STORE_LMDB_SPACE_H
#define SHERD_SERVER_STORE_LMDB_SPACE_H

#include "server/store/lmdb/env.h"
#include "server/store/lmdb/metadata.h"
#include "server/store/lmdb/segments.h"

enum {
    SHERD_LMDB_HEADROOM_BYTES = 3 << 20, /* at most, besides the space for a map */
    SHERD_LMDB_CHANGE_BYTES = 16 << 10,  /* that the change of a record may write: four pages */
};

struct sherd_lmdb_space {
    const struct sherd_lmdb_env *env;
    const struct sherd_lmdb_note *map; /* the cluster map as it is saved now */
    const struct sherd_segments *segments;
    uint64_t limit_bytes; /* for all files together; 0: there is none */
    bool *is_deleted;     /* receives whether the file has lost its name */
    unsigned chores_max;  /* lower after a fault, which chores may have caused */

    /* As of the last measurement. */
    uint64_t asked_us;          /* 0: it is to be asked at once */
    uint64_t system_bytes;      /* all that the file system can hold */
    uint64_t system_free_bytes; /* as far as the file can be mapped */
    uint64_t segment_bytes;     /* that the segments take */
    uint64_t file_bytes;        /* that the data file takes, up to its last page */
    uint64_t file_free_bytes;   /* of pages that are not in use, and of the headroom */
    uint64_t headroom_bytes;    /* the part of those that lies behind the last page */
    uint64_t record_bytes;      /* of the pages of `records` */
    uint64_t other_bytes;       /* of the pages of `notes` and `shards` */
    uint64_t put_bytes;         /* since it was asked */
    uint64_t
        copy_bytes; /* the part of those that is only an allowance for pages that LMDB copies */
    uint64_t allocated_to; /* offset in the file: where the headroom ends */
};

void sherd_lmdb_space_init(struct sherd_lmdb_space *space, const struct sherd_lmdb_env *env,
                           const struct sherd_lmdb_note *map, const struct sherd_segments *segments,
                           bool *is_deleted);

/* Measures again, unless the last figures are recent. It needs a transaction. */
void sherd_lmdb_space_measure(struct sherd_lmdb_space *space);

/* Returns the bytes by which the databases can grow. The limit does not count here, because
 * deletes, maps and housekeeping must go on beyond it. */
uint64_t sherd_lmdb_space_left(const struct sherd_lmdb_space *space);

/* Returns the bytes that new shards may take, inline or `in_segments`. */
uint64_t sherd_lmdb_space_for_values(const struct sherd_lmdb_space *space, bool in_segments,
                                     bool use_reserve);

/* Whether new values are refused, or soon will be. */
bool sherd_lmdb_space_is_short(const struct sherd_lmdb_space *space);

/* Whether the file system has room for housekeeping to write a copy of so many bytes. */
bool sherd_lmdb_space_can_move(const struct sherd_lmdb_space *space, uint64_t bytes);

/* Sets bytes_max and bytes_soft_max. What is dead in the files counts as free. */
void sherd_lmdb_space_capacity(const struct sherd_lmdb_space *space, struct sherd_store_stats *out);

/* Returns the part of what is left that writes and idle merges must leave for the next map. */
uint64_t sherd_lmdb_space_for_map(const struct sherd_lmdb_space *space);

/* Returns how many keys a turn may merge or clean, besides those that requests change. */
unsigned sherd_lmdb_space_chores(const struct sherd_lmdb_space *space);

/* Asks the file system whether it is full, or would be with so many bytes more. */
bool sherd_lmdb_space_is_exhausted(const struct sherd_lmdb_space *space, uint64_t more_bytes);

/* After a commit: renews the headroom, and allows more chores again. */
void sherd_lmdb_space_committed(struct sherd_lmdb_space *space);

/* After a turn has failed. */
void sherd_lmdb_space_failed(struct sherd_lmdb_space *space);

#endif
