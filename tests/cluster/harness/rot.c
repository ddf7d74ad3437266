/* rot.c - takes the shards of all dense values out of a store that is not in use, as the scrub does
 * when it finds them damaged. That is one loss more than such a value is meant to survive.
 *
 * Usage: rot STORE [all]. With `all` the other values lose theirs too. It fails if there is no such
 * shard. */
#include <stdio.h>
#include <string.h>

#include "coord/map/map.h"
#include "server/store/store.h"

/* Returns how many shards it took, or a negative errno. */
static int rot_partition(struct sherd_store *store, uint16_t partition, bool takes_all)
{
    uint8_t bytes[SHERD_KEY_BYTES_MAX];
    struct sherd_store_key cursor = {.partition = partition}, key;
    struct sherd_record record;
    int count = 0, rc = 0;

    while ((rc = store->ops->next(store, partition, &cursor, false, &key, &record)) > 0) {
        cursor = key;
        cursor.key.data = memmove(bytes, key.key.data, key.key.size);
        for (const struct sherd_entry *e = record.entries; e < record.entries + record.count; e++) {
            if (!e->has_shard || (e->meta.k == 0 && !takes_all)) continue;
            if ((rc = store->ops->strip(store, &cursor, e->handle)) < 0) return rc;
            count++;
        }
    }
    return rc < 0 ? rc : count;
}

int main(int argc, char **argv)
{
    struct sherd_store *store = nullptr;
    int count = 0;

    if (argc < 2) return 2;

    int rc = sherd_store_disk_open(&(struct sherd_store_disk_config){.directory = argv[1]}, &store);

    for (uint16_t i = 0; rc >= 0 && i < SHERD_PARTITIONS; i++)
        count += rc = rot_partition(store, i, argc > 2);
    if (rc >= 0) rc = store->ops->sync(store);
    if (store) store->ops->close(store);
    if (rc >= 0 && count > 0) return 0;
    (void)fprintf(stderr, "rot: %s: %s\n", argv[1],
                  rc < 0 ? strerror(-rc) : "it has no such shard");
    return 1;
}
