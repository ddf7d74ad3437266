/* totals.h - what a store on disk counts of its records. Pure.
 *
 * Every change of records is counted when it is made, replayed or undone. A checkpoint saves the
 * counts, so that no start has to read the records. */
#ifndef SHERD_SERVER_STORE_DISK_TOTALS_H
#define SHERD_SERVER_STORE_DISK_TOTALS_H

#include "server/store/disk/buffer.h"
#include "server/store/disk/keys.h"
#include "server/store/disk/record.h"
#include "server/store/disk/segments.h"
#include "server/store/summary.h"
#include "server/store/undecided.h"

enum sherd_disk_count : uint8_t {
    SHERD_DISK_KEYS,
    SHERD_DISK_INDEX_BYTES, /* of the records in the index, without compression */
    SHERD_DISK_LOG_BYTES,   /* the sum of sherd_disk_shard_cost() */
    SHERD_DISK_SHARDS,
    SHERD_DISK_SHARD_BYTES,
    SHERD_DISK_UNDECIDED,
    SHERD_DISK_TOMBSTONES,
    SHERD_DISK_LOST,
};

enum { SHERD_DISK_COUNTS = 8, SHERD_DISK_PART_BYTES = 4 + 1 + 8 * (SHERD_DISK_COUNTS + 2) };

/* Of the present generation of a partition. */
struct sherd_disk_part {
    uint32_t generation;
    bool is_damaged; /* its records could not be kept, and it cannot be read until it is dropped */
    uint64_t counts[SHERD_DISK_COUNTS];
    struct sherd_summary summary;
};

/* All zero is empty. */
struct sherd_disk_totals {
    uint64_t counts[SHERD_DISK_COUNTS]; /* of all partitions */
    struct sherd_store_undecided undecided;
    struct sherd_disk_segments segments;
    uint16_t part_count; /* the partitions from here on were never used */
    struct sherd_disk_part parts[SHERD_PARTITIONS];
    /* The segments' counts leave out the generations below this one (upkeep/clean.h). */
    uint32_t cleaned[SHERD_PARTITIONS];
};

/* What moving a shard would write: the item, and about as much as the change of its record. So a
 * segment that only has what each shard needs is not worth compacting. */
uint64_t sherd_disk_shard_cost(size_t key_size, size_t shard_size);

/* Counts the records of one hash, or takes them away again if `times` is -1. */
void sherd_disk_totals_count(struct sherd_disk_totals *t, uint16_t partition,
                             struct sherd_bytes records, int times);

struct sherd_bytes sherd_disk_part_encode(const struct sherd_disk_part *part,
                                          uint8_t out[SHERD_DISK_PART_BYTES]);

/* Replaces a partition's counts by encoded ones. The segments' counts stay. */
void sherd_disk_totals_set_part(struct sherd_disk_totals *t, uint16_t partition,
                                struct sherd_bytes encoded);

void sherd_disk_totals_mark_damaged(struct sherd_disk_totals *t, uint16_t partition);

/* The state of a checkpoint: all of this but the doomed segments. The log goes on at the end of the
 * last segment. Decoding needs empty totals. Both return 0, -ENOMEM or -EUCLEAN. */
int sherd_disk_totals_encode(const struct sherd_disk_totals *t, uint64_t identity,
                             struct sherd_disk_buffer *out);
int sherd_disk_totals_decode(struct sherd_disk_totals *t, uint64_t identity,
                             struct sherd_bytes state);

#endif
