#include "server/service/listing.h"

#include <bsd/stdlib.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

#include <sherd/ecc.h>

#include "coord/base/bytes.h"
#include "coord/operation/feed.h"
#include "server/common/dead_page.h"
#include "server/service/range_digest.h"

enum {
    PAGE_BYTES_MAX = 4 << 20,
    PAGE_BYTES_DEFAULT = 1 << 20,
    VISITS_MAX = 20000,     /* records looked at for one page: bounds the turn */
    BUSY_VISITS_MAX = 1000, /* ... while clients are served, if the request names no number */
    SLICES_A_TURN = 5,
    QUEUE_VISITS_MAX = 8192,
    UNDECIDED_AGAIN_MS = 2000,
    STAND_IN_TRIES = 32, /* for each record at which a page should end */
};

void sherd_listing_fini(struct sherd_listing *l)
{
    free(l->page.data);
    free(l->repair_page.data);
}

static bool reserve(struct sherd_writer_buffer *page, size_t more)
{
    size_t need = page->size + more, capacity = page->capacity ? page->capacity : 4096;
    uint8_t *data;

    if (need <= page->capacity) return true;
    while (capacity < need)
        capacity *= 2;
    data = realloc(page->data, capacity);
    if (!data) return false;
    page->data = data;
    page->capacity = capacity;
    return true;
}

bool sherd_listing_reserve(struct sherd_listing *l, size_t more) { return reserve(&l->page, more); }

static bool put_item(struct sherd_writer_buffer *page, struct sherd_bytes key,
                     const struct sherd_entry *entries, uint8_t count)
{
    return reserve(page, sherd_wire_item_bytes(key, entries, count)) &&
           sherd_wire_put_item(page, key, entries, count) == 0;
}

static bool is_wanted(const struct sherd_request *r, const struct sherd_store_key *key,
                      const struct sherd_record *record)
{
    if (!sherd_bytes_has_prefix(key->key, r->body)) return false;
    for (uint8_t i = 0; i < record->count; i++) {
        const struct sherd_entry *e = &record->entries[i];
        if (e->ballot.clock < r->since && !(r->flags & SHERD_FROM_HASH)) continue;
        if (r->what == SHERD_LIST_KEYS || sherd_entry_is_provisional(e)) return true;
    }
    return false;
}

/* Without shards, or only those of the newest committed entry and above, as for READ. */
static void trim_shards(struct sherd_record *record, bool with_shards)
{
    uint8_t newest = 0;

    for (uint8_t i = 0; i < record->count; i++)
        if (record->entries[i].committed) newest = i;
    for (uint8_t i = 0; i < record->count; i++)
        if (!with_shards || i < newest || !record->entries[i].has_shard)
            record->entries[i].shard = (struct sherd_bytes){NULL, 0};
}

static bool fits_message(const struct sherd_writer_buffer *reply, struct sherd_bytes key,
                         const struct sherd_record *record)
{
    return reply->size + sherd_wire_item_bytes(key, record->entries, record->count) <=
           SHERD_MESSAGE_BYTES_MAX;
}

bool sherd_listing_show(struct sherd_listing *l, const struct sherd_store_key *key,
                        struct sherd_record *record)
{
    struct sherd_change change = {.shown = sherd_record_show(record)};

    return !change.shown || sherd_records_apply(l->records, key, record, &change, NULL) == 0;
}

static uint32_t limit_of(const struct sherd_request *r)
{
    return r->limit ? MIN(r->limit, PAGE_BYTES_MAX) : PAGE_BYTES_DEFAULT;
}

static unsigned visits_max_of(const struct sherd_request *r, bool is_busy)
{
    if (r->records != 0) return MIN(r->records, VISITS_MAX);
    return is_busy ? BUSY_VISITS_MAX : VISITS_MAX;
}

struct sherd_slice sherd_listing_take_slice(struct sherd_listing *l)
{
    struct sherd_slice slice = sherd_slice_of(l->stores->main, SHERD_SLICE_US);

    if (l->slices_end_us == 0)
        l->slices_end_us = sherd_slice_of(l->stores->main, SLICES_A_TURN * SHERD_SLICE_US).end_us;
    slice.end_us = MIN(slice.end_us, l->slices_end_us);
    return slice;
}

