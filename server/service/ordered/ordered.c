#include "server/service/ordered/ordered.h"

#include <errno.h>
#include <sys/param.h>

#include "coord/base/bytes.h"
#include "coord/wire/ordered.h"
#include "server/common/bits.h"

enum {
    PAGE_BYTES = 1 << 20,       /* it ends with the item that passes this */
    VISITS_MAX = 8192,          /* keys looked at for one page */
    TURN_SHARD_BYTES = 4 << 20, /* further pages of a turn have no shards */
    BATCH_KEYS = 32,
    BATCH_BYTES = 4096,
};

struct batch {
    size_t count;
    struct sherd_store_key keys[BATCH_KEYS];
    bool loads_shards[BATCH_KEYS];
    uint8_t bytes[BATCH_BYTES];
};

struct walk {
    struct sherd_listing *listing;
    struct sherd_ordered_query query;
    bool is_in_memory;
    uint8_t k;
    uint8_t served[SHERD_PARTITIONS / 8];
    uint64_t time_ms;
    unsigned values; /* on the page */
    bool is_at_end;
    struct sherd_key_position at;
};

/* Writes the lowest key of the prefix's key space. Returns false if the prefix is in neither. */
static bool find_first_key(struct sherd_bytes prefix, struct sherd_key_position *out)
{
    struct sherd_bytes within = sherd_key_within(prefix);
    bool is_reserved = sherd_key_is_reserved(prefix);
    uint8_t first = is_reserved ? 0 : SHERD_OWN_KEY + 1;

    out->size = sherd_key_in_space(sherd_key_namespace(prefix), is_reserved,
                                   (struct sherd_bytes){&first, 1}, out->bytes);
    return is_reserved || within.size == 0 || *(const uint8_t *)within.data != SHERD_OWN_KEY;
}

/* Moves behind all keys that begin with the first `size` bytes of the position. */
static void pass_prefix(struct walk *w, size_t size)
{
    while (size > 0 && w->at.bytes[size - 1] == UINT8_MAX)
        size--;
    w->at.size = size;
    w->is_at_end = size == 0;
    if (size > 0) w->at.bytes[size - 1]++;
}

static void raise_to(struct sherd_key_position *at, struct sherd_bytes least)
{
    if (sherd_store_compare_keys(sherd_key_position_view(at), least) < 0)
        sherd_key_position_set(at, least);
}

static void go_to_start(struct walk *w, struct sherd_bytes first_key)
{
    sherd_key_position_set(&w->at, w->query.from);
    if (w->query.start == SHERD_ORDERED_AFTER) sherd_key_position_pass(&w->at);
    if (w->query.start == SHERD_ORDERED_PAST) pass_prefix(w, w->at.size);
    raise_to(&w->at, w->query.prefix);
    raise_to(&w->at, first_key);
}

/* Names the partitions of which a LIST would be served. */
static void put_holdings(struct walk *w, const struct sherd_namespace *ns)
{
    struct sherd_listing *l = w->listing;
    struct sherd_ordered_holding previous = {0};

    for (uint16_t p = ns->first; p < ns->first + ns->partitions; p++) {
        const struct sherd_partition_state *state = &l->partitions->states[p];
        const struct sherd_ordered_holding holding = {p, state->slot, state->epoch,
                                                      state->collection.fence};

        if (sherd_partitions_check(l->partitions, p, state->epoch, state->slot) !=
                SHERD_REASON_NONE ||
            sherd_partitions_lacks_lease(l->partitions, p) ||
            sherd_metadata_awaits_durable_seal(l->metadata, p))
            continue;
        if (sherd_ordered_page_put_holding(&l->page, &previous, &holding) < 0) continue;
        sherd_put_bit(w->served, p, true);
        previous = holding;
    }
}

static bool holds_value(const struct sherd_record *record, uint64_t time_ms)
{
    const struct sherd_entry *newest = &record->entries[record->count - 1];

    return newest->committed && !(newest->meta.flags & SHERD_META_TOMBSTONE) &&
           !sherd_meta_is_expired(&newest->meta, time_ms);
}

/* A read in the other namespaces does more than to return the value: it is charged, keeps the value
 * in the cache, or refreshes it from the origin. */
static bool lists_values(const struct sherd_namespace *ns)
{
    return ns->tenant == 0 && ns->kind != SHERD_CACHE && ns->origin[0] == '\0';
}

/* Only the data shards are sent, which together are as large as the value. */
static bool may_send_shard(const struct walk *w, const struct sherd_store_key *key)
{
    const struct sherd_listing *l = w->listing;

    return w->query.value_max != 0 && sherd_bit(w->served, key->partition) &&
           l->partitions->states[key->partition].slot < w->k &&
           l->ordered_shard_bytes < TURN_SHARD_BYTES &&
           sherd_ordered_common_prefix(&w->query, key->key) == 0;
}

