/* compact.h - gives the dead bytes of segments back to the file system.
 *
 * A segment without live bytes is removed. From one with many dead bytes, the live shards are moved
 * to the open segment, a portion in each turn. Moving needs free space before it gives any. So
 * where space is short, the dead bytes are also punched out of the file as they are passed.
 *
 * Nothing is removed or punched before the commit that makes it dead. */
#ifndef SHERD_SERVER_STORE_LMDB_COMPACT_H
#define SHERD_SERVER_STORE_LMDB_COMPACT_H

#include "server/store/lmdb/journal.h"
#include "server/store/lmdb/shard.h"

enum { SHERD_LMDB_HOLES_MAX = 64, SHERD_LMDB_WINDOW_BYTES = 32 << 10 };

/* Ready for use once the four pointers are set and the rest is zero. */
struct sherd_lmdb_compactor {
    struct sherd_lmdb_metadata *metadata;
    struct sherd_lmdb_space *space;
    struct sherd_lmdb_journal *journal;
    struct sherd_lmdb_shards *shards;

    uint64_t surveyed_us, surveyed_died_bytes; /* as of the last look at all segments */
    bool has_empty;                            /* some segment may have no live bytes */
    uint64_t next, end;    /* the addresses that are left of the segment in hand; equal: none is */
    uint64_t excess_bytes; /* of dead ones, beyond those of the segments chosen in this turn */
    bool has_passed;       /* one was passed to its end in this turn */
    bool is_punching;
    struct {
        uint64_t address, size;
    } holes[SHERD_LMDB_HOLES_MAX]; /* dead once this turn is committed */
    unsigned hole_count;
    struct sherd_lmdb_shift shift;

    uint64_t window_address, window_size;
    uint8_t window[SHERD_LMDB_WINDOW_BYTES];
};

/* Moves a portion in the present transaction. `is_idle` says that no record has been changed for a
 * while. The result is LMDB's, or a negative errno. */
int sherd_lmdb_compactor_step(struct sherd_lmdb_compactor *c, bool is_idle);

/* Frees what is dead. All changes must be committed. */
void sherd_lmdb_compactor_release(struct sherd_lmdb_compactor *c);

/* Forgets the segment in hand, after a turn was undone. */
void sherd_lmdb_compactor_undo(struct sherd_lmdb_compactor *c);

#endif
