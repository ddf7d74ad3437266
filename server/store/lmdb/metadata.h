/* metadata.h - the database `notes`: the node metadata, and the totals of each partition.
 *
 * Both are held in memory twice, as of now and as of the last sync, so that a turn can be undone.
 * format/check.h describes the bytes. Functions that read or write the database need a transaction,
 * and return LMDB's result or a negative errno. */
#ifndef SHERD_SERVER_STORE_LMDB_METADATA_H
#define SHERD_SERVER_STORE_LMDB_METADATA_H

#include "server/store/lmdb/env.h"
#include "server/store/lmdb/format/check.h"

/* One item of the node metadata. It owns its bytes; if `data` is NULL, none was saved. */
struct sherd_lmdb_note {
    uint8_t *data;
    size_t size;
};

struct sherd_lmdb_metadata {
    struct sherd_lmdb_env *env;
    struct sherd_lmdb_totals now, synced;
    struct sherd_lmdb_note note_now[SHERD_NOTES], note_synced[SHERD_NOTES];
    bool touched[SHERD_PARTITIONS]; /* the totals differ from those in the database */
};

/* `meta` is all zero. */
void sherd_lmdb_metadata_init(struct sherd_lmdb_metadata *meta, struct sherd_lmdb_env *env);
void sherd_lmdb_metadata_fini(struct sherd_lmdb_metadata *meta);

/* Reads the node metadata, after the check has filled `now`. Returns 0 or a negative errno. */
int sherd_lmdb_metadata_load(struct sherd_lmdb_metadata *meta);

/* Replaces an item of at most SHERD_LMDB_PIECES_MAX pieces. It takes `copy` only on success. */
int sherd_lmdb_metadata_save(struct sherd_lmdb_metadata *meta, enum sherd_store_note note,
                             struct sherd_lmdb_note copy);

/* Writes the totals that have changed, and the number of the transaction. A commit must follow. */
int sherd_lmdb_metadata_put_totals(struct sherd_lmdb_metadata *meta);

/* Notes which format the file has. */
int sherd_lmdb_metadata_put_format(struct sherd_lmdb_metadata *meta);

/* Writes one piece of an item, and its copy. */
int sherd_lmdb_metadata_put_piece(struct sherd_lmdb_metadata *meta, uint8_t note, uint32_t piece,
                                  struct sherd_bytes bytes);

/* Writes any key of the database, with the CRC of its bytes. */
int sherd_lmdb_metadata_put(struct sherd_lmdb_metadata *meta, struct sherd_bytes key,
                            struct sherd_bytes bytes);

/* After a commit, makes the present state the one to return to. */
void sherd_lmdb_metadata_keep(struct sherd_lmdb_metadata *meta);

/* Returns to the state of the last sync. */
void sherd_lmdb_metadata_undo(struct sherd_lmdb_metadata *meta);

static inline struct sherd_stored_name sherd_lmdb_name(const struct sherd_lmdb_totals *totals,
                                                       uint16_t partition, uint64_t hash)
{
    return (struct sherd_stored_name){partition, totals->parts[partition].generation, hash};
}

static inline bool sherd_lmdb_is_dropped(const struct sherd_lmdb_totals *totals,
                                         struct sherd_stored_name name)
{
    return name.generation < totals->parts[name.partition].generation;
}

#endif
