/* checkpoint.h - writes the changed keys to the index, so that the log before them is not replayed.
 *
 * A checkpoint freezes the active table between two groups. Once those before are durable, a worker
 * adds the table and the totals of that moment to the index in one step. It then removes the
 * segments that were dead at that moment; no segment is removed in any other way. A checkpoint that
 * fails is repeated until it succeeds. */
#ifndef SHERD_SERVER_STORE_DISK_CHECKPOINT_H
#define SHERD_SERVER_STORE_DISK_CHECKPOINT_H

#include "server/store/disk/state.h"

/* Set `state`, and zero the rest. */
struct sherd_disk_checkpoint {
    struct sherd_disk_job job;
    struct sherd_disk_state *state;

    uint64_t position; /* of the last one that succeeded: a replay begins there */
    uint64_t ended_us;
    int result;
    bool keeps_segments;      /* their counts are not complete yet */
    bool has_lost_order;      /* a salvage could not keep the ordered keys */
    uint64_t compacted_bytes; /* live in the index when it was last merged, or the most since */
    uint32_t removed[SHERD_PARTITIONS]; /* the index lacks the generations below this one */

    /* The one in progress. */
    uint64_t group, end, changes, frozen_us;
    struct sherd_disk_buffer totals, doomed;
    struct sherd_disk_frozen_part {
        uint32_t generation, cleaned;
        bool is_lost; /* by its salvage */
    } *parts;
    uint16_t part_count;
    bool must_compact, has_salvaged, is_order_lost;
};

void sherd_disk_checkpoint_fini(struct sherd_disk_checkpoint *c);

/* Takes the totals, the node metadata and the marks of damage from an index that was just opened.
 */
int sherd_disk_checkpoint_load(struct sherd_disk_checkpoint *c);

/* Marks the partitions that an earlier salvage has lost, unless they were dropped since. */
int sherd_disk_checkpoint_load_damage(struct sherd_disk_checkpoint *c);

/* Whether one would shorten the replay, give space back or salvage the index. */
bool sherd_disk_checkpoint_is_due(const struct sherd_disk_checkpoint *c, bool is_eager);

/* The open group must be empty, and no table frozen. Returns 0 or -ENOMEM. */
int sherd_disk_checkpoint_freeze(struct sherd_disk_checkpoint *c);

/* Starts the worker when it may. */
void sherd_disk_checkpoint_step(struct sherd_disk_checkpoint *c);

/* If the frozen table has changes of a group that has failed, it becomes the active one again. The
 * changes of the open group must be undone. */
void sherd_disk_checkpoint_thaw(struct sherd_disk_checkpoint *c);

/* Makes one of all that is there, and waits for it. All groups must be durable. */
int sherd_disk_checkpoint_complete(struct sherd_disk_checkpoint *c);

#endif
