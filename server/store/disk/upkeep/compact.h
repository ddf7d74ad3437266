/* compact.h - gives back the space of dead items, by moving the live shards out of their segment.
 *
 * One segment at a time is walked in the order of the disk. The checkpoint after that removes it.
 * While space is short, the part that was passed is given back at once, so that compaction needs
 * little space of its own. */
#ifndef SHERD_SERVER_STORE_DISK_UPKEEP_COMPACT_H
#define SHERD_SERVER_STORE_DISK_UPKEEP_COMPACT_H

#include "server/store/disk/checkpoint.h"
#include "server/store/disk/upkeep/scrub.h"
#include "server/store/disk/upkeep/space.h"

struct sherd_disk_compactor {
    struct sherd_disk_job trim;
    struct sherd_disk_state *state;
    const struct sherd_disk_checkpoint *checkpoint;
    const struct sherd_disk_space *space;
    struct sherd_disk_scrub *scrub;

    struct sherd_disk_walk walk;
    bool is_walking;
    uint64_t group; /* once this is durable, so is all that was done before `walk.at` */
    uint64_t chosen_us;
    uint64_t trim_segment, trim_to, trim_group; /* `trim_to` is 0 if no trim is wanted */
    bool has_trimmed;
    struct sherd_disk_buffer before, after;
};

void sherd_disk_compactor_init(struct sherd_disk_compactor *c,
                               const struct sherd_disk_checkpoint *checkpoint,
                               const struct sherd_disk_space *space,
                               struct sherd_disk_scrub *scrub);
void sherd_disk_compactor_fini(struct sherd_disk_compactor *c);

/* Does a portion of the work. `is_idle`: the owner has changed no record for a while. Returns
 * whether it could go on at once. */
bool sherd_disk_compactor_step(struct sherd_disk_compactor *c, uint64_t now_us, bool is_idle);

/* Groups were undone, and with them what was moved in them. */
void sherd_disk_compactor_undo(struct sherd_disk_compactor *c);

#endif