/* Moves the reader's cursor without naming a stored key: it makes up a key whose hash lies between
 * the two. Returns false if it finds none, which gets less likely as the gap widens. */
static bool put_stand_in(const struct sherd_listing *l, uint64_t above, uint64_t below,
                         struct sherd_writer_buffer *out)
{
    uint8_t key[2 + sizeof(uint64_t)] = {SHERD_OWN_KEY, UINT8_MAX};
    uint64_t first = (uint64_t)arc4random() * STAND_IN_TRIES;

    for (unsigned i = 0; i < STAND_IN_TRIES; i++) {
        sherd_bytes_put_u64(key + 2, first + i);

        uint64_t hash = sherd_hash_key(l->partitions->cluster, key, sizeof(key));

        if (hash <= above || hash >= below) continue;
        put_item(out, (struct sherd_bytes){key, sizeof(key)}, NULL, 0);
        return true;
    }
    return false;
}

/* Ends a page behind the last key that was looked at, since the disk has yet to give the next. A page
 * that has not moved the reader's cursor waits for that instead. */
static void end_early(struct sherd_listing *l, const struct sherd_store_key *last, bool is_visible,
                      uint64_t seen_hash, struct sherd_writer_buffer *out)
{
    if (is_visible ? put_item(out, last->key, NULL, 0) : put_stand_in(l, seen_hash, last->hash, out))
        l->records->is_waiting = false;
}

/* Appends to what *out has. */
static void list_keys(struct sherd_listing *l, const struct sherd_request *r,
                      const struct sherd_rights *rights, struct sherd_writer_buffer *out,
                      struct sherd_answer *a)
{
    struct sherd_store_key cursor = {r->partition, 0, r->key}, key;
    struct sherd_record record;
    bool with_shards = (r->flags & SHERD_WITH_SHARD) != 0;
    const struct sherd_store *store = sherd_stores_of(l->stores, r->partition);
    bool loads = with_shards && !store->ops->has_shards_at_hand; /* as for a READ */
    size_t end = out->size + limit_of(r);
    bool is_busy = sherd_load_is_busy(l->load, l->clock->now_ms);
    unsigned visits = 0, visits_max = visits_max_of(r, is_busy);
    struct sherd_slice slice = sherd_listing_take_slice(l);
    uint64_t seen_hash; /* of the last key that the reader may see */
    uint8_t last[SHERD_KEY_BYTES_MAX];
    bool is_visible = false, wanted = false;
    int rc;

    if (is_busy) a->flags |= SHERD_ANSWER_BUSY;
    if (sherd_eviction_must_collect_soon(l->eviction)) a->flags |= SHERD_ANSWER_HURRY;
    if (r->flags & SHERD_FROM_HASH) cursor.hash = r->since;
    if (r->key.size != 0)
        cursor.hash = sherd_hash_key(l->partitions->cluster, r->key.data, r->key.size);
    seen_hash = cursor.hash;
    while ((rc = sherd_records_next(l->records, &cursor, loads, &key, &record)) == 1) {
        is_visible = sherd_rights_may_see(rights, key.key);
        wanted = is_visible && is_wanted(r, &key, &record);
        cursor = key;
        if (store->is_impatient) cursor.key.data = memcpy(last, key.key.data, key.key.size);
        if (is_visible) seen_hash = key.hash;
        if (wanted) {
            if (!sherd_listing_show(l, &key, &record)) return;
            trim_shards(&record, with_shards);
            /* Many large undecided shards fit no message; the reader then repairs the key. */
            if (with_shards && !fits_message(out, key.key, &record)) trim_shards(&record, false);
            if (!put_item(out, key.key, record.entries, record.count)) return;
        }
        if (out->size >= end) return;
        if (++visits < visits_max && !sherd_slice_is_over(slice)) continue;
        if (!is_visible && !put_stand_in(l, seen_hash, key.hash, out)) continue;
        /* An item without entries only moves the reader's cursor. */
        if (is_visible && !wanted) put_item(out, key.key, NULL, 0);
        return;
    }
    if (rc == 0) a->flags |= SHERD_ANSWER_END;
    if (rc != -EINPROGRESS || visits == 0) return;
    if (wanted)
        l->records->is_waiting = false;
    else
        end_early(l, &cursor, is_visible, seen_hash, out);
}

