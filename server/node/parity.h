/* parity.h - whether this node is meant to hold the parity shards of a cache.
 *
 * That depends on the free memory, so no record says that its parity was shed. A value that lacks
 * its parity under pressure is as it should be. One that lacks it otherwise is repaired. */
#ifndef SHERD_SERVER_NODE_PARITY_H
#define SHERD_SERVER_NODE_PARITY_H

#include "coord/replica/partition.h"
#include "server/node/local_clock.h"
#include "server/node/stores.h"
#include "server/node/work_queues.h"

/* Set the pointers, and zero the rest. */
struct sherd_parity {
    const struct sherd_local_clock *clock;
    const struct sherd_partitions *partitions;
    const struct sherd_stores *stores;
    struct sherd_work_queues *queues;

    bool is_pressed; /* memory is short; set by server/cache/shedding.h */
};

/* Whether this node holds parity of the partition, and lets it go at present. */
bool sherd_parity_is_shed(const struct sherd_parity *parity, uint16_t partition);

/* Marks the committed values of a record whose parity was shed here. */
void sherd_parity_mark_shed(const struct sherd_parity *parity, uint16_t partition,
                            struct sherd_record *record);

/* Queues a value that lacks its parity for repair, if there is space again. */
void sherd_parity_regain(struct sherd_parity *parity, const struct sherd_store_key *key,
                         const struct sherd_record *record);

#endif
