#include "server/cache/refill.h"

void sherd_caches_refill(struct sherd_caches *caches)
{
    static const struct sherd_request found = {.kind = SHERD_INSERT};

    for (uint16_t p = 0; p < caches->partitions->count; p++) {
        struct sherd_store_key cursor = {.partition = p}, key;
        struct sherd_record record;

        if (!sherd_caches_queue_of(caches, p)) continue;
        while (sherd_records_next(caches->records, &cursor, false, &key, &record) == 1) {
            sherd_caches_warm(caches, &key, &record, sherd_caches_find(caches, &key, &record),
                              &found);
            cursor = key;
        }
    }
}
