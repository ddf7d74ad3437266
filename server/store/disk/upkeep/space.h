/* space.h - how much more a store on disk can take.
 *
 * A worker measures the file system and the index now and then, and keeps the headroom allocated
 * (docs/storage.md). What was appended since then is added to those figures. The store's own files
 * count with their sizes, so a file system that compresses them only has more free space. */
#ifndef SHERD_SERVER_STORE_DISK_UPKEEP_SPACE_H
#define SHERD_SERVER_STORE_DISK_UPKEEP_SPACE_H

#include "server/store/disk/state.h"

struct sherd_disk_measurement {
    uint64_t system_bytes, free_bytes; /* of the file system */
    uint64_t index_bytes, segment_bytes, headroom_bytes;
    uint64_t appended_bytes; /* of the log, as far as they were written */
    bool is_deleted;         /* somebody has removed the store's files */
};

/* Set the first two, and zero the rest. */
struct sherd_disk_space {
    struct sherd_disk_job job;
    struct sherd_disk_state *state;
    uint64_t limit_bytes; /* for all files together; 0: there is none */

    struct sherd_disk_measurement last, next;
    uint64_t began_us, began_at; /* of the last measurement: the time, and the durable end */
};

/* Starts a measurement if one is due. The first one is taken in this call. */
void sherd_disk_space_step(struct sherd_disk_space *space, uint64_t now_us);

/* The bytes that new shards may take. */
uint64_t sherd_disk_space_for_values(const struct sherd_disk_space *space, bool use_reserve);

/* The bytes that deletes and compaction may take. The limit does not count for them. */
uint64_t sherd_disk_space_for_upkeep(const struct sherd_disk_space *space);

/* Whether new values are refused, or soon will be. */
bool sherd_disk_space_is_short(const struct sherd_disk_space *space);

/* Sets bytes_max and bytes_soft_max. What is dead in the files counts as free. */
void sherd_disk_space_capacity(const struct sherd_disk_space *space, struct sherd_store_stats *out);

#endif