/* Shards are not copied twice: their page is written just where it will be in the reply, once the
 * answer is added to that. */
static void list_keys_in_place(struct sherd_listing *l, const struct sherd_request *r,
                               const struct sherd_rights *rights, struct sherd_writer_buffer *reply,
                               struct sherd_answer *a)
{
    a->fence = l->partitions->states[r->partition].collection.fence;

    size_t size = reply->size, head = SHERD_WIRE_PAGE_HEAD_BYTES;
    size_t likely = (r->flags & SHERD_WITH_SHARD) ? limit_of(r) : 0; /* to grow is to copy */

    if (!reserve(reply, head + likely) && !reserve(reply, head)) {
        l->counters->no_memory++;
        return;
    }
    reply->size += head;
    list_keys(l, r, rights, reply, a);
    a->body = (struct sherd_bytes){reply->data + size + head, reply->size - size - head};
    reply->size = size;
}

/* Whether the entry that was noted is still undecided. A newer one of the key has a place of its
 * own in the queue: finishing it too early would only disturb its writer. */
static bool is_meant(const struct sherd_record *record, struct sherd_ballot ballot)
{
    if (sherd_ballot_is_zero(ballot)) return true;
    for (uint8_t i = 0; i < record->count; i++)
        if (!record->entries[i].committed && sherd_ballot_equal(record->entries[i].ballot, ballot))
            return true;
    return false;
}

/* Puts the keys with this hash that are meant on the page. Returns how many; negative: it could not
 * be done now. */
static int put_keys_of(struct sherd_listing *l, const struct sherd_queue_item *item,
                       struct sherd_writer_buffer *page)
{
    struct sherd_store_key cursor = {.partition = item->partition, .hash = item->hash}, key;
    struct sherd_record record;
    int found = 0, rc;

    while ((rc = sherd_records_next_of_hash(l->records, &cursor, &key, &record)) == 1) {
        if (is_meant(&record, item->ballot)) {
            trim_shards(&record, false);
            if (!put_item(page, key.key, record.entries, record.count)) return -ENOMEM;
            found++;
        }
        cursor = key;
    }
    return rc < 0 ? rc : found;
}

/* If the disk has yet to give an item's records, the item waits in its queue, and not the page. */
static bool is_put_back(struct sherd_listing *l, struct sherd_queue *q, struct sherd_queue_item item)
{
    if (!l->records->is_waiting) return false;
    l->records->is_waiting = false;
    item.due_ms = l->clock->now_ms + 1;
    sherd_queue_push(q, item);
    return true;
}

static void list_queue(struct sherd_listing *l, struct sherd_queue *q, uint32_t limit,
                       struct sherd_writer_buffer *page, struct sherd_answer *a)
{
    struct sherd_slice slice = sherd_listing_take_slice(l);
    struct sherd_queue_item item;

    for (unsigned i = 0; i < QUEUE_VISITS_MAX && page->size < limit; i++) {
        if (i > 0 && sherd_slice_is_over(slice)) return;
        if (!sherd_queue_pop_due(q, l->clock->now_ms, &item)) {
            a->flags |= SHERD_ANSWER_END;
            return;
        }
        if (sherd_work_queues_is_decided(l->queues, &item)) continue;
        int found = put_keys_of(l, &item, page);
        if (is_put_back(l, q, item)) continue;
        if (found < 0 || (found > 0 && !sherd_ballot_is_zero(item.ballot))) {
            item.is_again = true;
            item.due_ms = l->clock->now_ms + UNDECIDED_AGAIN_MS; /* until it is decided */
            sherd_queue_push(q, item);                           /* into the place that it had */
        }
        if (found < 0) return;
    }
}

/* Whether the value that was chosen still stands; then it is the last of what is put on the page.
 */
