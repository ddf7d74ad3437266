/* live.h - finds the entry that names a shard of a segment, if there still is one. */
#ifndef SHERD_SERVER_STORE_DISK_UPKEEP_LIVE_H
#define SHERD_SERVER_STORE_DISK_UPKEEP_LIVE_H

#include "server/store/disk/state.h"

struct sherd_disk_live {
    struct sherd_bytes records; /* all of the shard's hash: a view of the state */
    uint32_t crc;
};

/* Returns 1, 0 if the item is dead, or an error of the state. The records of a damaged partition
 * count as dead, since they will be dropped. */
static inline int sherd_disk_find_live(struct sherd_disk_state *s,
                                       const struct sherd_disk_item *item,
                                       struct sherd_disk_live *out)
{
    if (item->partition == SHERD_DISK_COMMIT_MARK || s->totals.parts[item->partition].is_damaged)
        return 0;

    int rc = sherd_disk_state_records(s, item->partition, item->hash, false, &out->records);

    if (rc < 0) return rc;

    struct sherd_bytes_reader in = sherd_bytes_read(out->records);
    struct sherd_stored_record r;

    while (sherd_stored_next(&in, &r) == 1) {
        for (uint8_t i = 0; i < r.record.count; i++) {
            out->crc = r.record.entries[i].crc;
            if (r.shard_ids[i] == item->address) return 1;
        }
    }
    return 0;
}

#endif
