/* scrub.h - finds shards that are damaged or missing, without reading in the order of the keys.
 *
 * The scrub goes through the segments and checks each live shard against its CRC. Its position is
 * kept with the node metadata. A shard that is gone altogether leaves no header to look up. So
 * where a segment has a gap, a search goes through the index for the records that name its
 * addresses. */
#ifndef SHERD_SERVER_STORE_DISK_UPKEEP_SCRUB_H
#define SHERD_SERVER_STORE_DISK_UPKEEP_SCRUB_H

#include "server/store/disk/state.h"
#include "server/store/disk/walk.h"

struct sherd_disk_range {
    uint64_t from, to; /* addresses; `to` is 0 if there are none */
};

struct sherd_disk_scrub {
    struct sherd_disk_state *state;
    struct sherd_disk_walk walk;
    bool is_walking;
    uint64_t at, end; /* of this round; `end` is 0 between two rounds */
    uint64_t covered_ms, saved_us;

    struct sherd_disk_range searched, suspect; /* by the search that runs, and for the next one */
    uint16_t partition;
    uint64_t hash;
};

/* Goes on where the last scrub of this store was. */
void sherd_disk_scrub_init(struct sherd_disk_scrub *s, struct sherd_disk_state *state);
void sherd_disk_scrub_fini(struct sherd_disk_scrub *s);

/* Shards in these addresses may be missing. */
void sherd_disk_scrub_suspect(struct sherd_disk_scrub *s, uint64_t from, uint64_t to);

/* As scrub() and search() of store.h. */
enum sherd_store_finding sherd_disk_scrub_step(struct sherd_disk_scrub *s, uint64_t *bytes,
                                               struct sherd_store_key *out);
enum sherd_store_finding sherd_disk_scrub_search(struct sherd_disk_scrub *s,
                                                 struct sherd_store_key *out);

#endif
