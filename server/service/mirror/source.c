#include "server/service/mirror/source.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

#include "server/service/mirror/walk.h"
#include "server/store/slice.h"

enum {
    FIRST_BYTES = 16 << 10,
    LIMIT_MAX = 1 << 20,
    /* It must fit one message with the answers before it. Only a dozen undecided shards of the
     * largest size are more, and those are soon resolved. */
    PAGE_BYTES_MAX = SHERD_MESSAGE_BYTES_MAX - SHERD_ANSWERS_BYTES_MAX,
};

/* A page that is being made. */
struct page {
    struct sherd_records *records;
    uint16_t partition;
    struct sherd_writer_buffer *out;
    size_t limit;
    struct sherd_slice slice;
    bool has_moved; /* then it ends where it would wait for the disk */
};

static int reserve(struct sherd_writer_buffer *out, size_t bytes)
{
    size_t capacity = MAX(out->size + bytes, MIN(2 * out->capacity, PAGE_BYTES_MAX));
    uint8_t *data;

    if (out->capacity - out->size >= bytes) return 0;
    if (capacity > PAGE_BYTES_MAX) return -EMSGSIZE;
    data = realloc(out->data, capacity);
    if (!data) return -ENOMEM;
    out->data = data;
    out->capacity = capacity;
    return 0;
}

static int put_item(struct page *page, struct sherd_mirror_item *item)
{
    int rc;

    for (uint8_t i = 0; i < item->record.count; i++) {
        struct sherd_entry *e = &item->record.entries[i];

        e->shed = false;
        if (!e->has_shard) e->shard = (struct sherd_bytes){NULL, 0};
    }
    rc = reserve(page->out, sherd_mirror_item_bytes(item));
    if (rc == 0) sherd_mirror_put_item(page->out, item);
    return rc;
}

/* Adds all that the store has under this hash, or that it has nothing. */
static int put_hash(struct page *page, uint64_t hash)
{
    const struct sherd_store *store = sherd_stores_of(page->records->stores, page->partition);
    struct sherd_mirror_walk walk;
    struct sherd_mirror_item item;
    size_t size = page->out->size;
    int rc;

    item.kind = SHERD_MIRROR_FIRST;
    item.hash = hash;
    sherd_mirror_walk_init(&walk, page->records, page->partition, hash);
    walk.stays_in_hash = true;
    while ((rc = sherd_mirror_walk_next(&walk, &item.record)) == 1) {
        rc = sherd_records_load(page->records, &walk.at, true, &item.record);
        /* The disk may give this shard later, so the slot must not leave without it. */
        if (rc == 0 && store->unreadable != 0) rc = -EIO;
        item.key = walk.at.key;
        if (rc == 0) rc = put_item(page, &item);
        if (rc < 0) break;
        item.kind = SHERD_MIRROR_MORE;
    }
    if (rc < 0) {
        page->out->size = size;
        return rc;
    }
    if (item.kind == SHERD_MIRROR_MORE) return 0;
    item.kind = SHERD_MIRROR_GONE;
    item.record.count = 0;
    return put_item(page, &item);
}

static bool is_full(const struct page *page)
{
    return page->out->size >= page->limit || sherd_slice_is_over(page->slice);
}

/* A page that waits for one shard of the disk will want the next ones too. */
static void fetch_ahead(struct page *page, uint64_t from)
{
    struct sherd_store_key cursor = {.partition = page->partition, .hash = from}, key;
    struct sherd_record record;

    sherd_records_next(page->records, &cursor, true, &key, &record);
}

