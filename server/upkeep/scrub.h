/* scrub.h - reads every shard again, slowly, so that one that has rotted is found before it is
 * needed. To read it is enough: records.h deals with the damage. */
#ifndef SHERD_SERVER_UPKEEP_SCRUB_H
#define SHERD_SERVER_UPKEEP_SCRUB_H

#include "coord/replica/partition.h"
#include "server/common/rate.h"
#include "server/node/local_clock.h"
#include "server/node/records.h"
#include "server/upkeep/load.h"

/* Set the pointers, and zero the rest. */
struct sherd_scrub {
    const struct sherd_local_clock *clock;
    const struct sherd_partitions *partitions;
    const struct sherd_load *load;
    struct sherd_records *records;

    struct sherd_rate rate; /* 0 bytes a second: it is off */
    uint64_t again_ms, rounds, bytes;
    unsigned partitions_done; /* of this round */
    struct sherd_store_key at;
    uint8_t key[SHERD_KEY_BYTES_MAX];
};

/* Once the partitions are known. A rate of 0 turns the scrub off. */
void sherd_scrub_begin(struct sherd_scrub *scrub, uint64_t bytes_per_second);

/* The scrub goes on where it is. */
void sherd_scrub_set_rate(struct sherd_scrub *scrub, uint64_t bytes_per_second);

/* In each tick: does as much as the rate and the time allow. */
void sherd_scrub_step(struct sherd_scrub *scrub);

#endif
