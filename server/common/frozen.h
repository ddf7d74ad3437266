/* frozen.h - the partitions of this node that hold a ballot of the future.
 *
 * What was written while the servers' clocks were ahead keeps its ballot after they are corrected.
 * Nodes accept no ballot that could pass it in the same epoch, so its key is frozen, and a floor of
 * that time freezes all keys of its partition. Every ballot of a later epoch is higher, so the node
 * reports such a partition, and the keeper gives it a new epoch.
 *
 * The service notes partitions, when it refuses a request and in its background scan. The
 * background thread reports them. A note holds for one epoch. */
#ifndef SHERD_SERVER_COMMON_FROZEN_H
#define SHERD_SERVER_COMMON_FROZEN_H

#include <stdatomic.h>

#include "coord/membership/membership.h"

/* Zero is a valid start. */
struct sherd_frozen {
    _Atomic uint32_t epochs[SHERD_PARTITIONS]; /* in which each was last found frozen; 0: never */
};

void sherd_frozen_note(struct sherd_frozen *f, uint16_t partition, uint32_t epoch);

/* Sets report->frozen for the epochs of `sealed`, which may be NULL. Returns true if the report
 * names a partition that it did not name before. */
bool sherd_frozen_report(const struct sherd_frozen *f, const struct sherd_map *sealed,
                         struct sherd_report *report);

#endif