/* A store on disk loads all shards of a record or none. */
static bool is_small(const struct walk *w, const struct sherd_record *record)
{
    for (uint8_t i = 0; i < record->count; i++)
        if (sherd_meta_coded_size(&record->entries[i].meta) > w->query.value_max) return false;
    return true;
}

static void trim_shards(struct walk *w, const struct sherd_store_key *key,
                        struct sherd_record *record)
{
    struct sherd_listing *l = w->listing;
    struct sherd_entry *newest = &record->entries[record->count - 1];

    for (struct sherd_entry *e = record->entries; e < newest; e++)
        e->shard = (struct sherd_bytes){NULL, 0};
    if (newest->has_shard && newest->shard.data && may_send_shard(w, key) && is_small(w, record))
        l->ordered_shard_bytes += newest->shard.size;
    else
        newest->shard = (struct sherd_bytes){NULL, 0};
}

/* Puts the record of the key at the position on the page, and moves on. Returns 0; -EBUSY if the
 * page must end before this key; or another negative errno if the page is worthless. */
static int visit(struct walk *w, const struct sherd_store_key *key, bool loads_shards)
{
    struct sherd_listing *l = w->listing;
    struct sherd_record record;
    size_t skipped = 0;

    record.count = 0;
    if (sherd_bit(w->served, key->partition)) {
        int rc = sherd_records_load(l->records, key, loads_shards, &record);

        if (rc < 0) return rc;
        if (record.count == 0) sherd_index_remove(&l->records->index, w->is_in_memory, key->key);
    }
    if (record.count != 0) {
        if (!sherd_listing_show(l, key, &record)) return -EBUSY;
        trim_shards(w, key, &record);
        if (holds_value(&record, w->time_ms)) {
            skipped = sherd_ordered_common_prefix(&w->query, key->key);
            w->values++;
        }
        if (!sherd_listing_reserve(
                l, 1 + sherd_wire_item_bytes(key->key, record.entries, record.count)))
            return -ENOMEM;
        sherd_ordered_page_put_item(&l->page, key->key, skipped != 0, record.entries, record.count);
    }
    if (skipped != 0)
        pass_prefix(w, skipped);
    else
        sherd_key_position_pass(&w->at);
    return 0;
}

/* Has the store fetch the records together, and the shards that are to be sent. A disk is asked
 * only once a key was found missing in memory. */
static int fetch_batch(struct walk *w, struct batch *b, bool is_cold)
{
    struct sherd_records *records = w->listing->records;
    struct sherd_store *store = sherd_stores_of(records->stores, b->keys[0].partition);

    memset(b->loads_shards, 0, sizeof(b->loads_shards));
    if (b->count > 1) store->ops->expect(store, b->keys, b->count);
    for (size_t i = 0; i < b->count && !store->ops->has_shards_at_hand; i++) {
        bool sends = may_send_shard(w, &b->keys[i]);
        struct sherd_record record;

        if (!sherd_bit(w->served, b->keys[i].partition) || (!sends && !is_cold)) continue;

        int rc = sherd_records_load(records, &b->keys[i], false, &record);

        b->loads_shards[i] = rc == 0 && sends && is_small(w, &record);
        if (b->loads_shards[i] && is_cold)
            rc = sherd_records_load(records, &b->keys[i], true, &record);
        if (rc < 0 && (rc != -EINPROGRESS || !is_cold)) return rc;
    }
    return 0;
}

/* Takes the next keys from the index. Only the last can have a common prefix, which may be
 * skipped. */
static int take_batch(struct walk *w, struct batch *b)
{
    struct sherd_records *records = w->listing->records;
    size_t wanted = MIN(BATCH_KEYS, w->query.count - w->values + 1), used = 0;
    struct sherd_key_position at;

    sherd_key_position_set(&at, sherd_key_position_view(&w->at));
    for (b->count = 0; b->count < wanted && !w->is_at_end; sherd_key_position_pass(&at)) {
        int rc = sherd_index_seek(&records->index, w->is_in_memory, &at);
        const struct sherd_bytes key = {b->bytes + used, at.size};

        if (rc < 0 && (rc != -EINPROGRESS || b->count == 0)) return rc;
        if (rc <= 0 || used + key.size > sizeof(b->bytes) ||
            !sherd_bytes_has_prefix(sherd_key_position_view(&at), w->query.prefix))
            break;
        memcpy(b->bytes + used, at.bytes, key.size);
        used += key.size;
        b->keys[b->count++] = sherd_records_key(records, key);
        if (sherd_ordered_common_prefix(&w->query, key) != 0) break;
    }
    return b->count == 0 ? 0 : fetch_batch(w, b, false);
}

