/* node_state.h - what a node must know again after a restart, beside its records and its map.
 *
 * All else that it knows of a partition (slot, epoch, whether it votes) follows from the map that
 * it sealed last and from its incarnation. Pure. */
#ifndef SHERD_SERVER_NODE_NODE_STATE_H
#define SHERD_SERVER_NODE_NODE_STATE_H

#include <sherd/base.h>

#include "coord/replica/partition.h"

struct sherd_node_state {
    uint16_t node;
    uint16_t count;       /* of partitions; 1 at least */
    uint64_t incarnation; /* of its memory */
    uint64_t live;        /* as struct sherd_partitions */
    uint64_t seen;        /* clock of ballots: nothing older is missing here; 0: not known */
    uint64_t serial, serial_heard; /* serial.h */
    uint64_t image; /* id of the memory image that was saved with this state; 0: none */
    struct sherd_ballot floors[SHERD_PARTITIONS];
    struct sherd_collection collections[SHERD_PARTITIONS];
    uint32_t forgotten[SHERD_PARTITIONS]; /* as struct sherd_partition_state */
    uint8_t retained[SHERD_PARTITIONS];   /* likewise */
    bool rebuilt[SHERD_PARTITIONS];       /* as the learner that the saved map makes of it */
    uint16_t node_count;
    uint64_t witnessed[SHERD_NODES_MAX]; /* witness.h: the serial of each node of the saved map */
};

enum { SHERD_NODE_STATE_BYTES_MAX = 74 + 54 * SHERD_PARTITIONS + 8 * SHERD_NODES_MAX };

/* Little-endian: magic and format `u32`, the fields in their order, as many floors as partitions
 * (clock, client `u64`, epoch, forgotten `u32`), as many `u8` for `rebuilt` and again for
 * `retained`, `node_count` and as many `u64`, the `collections` (confirmed, collected `u32`,
 * decision clock, highest clock `u64`, highest epoch `u32`), `image`, XXH3_64 of all before it.
 * Returns the size. */
size_t sherd_node_state_encode(const struct sherd_node_state *state,
                               uint8_t out[SHERD_NODE_STATE_BYTES_MAX]);

/* 0, -EBADMSG: damaged, or not a node's state, -EPROTONOSUPPORT: of another format. Format 3 is
 * read too; it has no `retained`, `witnessed`, `collections` or `image`. The arrays are filled only
 * up to their counts. */
int sherd_node_state_decode(struct sherd_bytes in, struct sherd_node_state *out);

#endif
