/* segments.h - the segment files of a store, and how much of each the records still name.
 *
 * Every byte that the store appends gets the next address, and no committed one is used again. A
 * segment holds the bytes from one address on, and its file is named after that. Only the last
 * segment grows. This module knows nothing of what the bytes mean (shard.h does).
 *
 * The counts of live bytes are kept in memory only, and are made from the records at each start.
 * They change when a turn is committed, so a segment without live bytes can always be removed.
 * Functions return 0 or a negative errno, unless they say otherwise. */
#ifndef SHERD_SERVER_STORE_LMDB_SEGMENTS_H
#define SHERD_SERVER_STORE_LMDB_SEGMENTS_H

#include <stddef.h>
#include <sys/uio.h>

#include "coord/base/bytes.h"
#include "coord/base/limits.h"
#include "server/store/lmdb/folder.h"

enum { SHERD_SEGMENT_READERS = 128 }; /* descriptors that stay open for reading, at most */

/* The live bytes of one partition in one segment, which a drop makes dead all at once. */
struct sherd_segment_share {
    uint32_t bytes;
    uint16_t partition;
};

struct sherd_segment {
    uint64_t start, size;
    uint64_t disk_bytes; /* less than `size` if the file has holes, or lacks the tail */
    uint64_t live_bytes;
    uint64_t compacted_us;              /* when a compaction last reached its end; 0: never */
    struct sherd_segment_share *shares; /* ascending by partition */
    uint32_t share_count, share_capacity;
};

/* Bytes that a record began or ceased to name in this turn. */
struct sherd_segment_change {
    uint64_t address;
    int32_t bytes; /* negative if they are dead now */
    uint16_t partition;
};

struct sherd_segments {
    const struct sherd_lmdb_folder *folder;
    struct sherd_segment *list; /* ascending; the last one is open, and may have no file yet */
    size_t count, capacity;
    uint64_t disk_bytes, live_bytes; /* of all */
    uint64_t died_bytes;             /* that have ever ceased to be live */

    struct sherd_segment_change *changes;
    size_t change_count, change_capacity;
    bool dropped[SHERD_PARTITIONS], has_dropped; /* in this turn, before those changes */

    int writer;       /* descriptor of the open segment, or -1 */
    bool is_named;    /* its name is durable */
    bool is_unsynced; /* some of its bytes are not */
    struct {
        uint64_t start; /* 0: this one is not in use */
        int fd;
    } readers[SHERD_SEGMENT_READERS];
    unsigned next_reader;
};

void sherd_segments_init(struct sherd_segments *s, const struct sherd_lmdb_folder *folder);
void sherd_segments_fini(struct sherd_segments *s);

/* Lists and syncs the files, and opens a new segment at the address `end`. Whatever the files hold
 * from there on was never committed, and is removed. */
int sherd_segments_open(struct sherd_segments *s, uint64_t end);

/* Removes all segment files of a folder that is locked. */
int sherd_segments_remove_all(const char *directory);

static inline struct sherd_segment *sherd_segments_last(const struct sherd_segments *s)
{
    return &s->list[s->count - 1];
}

/* Returns the segment that has all of these bytes, or NULL if its file is missing or too short. */
struct sherd_segment *sherd_segments_find(const struct sherd_segments *s, uint64_t address,
                                          uint64_t size);

/* Reading */

/* Returns -ENOENT if the file is missing or too short, -ENOMEM if there is no memory or descriptor,
 * and -EIO for any other error. The `count` parts are filled in order. */
int sherd_segments_read(struct sherd_segments *s, uint64_t address, const struct iovec *parts,
                        int count);

/* Asks the disk for these bytes without waiting for them. */
void sherd_segments_prefetch(struct sherd_segments *s, uint64_t address, uint64_t size);

/* Writing. The caller keeps the `size` of the open segment. */

int sherd_segments_write(struct sherd_segments *s, uint64_t address, struct sherd_bytes bytes);

/* Makes the open segment durable, with its name. */
int sherd_segments_sync(struct sherd_segments *s);

/* Cuts the file of the open segment off at this address. */
void sherd_segments_truncate(struct sherd_segments *s, uint64_t address);

/* Opens the next segment. All of the present one must be durable and committed. */
int sherd_segments_begin_next(struct sherd_segments *s);

/* Gives the whole blocks among these dead bytes back to the file system. */
void sherd_segments_punch(struct sherd_segments *s, uint64_t address, uint64_t size);

/* Removes a segment that is not the last and has no live bytes. Pointers to segments end. */
int sherd_segments_remove(struct sherd_segments *s, size_t index);

/* Counting */

/* Counts bytes that a committed record names. Returns -ENOENT if no segment has them. */
int sherd_segments_count(struct sherd_segments *s, struct sherd_segment_change change);

/* Makes sure that the changes of one record of this partition can be noted without fail. */
int sherd_segments_reserve(struct sherd_segments *s, uint16_t partition);

void sherd_segments_note(struct sherd_segments *s, struct sherd_segment_change change);
void sherd_segments_note_drop(struct sherd_segments *s, uint16_t partition);

/* Counts what was noted in a turn that is committed, or forgets that of one that is undone. */
void sherd_segments_keep(struct sherd_segments *s);
void sherd_segments_undo(struct sherd_segments *s);

#endif
