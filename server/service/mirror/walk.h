/* walk.h - goes through the records of a partition from some hash on, without their shards. The
 * store may be changed between two steps. */
#ifndef SHERD_SERVER_SERVICE_MIRROR_WALK_H
#define SHERD_SERVER_SERVICE_MIRROR_WALK_H

#include "coord/wire/mirror.h"
#include "server/node/records.h"

struct sherd_mirror_walk {
    struct sherd_records *records;
    struct sherd_store_key at; /* of the last record; borrows from `key` */
    uint8_t key[SHERD_KEY_BYTES_MAX];
    bool stays_in_hash; /* set by its user: it ends with the hash that it is at */
};

void sherd_mirror_walk_init(struct sherd_mirror_walk *walk, struct sherd_records *records,
                            uint16_t partition, uint64_t from);

/* 1; 0: there is no more; or negative errno, as for sherd_records_next(). */
int sherd_mirror_walk_next(struct sherd_mirror_walk *walk, struct sherd_record *record);

/* The digest of the first hash from `from` on that has a record. It returns the same. */
int sherd_mirror_walk_digest(struct sherd_records *records, uint16_t partition, uint64_t from,
                             struct sherd_mirror_digest *out);

#endif
