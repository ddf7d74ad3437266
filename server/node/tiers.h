/* tiers.h - the memory tier of a server that has a disk.
 *
 * Such a server keeps the partitions of namespaces with the tier `memory` in a second store. That
 * store takes no part in the disk's transactions: a restart empties it unless it has an image
 * (image/image.h), and a failed sync does not undo its changes. So this module records which slot
 * incarnation the content of each partition belongs to. Whenever the service takes its map back
 * from the disk, a partition for which that map names another incarnation has lost its state, and
 * must not vote.
 *
 * A server without a disk has no second store. Its struct is all zero, and holds no partition. */
#ifndef SHERD_SERVER_NODE_TIERS_H
#define SHERD_SERVER_NODE_TIERS_H

#include "coord/replica/partition.h"
#include "server/store/hot.h"
#include "server/store/store.h"

struct sherd_tiers {
    struct sherd_store *memory;
    struct sherd_hot *hot; /* copies of records on disk, which share the memory with that store */
    bool is_used;          /* some partition is in `memory` */
    bool is_in_memory[SHERD_PARTITIONS];
    struct sherd_tier_partition {
        uint32_t incarnation;               /* of the slot that its records belong to; 0: none */
        uint8_t retained;                   /* as struct sherd_partition_state */
        struct sherd_ballot floor;          /* the highest that its records were collected under */
        struct sherd_collection collection; /* as it was with that floor */
    } partitions[SHERD_PARTITIONS];
};

/* Assigns each partition to its tier, after the map has changed. */
void sherd_tiers_assign(struct sherd_tiers *t, const struct sherd_partitions *all);

/* After a new map was sealed and the dropped partitions were emptied: what is in memory now belongs
 * to the slots of that map. */
void sherd_tiers_adopt(struct sherd_tiers *t, const struct sherd_partitions *all);

/* Empties a partition of the memory store. */
void sherd_tiers_drop(struct sherd_tiers *t, uint16_t partition);

/* After `all` was taken back from the disk: forgets the memory partitions that have lost their
 * state, and gives the others their floors again. */
void sherd_tiers_reconcile(struct sherd_tiers *t, struct sherd_partitions *all);

/* Adds the counts of the memory tier to those of the disk. `bytes` and its limits stay as they are.
 */
void sherd_tiers_add_stats(const struct sherd_tiers *t, struct sherd_store_stats *sum);

#endif