static bool put_chosen(struct sherd_listing *l, const struct sherd_queue_item *item)
{
    struct sherd_store_key cursor = {.partition = item->partition, .hash = item->hash}, key;
    struct sherd_record record;

    if (sherd_records_next_of_hash(l->records, &cursor, &key, &record) != 1) return true;
    for (uint8_t i = 0; i < record.count; i++) {
        struct sherd_entry *e = &record.entries[i];
        if (!e->committed || !sherd_ballot_equal(e->version, item->ballot)) continue;
        e->shard = (struct sherd_bytes){NULL, 0};
        return put_item(&l->page, key.key, e, 1);
    }
    return true;
}

/* An evicted value that does not get to whoever asked is found again by the background scan. */
static void list_chosen(struct sherd_listing *l, struct sherd_queue *q, uint32_t limit,
                        struct sherd_answer *a)
{
    struct sherd_queue_item item;

    while (l->page.size < limit) {
        if (!sherd_queue_pop_due(q, l->clock->now_ms, &item)) {
            a->flags |= SHERD_ANSWER_END;
            return;
        }
        if (!put_chosen(l, &item)) return;
        is_put_back(l, q, item);
    }
}

/* Returns false if there is no memory. */
static bool put_tombstones_of(struct sherd_listing *l, const struct sherd_queue_item *item)
{
    struct sherd_store_key cursor = {.partition = item->partition, .hash = item->hash}, key;
    uint64_t time_ms = sherd_local_clock_cluster_ms(l->clock);
    struct sherd_record record;
    struct sherd_entry tombstone;

    while (sherd_records_next_of_hash(l->records, &cursor, &key, &record) == 1) {
        if (sherd_collect_is_due(key.key, &record, time_ms, &tombstone) &&
            !put_item(&l->page, key.key, &tombstone, 1))
            return false;
        cursor = key;
    }
    is_put_back(l, &l->queues->dead, *item);
    return true;
}

/* Makes a batch of items that are all of one partition. Returns how many it is done with. */
static size_t put_batch(struct sherd_listing *l, const struct sherd_queue_item *items, size_t count,
                        uint32_t limit, struct sherd_slice slice)
{
    const struct sherd_partition_state *state = &l->partitions->states[items->partition];
    struct sherd_dead_batch batch = {.partition = items->partition,
                                     .epoch = state->epoch,
                                     .number = state->collection.fence.confirmed + 1};
    size_t head = l->page.size, done = 0;

    if (!state->clean || !state->voter) return count;
    if (!reserve(&l->page, SHERD_DEAD_HEAD_BYTES)) return 0;
    l->page.size += SHERD_DEAD_HEAD_BYTES;
    while (done < count && put_tombstones_of(l, &items[done])) {
        done++;
        if (l->page.size >= limit || sherd_slice_is_over(slice)) break;
    }
    batch.items.size = l->page.size - head - SHERD_DEAD_HEAD_BYTES;
    sherd_dead_put_head(l->page.data + head, &batch);
    if (batch.items.size == 0) l->page.size = head;
    return done;
}

static int compare_places(const void *one, const void *other)
{
    const struct sherd_queue_item *a = one, *b = other;

    if (a->partition != b->partition) return a->partition < b->partition ? -1 : 1;
    return (a->hash > b->hash) - (a->hash < b->hash);
}

/* What does not get to whoever asked is found again by the background scan. */
static void list_dead(struct sherd_listing *l, uint32_t limit, struct sherd_answer *a)
{
    struct sherd_queue *q = &l->queues->dead;
    size_t count = l->clock->skew.is_unknown ? 0 : MIN(q->count, SHERD_BATCH_KEYS_MAX), done = 0;
    struct sherd_queue_item *items = count != 0 ? malloc(count * sizeof(*items)) : NULL;

    if (!items) {
        a->flags |= SHERD_ANSWER_END;
        return;
    }

    struct sherd_slice slice = sherd_listing_take_slice(l);

    for (size_t i = 0; i < count; i++)
        sherd_queue_pop_due(q, UINT64_MAX, &items[i]);
    qsort(items, count, sizeof(*items), compare_places);
    for (size_t end = 0; done == end && done < count && l->page.size < limit;) {
        while (end < count && items[end].partition == items[done].partition)
            end++;
        done += put_batch(l, items + done, end - done, limit, slice);
        if (sherd_slice_is_over(slice)) break;
    }
    while (done < count)
        sherd_queue_push(q, items[done++]);
    if (q->count == 0 || (l->page.size == 0 && sherd_queue_at(q, 0)->due_ms > l->clock->now_ms))
        a->flags |= SHERD_ANSWER_END;
    free(items);
}

