/* clean.h - takes the shards of dropped partitions out of their segments' counts.
 *
 * A drop only raises the partition's generation. Once a checkpoint has put all records of the older
 * one into the index, a worker reads them there. The next checkpoint saves the lower counts and
 * deletes those records in one step, so nothing is subtracted twice. */
#ifndef SHERD_SERVER_STORE_DISK_UPKEEP_CLEAN_H
#define SHERD_SERVER_STORE_DISK_UPKEEP_CLEAN_H

#include "server/store/disk/checkpoint.h"

/* Set `checkpoint`, and zero the rest. */
struct sherd_disk_cleaner {
    struct sherd_disk_job job;
    struct sherd_disk_checkpoint *checkpoint;

    struct sherd_disk_segments dead; /* a copy of the list, with the bytes that the worker finds */
    struct sherd_disk_name *names;   /* the generations that it reads */
    size_t count;
    int result;
    uint64_t rest_us;
};

/* Returns whether it waits for a checkpoint. */
bool sherd_disk_cleaner_step(struct sherd_disk_cleaner *c, uint64_t now_us);

#endif
