/* lmdb.h - the store on disk, which sherd_store_lmdb_open() of store.h opens.
 *
 * lmdb.c reads and changes records, and owns one of each module below. A module calls only those
 * that follow it in this list:
 *
 *   open.h      checks the directory when the store starts
 *   create.h    builds an empty or a salvaged data file
 *   rewrite.h   shrinks the data file, or upgrades it
 *   turn.h      commits or undoes the changes of a turn
 *   prefetch.h  has the disk read many pages at once
 *   clean.h     deletes what dropped partitions left behind
 *   compact.h   frees the dead bytes of segments
 *   shard.h     large shards, which are appended to segments
 *   journal.h   records, and their recent changes
 *   space.h     free space and headroom
 *   segments.h  the segment files, and their live bytes
 *   metadata.h  node metadata, and the totals of each partition
 *   env.h       the LMDB environment, its transaction and its fault state
 *   folder.h    the directory and its small files
 *   format/     the bytes of the file, and the check that reads them without LMDB
 *
 * The server uses only store.h. This header is for tests that damage or inspect an open store. */
#ifndef SHERD_SERVER_STORE_LMDB_LMDB_H
#define SHERD_SERVER_STORE_LMDB_LMDB_H

#include "server/store/lmdb/shard.h"
#include "server/store/lmdb/turn.h"
#include "server/store/store.h"

extern const struct sherd_store_ops sherd_lmdb_ops;

/* `s` must be a store on disk. */
struct sherd_lmdb_turn *sherd_lmdb_turn_of(struct sherd_store *s);

#endif