/* The disk has yet to give something of a batch. It is asked for all of that, and the page ends
 * here. An empty page waits instead. */
static int end_early(struct walk *w, struct batch *b, unsigned visits)
{
    if (b->count > 0) fetch_batch(w, b, true);
    w->listing->records->is_waiting = visits == 0;
    return visits == 0 ? -EINPROGRESS : SHERD_ORDERED_MORE;
}

/* Returns the state of the page, or a negative errno. Each page moves on by at least one key. */
static int put_items(struct walk *w)
{
    struct sherd_listing *l = w->listing;
    struct sherd_slice slice = sherd_listing_take_slice(l);
    struct batch batch;

    for (unsigned visits = 0;;) {
        bool is_late = visits > 0 && sherd_slice_is_over(slice);
        int rc = take_batch(w, &batch);

        if (rc < 0) return rc == -EINPROGRESS ? end_early(w, &batch, visits) : rc;
        if (batch.count == 0) return SHERD_ORDERED_END;
        for (size_t i = 0; i < batch.count; i++, visits++) {
            sherd_key_position_set(&w->at, batch.keys[i].key);
            if (is_late || w->values == w->query.count || visits == VISITS_MAX ||
                l->page.size >= PAGE_BYTES)
                return SHERD_ORDERED_MORE;
            rc = visit(w, &batch.keys[i], batch.loads_shards[i]);
            if (rc == -EINPROGRESS) return end_early(w, &batch, visits);
            if (rc < 0) return rc == -EBUSY && visits > 0 ? SHERD_ORDERED_MORE : rc;
        }
    }
}

static int make_page(struct walk *w, const struct sherd_namespace *ns)
{
    struct sherd_listing *l = w->listing;
    struct sherd_bytes next = {NULL, 0};
    int state = ns->ordered ? SHERD_ORDERED_NOT_READY : SHERD_ORDERED_OFF;

    l->page.size = 0;
    if (!sherd_listing_reserve(l, SHERD_ORDERED_HEAD_BYTES +
                                      (size_t)ns->partitions * SHERD_ORDERED_HOLDING_BYTES))
        return -ENOMEM;
    sherd_ordered_page_begin(&l->page);
    if (ns->ordered && sherd_index_state_of(&l->records->index, ns->id) == SHERD_INDEX_READY) {
        put_holdings(w, ns);
        state = put_items(w);
    }
    if (state < 0) return state;
    if (state == SHERD_ORDERED_MORE) next = sherd_key_position_view(&w->at);
    if (!sherd_listing_reserve(l, next.size)) return -ENOMEM;
    return sherd_ordered_page_end(&l->page, (enum sherd_ordered_state)state, next);
}

enum sherd_reason sherd_ordered_answer(struct sherd_listing *l, const struct sherd_request *r,
                                       const struct sherd_rights *rights, struct sherd_bytes *out)
{
    struct walk w = {.listing = l, .time_ms = sherd_local_clock_cluster_ms(l->clock)};
    struct sherd_key_position first;

    if (sherd_ordered_query_decode(r, &w.query) < 0 || !find_first_key(w.query.prefix, &first))
        return SHERD_REASON_BAD;

    const struct sherd_namespace *ns =
        sherd_namespaces_of_key(&l->partitions->namespaces, w.query.prefix);

    if (!ns || l->partitions->version == 0 || l->metadata->serial.is_unconfirmed ||
        sherd_partitions_is_replaced(l->partitions))
        return SHERD_REASON_STRANGER;
    /* Who may see one key of a key space may see all of them. */
    if (!sherd_rights_may_see(rights, sherd_key_position_view(&first))) return SHERD_REASON_DENIED;
    w.is_in_memory = sherd_stores_is_in_memory(l->stores, ns->first);
    w.k = ns->k;
    if (!lists_values(ns)) w.query.value_max = 0;
    go_to_start(&w, sherd_key_position_view(&first));
    if (make_page(&w, ns) < 0) return SHERD_REASON_FULL;
    /* Such a page takes the place of reads, to which repairs give way. */
    if (w.query.value_max != 0)
        sherd_load_add(l->load, l->clock->now_ms,
                       SHERD_LOAD_REQUEST_MS + l->page.size / SHERD_LOAD_BYTES_A_MS);
    *out = (struct sherd_bytes){l->page.data, l->page.size};
    return SHERD_REASON_NONE;
}
