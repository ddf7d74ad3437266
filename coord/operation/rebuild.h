/* rebuild.h - what a learner does about a key that the voters have listed (PROTOCOL 7.5). Pure. */
#ifndef SHERD_COORD_OPERATION_REBUILD_H
#define SHERD_COORD_OPERATION_REBUILD_H

#include "coord/operation/choose.h"
#include "coord/wire/message.h"

enum sherd_rebuild_need {
    SHERD_REBUILD_NOTHING,
    SHERD_REBUILD_SHARD,  /* its own, of the complete value */
    SHERD_REBUILD_REPAIR, /* the key is in doubt */
    SHERD_REBUILD_TRY,    /* likewise, but the learner may vote even if that repair fails */
};

/* May take ballots out of `a`. *complete: for SHERD_REBUILD_SHARD, the value; points into `a`. */
enum sherd_rebuild_need sherd_rebuild_need_of(const struct sherd_partition *p,
                                              struct sherd_answers *a, uint64_t wall_ms,
                                              const struct sherd_seen **complete);

/* Whether the learner in `slot` must discard its entry `seen`, which is one of `a`. See retained.h.
 * Enough voters must have been heard to meet every complete write. */
bool sherd_rebuild_is_stale(const struct sherd_partition *p, const struct sherd_answers *a,
                            const struct sherd_seen *seen, uint8_t slot);

/* The INSERT that offers a retained entry as a remnant, without its epoch and slot. */
static inline struct sherd_request sherd_rebuild_offer_of(struct sherd_bytes key,
                                                          const struct sherd_entry *e)
{
    return (struct sherd_request){.kind = SHERD_INSERT,
                                  .flags = SHERD_FROM_RESERVE | SHERD_SALVAGING,
                                  .key = key,
                                  .ballot = e->ballot,
                                  .version = e->version,
                                  .meta = e->meta,
                                  .crc = e->crc,
                                  .shard = e->shard,
                                  .shard_frame = -1};
}

#endif