/* Merges the hashes of both sides, and adds those that differ. */
static int put_differences(struct page *page, const struct sherd_mirror_summary *theirs,
                           uint64_t from, uint64_t *reached)
{
    const struct sherd_mirror_digest *next = theirs->digests, *end = next + theirs->count;
    struct sherd_mirror_digest mine = {0};

    for (;; from = *reached + 1) {
        int found = sherd_mirror_walk_digest(page->records, page->partition, from, &mine);
        bool is_same = false;
        int rc;

        if (found < 0) return found;
        if (found == 1 && mine.hash > theirs->last) found = 0;
        if (found == 0 && next == end) break;

        uint64_t hash = found == 1 ? mine.hash : UINT64_MAX;

        if (next < end && next->hash <= hash) {
            is_same = found == 1 && next->hash == mine.hash && next->sum == mine.sum;
            hash = next++->hash;
        }
        rc = is_same ? 0 : put_hash(page, hash);
        if (rc == -EINPROGRESS) fetch_ahead(page, hash);
        if (rc < 0) return rc;
        *reached = hash;
        page->has_moved = true;
        if (hash == theirs->last || is_full(page)) return 0;
    }
    *reached = theirs->last;
    return 0;
}

static int compare(struct page *page, const struct sherd_mirror_request *r,
                   struct sherd_dirty *dirty)
{
    struct sherd_mirror_summary theirs;
    uint64_t reached = 0;
    int rc;

    if (!sherd_mirror_take_summary(r->payload, r->from, &theirs)) return -EBADMSG;
    if (r->from != 0 && r->from - 1 != dirty->reached) return -ESTALE;
    rc = put_differences(page, &theirs, r->from, &reached);
    if (rc == 0 || page->has_moved) dirty->reached = reached;
    return rc;
}

static int put_changes(struct page *page, struct sherd_dirty *dirty)
{
    uint64_t hash;
    int rc = 0;

    sherd_dirty_compact(dirty);
    while (sherd_dirty_pop(dirty, &hash) && (rc = put_hash(page, hash)) == 0) {
        page->has_moved = true;
        if (is_full(page)) break;
    }
    if (rc == -EINPROGRESS) sherd_dirty_add(dirty, hash);
    return rc;
}

static void put_head(const struct page *page, const struct sherd_dirty *dirty)
{
    const struct sherd_partition_state *state = &page->records->partitions->states[page->partition];
    struct sherd_mirror_page head = {
        .reached = dirty->reached,
        .pending = dirty->count,
        .frozen_in = state->frozen_in,
        .floor = state->floor,
        .collected = state->collection.highest,
        .fence = state->collection.fence,
        .decision_clock = state->collection.decision_clock,
    };

    sherd_mirror_put_page(page->out->data, &head);
}

int sherd_mirror_source_serve(struct sherd_records *records, uint16_t partition,
                              const struct sherd_mirror_request *r, struct sherd_writer_buffer *out)
{
    struct sherd_dirty *dirty = &records->dirty[partition];
    struct page page = {
        .records = records,
        .partition = partition,
        .out = out,
        .limit = MIN(r->limit, LIMIT_MAX),
        .slice = sherd_slice_of(sherd_stores_of(records->stores, partition), SHERD_SLICE_US),
    };
    int rc;

    if (r->step == SHERD_MIRROR_COMPARE && r->from == 0) {
        sherd_dirty_fini(dirty);
        *dirty = (struct sherd_dirty){.run = r->run, .incarnation = r->incarnation};
    }
    if (dirty->run != r->run || dirty->incarnation != r->incarnation) return -ESTALE;
    rc = reserve(out, FIRST_BYTES);
    if (rc == 0) {
        out->size = SHERD_MIRROR_PAGE_BYTES;
        rc = r->step == SHERD_MIRROR_COMPARE ? compare(&page, r, dirty) : put_changes(&page, dirty);
    }
    if (rc == -EINPROGRESS) {
        if (!page.has_moved) return rc;
        records->is_waiting = false;
        rc = 0;
    }
    /* Reading changes a record if it finds damage, and that may overflow the log. */
    if (rc == 0 && dirty->run != r->run) rc = -ESTALE;
    if (rc == 0)
        put_head(&page, dirty);
    else
        sherd_dirty_fini(dirty);
    return rc;
}
