/* scrub.h - reads every shard again, slowly, so that one that has rotted is found before it is
 * needed. Records in memory are read in their order. A store on disk goes in its own order, and
 * names what is suspect. To load that is enough: records.h deals with the damage. */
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

    uint64_t bytes_per_second; /* 0: it is off */
    bool follows_size;         /* the rate rises where it would not cover the disk in two weeks */
    struct sherd_rate rate;
    uint64_t rounds, bytes; /* `rounds` are of the main store */

    uint64_t memory_again_ms, memory_covered_ms;
    unsigned partitions_done; /* of this round in memory */
    struct sherd_store_key at;
    uint8_t key[SHERD_KEY_BYTES_MAX];

    uint64_t disk_again_ms;
    struct sherd_store_key suspect; /* a hash on disk that is yet to be loaded */
    bool has_suspect;
};

/* Once the partitions are known. A rate of 0 turns the scrub off. */
void sherd_scrub_begin(struct sherd_scrub *scrub, uint64_t bytes_per_second);

/* The scrub goes on where it is. */
void sherd_scrub_set_rate(struct sherd_scrub *scrub, uint64_t bytes_per_second);

/* In each tick: does as much in memory as the rate and the time allow. */
void sherd_scrub_tick(struct sherd_scrub *scrub);

/* In each turn: likewise on disk. Shards that the store knows to be missing are looked for at any
 * rate. Returns whether it could go on at once. */
bool sherd_scrub_step(struct sherd_scrub *scrub);

/* The wall clock at the end of the main store's last round, or 0. */
uint64_t sherd_scrub_covered_ms(const struct sherd_scrub *scrub);

#endif
