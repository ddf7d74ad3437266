/* recent.h - copies of the records that were lately written or read, since a lookup in the index
 * takes several times as long as the rest of a request.
 *
 * Each partition has a ring of copies, in which a new one displaces the oldest, and a table that
 * finds them. A ring grows while the limit allows. Its owner puts every change here, so no copy is
 * stale. */
#ifndef SHERD_SERVER_STORE_DISK_RECENT_H
#define SHERD_SERVER_STORE_DISK_RECENT_H

#include "server/store/disk/keys.h"

/* All zero is empty, and keeps nothing. */
struct sherd_disk_recent {
    uint64_t bytes, bytes_max;
    uint16_t ring_count; /* the partitions from here on have none */
    struct sherd_disk_ring *rings[SHERD_PARTITIONS];
};

/* If the new limit is below what it has, it is emptied. */
void sherd_disk_recent_limit(struct sherd_disk_recent *r, uint64_t bytes);

void sherd_disk_recent_drop(struct sherd_disk_recent *r, uint16_t partition);

/* Empty records say that the hash has none. `commit` is the last group that changed them. The view
 * lasts until the next put. */
bool sherd_disk_recent_get(const struct sherd_disk_recent *r, struct sherd_disk_name name,
                           struct sherd_bytes *records, uint64_t *commit);
void sherd_disk_recent_put(struct sherd_disk_recent *r, struct sherd_disk_name name,
                           struct sherd_bytes records, uint64_t commit);

/* Has the processor fetch what a get will need: first with `step` 0, and a little later with 1. */
void sherd_disk_recent_expect(const struct sherd_disk_recent *r, uint16_t partition, uint64_t hash,
                              unsigned step);

/* Whether a put would displace nothing. */
bool sherd_disk_recent_has_space(const struct sherd_disk_recent *r);

#endif
