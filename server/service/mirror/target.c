#include "server/service/mirror/target.h"

#include <errno.h>

#include "server/service/mirror/walk.h"
#include "server/store/slice.h"

int sherd_mirror_target_summarize(struct sherd_records *records, uint16_t partition, uint64_t from,
                                  struct sherd_mirror_summary *out)
{
    struct sherd_slice slice =
        sherd_slice_of(sherd_stores_of(records->stores, partition), SHERD_SLICE_US);

    for (out->count = 0;; from = out->last + 1) {
        int rc = sherd_mirror_walk_digest(records, partition, from, &out->digests[out->count]);

        if (rc == -EINPROGRESS && out->count > 0) {
            records->is_waiting = false;
            return 0;
        }
        out->last = rc == 1 ? out->digests[out->count++].hash : UINT64_MAX;
        if (rc < 0) return rc;
        if (out->last == UINT64_MAX || out->count == SHERD_MIRROR_DIGESTS_MAX ||
            sherd_slice_is_over(slice))
            return 0;
    }
}

static bool is_sound_item(const struct sherd_partitions *all, uint16_t partition,
                          const struct sherd_mirror_item *item)
{
    if (item->kind == SHERD_MIRROR_GONE) return true;
    for (uint8_t i = 0; i < item->record.count; i++) {
        const struct sherd_entry *e = &item->record.entries[i];

        if (e->has_shard && sherd_crc32c(e->shard.data, e->shard.size) != e->crc) return false;
    }
    return item->hash == sherd_hash_key(all->cluster, item->key.data, item->key.size) &&
           sherd_namespaces_partition_of(&all->namespaces, item->key, item->hash) == partition;
}

/* Also checks that the keys of one hash ascend, so that none is stored twice. */
static bool is_sound(const struct sherd_partitions *all, uint16_t partition,
                     struct sherd_bytes items)
{
    struct sherd_store_key last = {0};
    struct sherd_mirror_item item;
    size_t at = 0;
    int rc;

    while ((rc = sherd_mirror_next_item(items, &at, &item)) == 0) {
        if (!is_sound_item(all, partition, &item)) return false;
        if (item.kind == SHERD_MIRROR_MORE && (last.key.size == 0 || last.hash != item.hash ||
                                               sherd_store_compare_keys(last.key, item.key) >= 0))
            return false;
        last = (struct sherd_store_key){partition, item.hash, item.key};
    }
    return rc == -ENODATA;
}

/* A move is no repair, so it leaves the store's reserve alone. */
static int find_space(struct sherd_capacity *capacity, uint16_t partition,
                      const struct sherd_mirror_item *item)
{
    static const struct sherd_record none;
    struct sherd_request r = {.kind = SHERD_INSERT, .partition = partition, .key = item->key};
    enum sherd_space space;

    r.shard.size = sherd_entries_shard_bytes(item->record.entries, item->record.count);
    space = sherd_capacity_admit(capacity, &r, &none);
    if (space == SHERD_SPACE_FREE) return 0;
    return space == SHERD_SPACE_COMING ? -EAGAIN : -ENOSPC;
}

static int remove_hash(struct sherd_records *records, uint16_t partition, uint64_t hash)
{
    static const struct sherd_record none;
    struct sherd_mirror_walk walk;
    struct sherd_record record;
    int rc;

    sherd_mirror_walk_init(&walk, records, partition, hash);
    walk.stays_in_hash = true;
    while ((rc = sherd_mirror_walk_next(&walk, &record)) == 1) {
        rc = sherd_records_apply(records, &walk.at, &none, &(struct sherd_change){.forget = true},
                                 NULL);
        if (rc < 0) break;
    }
    return rc < 0 ? rc : 0;
}

/* The key has no record. A store takes one new entry at a time. */
static int add_record(struct sherd_records *records, uint16_t partition,
                      const struct sherd_mirror_item *item)
{
    const struct sherd_store_key key = {partition, item->hash, item->key};
    struct sherd_record record;
    uint8_t added = 0;
    int rc;

    do {
        struct sherd_change change = {.put = added < item->record.count, .bounds = true};

        rc = sherd_records_load(records, &key, false, &record);
        if (rc < 0) return rc;
        record.promised = item->record.promised;
        record.refused = item->record.refused;
        if (change.put) {
            change.put_committed = item->record.entries[added].committed;
            record.entries[record.count++] = item->record.entries[added++];
        }
        rc = sherd_records_apply(records, &key, &record, &change, NULL);
    } while (rc == 0 && added < item->record.count);
    return rc;
}

static int store_item(struct sherd_records *records, struct sherd_capacity *capacity,
                      uint16_t partition, const struct sherd_mirror_item *item)
{
    int rc = item->kind == SHERD_MIRROR_FIRST ? find_space(capacity, partition, item) : 0;

    if (rc < 0) return rc;
    if (item->kind != SHERD_MIRROR_MORE) rc = remove_hash(records, partition, item->hash);
    if (rc == 0 && item->kind != SHERD_MIRROR_GONE) rc = add_record(records, partition, item);
    /* A record may be half replaced, and the keeper may have heard that the copy is complete. Any
     * other error undoes the changes, or has dropped the partition already. */
    if (rc == -ENOMEM) sherd_records_forget(records, partition);
    return rc;
}

static void take_floor(struct sherd_metadata *metadata, uint16_t partition,
                       const struct sherd_mirror_page *page)
{
    struct sherd_collection collection = {
        .fence = page->fence, .decision_clock = page->decision_clock, .highest = page->collected};

    sherd_partition_restore_floor(&metadata->partitions->states[partition], page->floor,
                                  &collection);
    sherd_metadata_keep_floor(metadata, partition);
}

int sherd_mirror_target_store(struct sherd_records *records, struct sherd_capacity *capacity,
                              uint16_t partition, struct sherd_bytes body)
{
    const struct sherd_store *store = sherd_stores_of(records->stores, partition);
    struct sherd_mirror_page page;
    struct sherd_mirror_item item;
    size_t at = 0;
    bool was_impatient;
    int rc = store->ops->fault(store);

    if (!sherd_mirror_take_page(body, &page) ||
        !is_sound(records->partitions, partition, page.items))
        return -EBADMSG;
    while (store->is_impatient && sherd_mirror_next_item(page.items, &at, &item) == 0)
        sherd_records_ask_for(records, partition, item.hash);
    if (!sherd_records_begin_batch(records, &was_impatient)) return -EINPROGRESS;
    if (store == records->stores->main) sherd_metadata_note_write(records->metadata);
    for (at = 0; rc == 0 && sherd_mirror_next_item(page.items, &at, &item) == 0;)
        rc = store_item(records, capacity, partition, &item);
    sherd_records_end_batch(records, was_impatient);
    if (rc == 0 && page.frozen_in != 0) take_floor(records->metadata, partition, &page);
    return rc;
}
