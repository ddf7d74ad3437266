/* segments.h - the list of a store's segments, and how much of each is still needed.
 *
 * Every byte that the store appends gets the next address. A segment holds the bytes from one
 * address on, and only the last one grows. Nothing here waits for the disk. */
#ifndef SHERD_SERVER_STORE_DISK_SEGMENTS_H
#define SHERD_SERVER_STORE_DISK_SEGMENTS_H

#include <stddef.h>
#include <stdint.h>

enum { SHERD_DISK_DESCRIPTORS = 128 }; /* that stay open for reading, at most */

struct sherd_disk_segment {
    uint64_t start, end;
    uint64_t first;      /* the blocks before this address were given back to the file system */
    uint64_t live_bytes; /* what its live shards would take if they were moved (totals.h) */
    uint64_t rest_us;    /* no compaction before then */
    bool is_emptied;     /* all live shards were moved, whatever `live_bytes` says */
    bool is_doomed;      /* the checkpoint in progress does not list it */
    int fd;              /* or -1 */
};

/* All zero is empty. */
struct sherd_disk_segments {
    struct sherd_disk_segment *list; /* ascending */
    size_t count, capacity;
    uint64_t opened[SHERD_DISK_DESCRIPTORS]; /* the starts of those that may have a descriptor */
    unsigned next_opened;
};

void sherd_disk_segments_fini(struct sherd_disk_segments *s);

/* Appends one that is above all others. Returns 0 or -ENOMEM. Pointers to segments end. */
[[nodiscard]] int sherd_disk_segments_add(struct sherd_disk_segments *s, uint64_t start,
                                          uint64_t end);

static inline struct sherd_disk_segment *
sherd_disk_segments_last(const struct sherd_disk_segments *s)
{
    return &s->list[s->count - 1];
}

/* The first segment that ends above the address, or else the last one. */
struct sherd_disk_segment *sherd_disk_segments_from(const struct sherd_disk_segments *s,
                                                    uint64_t address);

/* The segment that has the address, or null. */
struct sherd_disk_segment *sherd_disk_segments_find(const struct sherd_disk_segments *s,
                                                    uint64_t address);

/* Whether nothing in it is needed once a checkpoint has passed it. */
static inline bool sherd_disk_segment_is_dead(const struct sherd_disk_segment *segment)
{
    return segment->live_bytes == 0 || segment->is_emptied;
}

/* Takes over a descriptor that was opened for reading the segment at `start`. */
void sherd_disk_segments_keep_open(struct sherd_disk_segments *s, uint64_t start, int fd);

/* Closes the descriptor of a segment, if it has one. */
void sherd_disk_segment_close(struct sherd_disk_segment *segment);

/* Takes the doomed ones off the list. */
void sherd_disk_segments_remove_doomed(struct sherd_disk_segments *s);

/* Forgets all that lies at this address or above. The last segment may become empty. */
void sherd_disk_segments_cut(struct sherd_disk_segments *s, uint64_t end);

/* What all of them take of the disk, without compression. */
uint64_t sherd_disk_segments_bytes(const struct sherd_disk_segments *s);

#endif
