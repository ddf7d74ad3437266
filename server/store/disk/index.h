/* index.h - the index of a store on disk, as of its last checkpoint: a RocksDB database.
 *
 * It changes only by whole sorted files, each of which becomes durable and visible in one step. So
 * it needs neither RocksDB's log nor its write buffers, and a failed write leaves it readable.
 *
 * Any thread may read it through a reader of its own. One thread at a time may call the functions
 * that write. Errors are -EUCLEAN for damage, -ENOSPC, -EMFILE and -EIO. */
#ifndef SHERD_SERVER_STORE_DISK_INDEX_H
#define SHERD_SERVER_STORE_DISK_INDEX_H

#include "server/store/disk/buffer.h"
#include "server/store/disk/folder.h"
#include "server/store/disk/keys.h"

struct sherd_disk_index;

/* Opens it without changing any file; the first write makes it writable. With `is_new`, it first
 * removes what is there and creates an empty one. Close *out even if this fails. */
int sherd_disk_index_open(const struct sherd_disk_folder *folder, bool is_new,
                          struct sherd_disk_index **out);
void sherd_disk_index_close(struct sherd_disk_index *x);

/* Bounds the cache of its blocks, which holds the filters and the files' own indexes too. */
void sherd_disk_index_limit(struct sherd_disk_index *x, uint64_t bytes);

/* What its files take. It may wait for the disk. */
uint64_t sherd_disk_index_bytes(struct sherd_disk_index *x);

/* Whether damage was met since the last salvage. */
bool sherd_disk_index_is_damaged(const struct sherd_disk_index *x);

/* ---- reading ---- */

/* Set `index`, and zero the rest. From its first use until it is released, a reader keeps the index
 * from being opened again, and its seeks may not see newer files. */
struct sherd_disk_reader {
    struct sherd_disk_index *index;
    bool is_impatient; /* it returns -EINPROGRESS instead of waiting for the disk */

    bool is_holding;
    struct rocksdb_pinnableslice_t *value;
    struct sherd_disk_cursor *cursor;
};

void sherd_disk_reader_release(struct sherd_disk_reader *r);

/* The value is empty if there is none. Views last until the reader's next call. */
int sherd_disk_reader_get(struct sherd_disk_reader *r, struct sherd_bytes key,
                          struct sherd_bytes *value);

/* Finds the first key that is not below `from`, in its range (keys.h). Returns 1, or 0 if there is
 * none. Ascending seeks that pass one key at a time are quick. */
int sherd_disk_reader_seek(struct sherd_disk_reader *r, struct sherd_bytes from,
                           struct sherd_bytes *key, struct sherd_bytes *value);

/* As a seek to just behind the key that the last one found. */
int sherd_disk_reader_next(struct sherd_disk_reader *r, struct sherd_bytes *key,
                           struct sherd_bytes *value);

/* ---- writing ---- */

/* Keys are put in ascending order, and an empty value deletes. Removing deletes the older keys from
 * `from` up to, but without, `to`; seeks may still find them. A failure is kept for
 * sherd_disk_index_finish(), which adds all of it to the index, or nothing. */
void sherd_disk_index_put(struct sherd_disk_index *x, struct sherd_bytes key,
                          struct sherd_bytes value);
void sherd_disk_index_remove(struct sherd_disk_index *x, struct sherd_bytes from,
                             struct sherd_bytes to);
int sherd_disk_index_finish(struct sherd_disk_index *x);

/* Has RocksDB merge all files in the background, which frees the space of deleted keys. */
void sherd_disk_index_compact(struct sherd_disk_index *x);

/* Replaces a damaged index by a new one. `copy` reads the old one and writes to the new one. */
int sherd_disk_index_salvage(struct sherd_disk_index *x,
                             int (*copy)(void *context, struct sherd_disk_reader *from,
                                         struct sherd_disk_index *to),
                             void *context);

#endif
