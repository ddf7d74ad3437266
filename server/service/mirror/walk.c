#include "server/service/mirror/walk.h"

#include <string.h>

void sherd_mirror_walk_init(struct sherd_mirror_walk *walk, struct sherd_records *records,
                            uint16_t partition, uint64_t from)
{
    walk->records = records;
    walk->stays_in_hash = false;
    walk->at = (struct sherd_store_key){.partition = partition, .hash = from};
}

int sherd_mirror_walk_next(struct sherd_mirror_walk *walk, struct sherd_record *record)
{
    struct sherd_store_key key;
    int rc = walk->stays_in_hash
                 ? sherd_records_next_of_hash(walk->records, &walk->at, &key, record)
                 : sherd_records_next(walk->records, &walk->at, false, &key, record);

    if (rc != 1) return rc;
    memcpy(walk->key, key.key.data, key.key.size);
    walk->at.hash = key.hash;
    walk->at.key = (struct sherd_bytes){walk->key, key.key.size};
    return 1;
}

int sherd_mirror_walk_digest(struct sherd_records *records, uint16_t partition, uint64_t from,
                             struct sherd_mirror_digest *out)
{
    struct sherd_mirror_walk walk;
    struct sherd_record record;
    int rc;

    sherd_mirror_walk_init(&walk, records, partition, from);
    rc = sherd_mirror_walk_next(&walk, &record);
    if (rc != 1) return rc;
    *out = (struct sherd_mirror_digest){.hash = walk.at.hash};
    walk.stays_in_hash = true;
    do {
        out->sum += sherd_mirror_record_digest(walk.at.key, &record);
        rc = sherd_mirror_walk_next(&walk, &record);
    } while (rc == 1);
    return rc < 0 ? rc : 1;
}