/* Nothing puts back on the list what is taken off it for a page: a page that did not arrive is sent
 * again. */
static void list_repair(struct sherd_listing *l, uint64_t arrived, uint32_t limit,
                        struct sherd_answer *a)
{
    if (arrived == l->repair_pages) {
        l->repair_pages++;
        l->repair_page.size = 0;
        list_queue(l, &l->queues->repair, limit, &l->repair_page, a);
        l->queues->has_repair_page = l->repair_page.size != 0;
    }
    a->body = (struct sherd_bytes){l->repair_page.data, l->repair_page.size};
}

static void put_origin(const struct sherd_listing *l, uint8_t *at)
{
    const struct sherd_watch_origin origin = {
        .incarnation = l->partitions->incarnation,
        .process = l->clock->started_ms,
        .map_version = l->partitions->version,
        .opened_generation = l->metadata->serial.opened,
        .generation = atomic_load(&l->signals->serial),
    };

    sherd_watch_origin_put(at, &origin);
}

static void list_changes(struct sherd_listing *l, const struct sherd_request *r,
                         const struct sherd_rights *rights, uint32_t limit, struct sherd_answer *a)
{
    int rc = reserve(&l->page, SHERD_CHANGES_HEAD + (size_t)limit)
                 ? sherd_changes_list(l->changes, r->since, r->body, rights, limit,
                                      l->clock->now_ms, &l->page)
                 : -ENOMEM;

    if (rc < 0) l->counters->no_memory++; /* an empty page, which is none of these */
    if (rc >= 0 && (r->flags & SHERD_FEED_WITH_ATTEMPTS)) l->changes->has_attempts = true;
    if (rc >= 0) put_origin(l, l->page.data + SHERD_CHANGES_ORIGIN_AT);
    if (rc == 1) a->flags |= SHERD_ANSWER_END;
}

static void list_digest(struct sherd_listing *l, const struct sherd_request *r,
                        struct sherd_answer *a)
{
    size_t size = sherd_range_digest(l->records, r, l->clock->wall_ms, sherd_listing_take_slice(l),
                                     l->digest);

    if (size != 0) a->body = (struct sherd_bytes){l->digest, size};
}

void sherd_listing_answer(struct sherd_listing *l, const struct sherd_request *r,
                          const struct sherd_rights *rights, struct sherd_writer_buffer *reply,
                          struct sherd_answer *a)
{
    uint32_t limit = limit_of(r);

    a->body = (struct sherd_bytes){NULL, 0};
    l->page.size = 0;
    a->epoch = r->partition < l->partitions->count ? l->partitions->states[r->partition].epoch : 0;
    switch (r->what) {
    case SHERD_LIST_KEYS:
    case SHERD_LIST_LOCKED: list_keys_in_place(l, r, rights, reply, a); return;
    case SHERD_LIST_UNDECIDED: list_queue(l, &l->queues->undecided, limit, &l->page, a); break;
    case SHERD_LIST_REPAIR: list_repair(l, r->since, limit, a); return;
    case SHERD_LIST_ASKED:
        a->body = sherd_asked_keys_take(&l->queues->asked);
        a->flags |= SHERD_ANSWER_END;
        return;
    case SHERD_LIST_DIGEST: list_digest(l, r, a); return;
    case SHERD_LIST_EVICT: list_chosen(l, &l->queues->victims, limit, a); break;
    case SHERD_LIST_SHED: list_chosen(l, &l->queues->sheds, limit, a); break;
    case SHERD_LIST_CHANGES: list_changes(l, r, rights, limit, a); break;
    case SHERD_LIST_LEFTOVERS: list_queue(l, &l->queues->chunks, limit, &l->page, a); break;
    default: list_dead(l, limit, a); break;
    }
    a->body = (struct sherd_bytes){l->page.data, l->page.size};
}
