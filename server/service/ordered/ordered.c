#include "server/service/ordered/ordered.h"

#include <errno.h>

#include "coord/base/bytes.h"
#include "coord/wire/ordered.h"
#include "server/common/bits.h"

enum {
    PAGE_BYTES = 1 << 20, /* it ends with the item that passes this */
    VISITS_MAX = 8192,    /* keys looked at for one page */
    CLOCK_VISITS = 8,     /* between two looks at the clock */
};

struct walk {
    struct sherd_listing *listing;
    struct sherd_ordered_query query;
    bool is_in_memory;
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

    for (uint16_t p = ns->first; p < ns->first + ns->partitions; p++) {
        const struct sherd_partition_state *state = &l->partitions->states[p];
        const struct sherd_ordered_holding holding = {p, state->slot, state->epoch,
                                                      state->collection.fence};

        if (sherd_partitions_check(l->partitions, p, state->epoch, state->slot) !=
                SHERD_REASON_NONE ||
            sherd_metadata_awaits_durable_seal(l->metadata, p))
            continue;
        sherd_put_bit(w->served, p, sherd_ordered_page_put_holding(&l->page, &holding) == 0);
    }
}

static bool holds_value(const struct sherd_record *record, uint64_t time_ms)
{
    const struct sherd_entry *newest = &record->entries[record->count - 1];

    return newest->committed && !(newest->meta.flags & SHERD_META_TOMBSTONE) &&
           !sherd_meta_is_expired(&newest->meta, time_ms);
}

/* Puts the record of the key at the position on the page, and moves on. Returns 0; -EBUSY if the
 * page must end before this key; or another negative errno if the page is worthless. */
static int visit(struct walk *w)
{
    struct sherd_listing *l = w->listing;
    struct sherd_store_key key = sherd_records_key(l->records, sherd_key_position_view(&w->at));
    struct sherd_record record;
    size_t skipped = 0;

    record.count = 0;
    if (sherd_bit(w->served, key.partition)) {
        int rc = sherd_records_load(l->records, &key, false, &record);

        if (rc < 0) return rc;
        if (record.count == 0) sherd_index_remove(&l->records->index, w->is_in_memory, key.key);
    }
    if (record.count != 0) {
        if (!sherd_listing_show(l, &key, &record)) return -EBUSY;
        for (uint8_t i = 0; i < record.count; i++)
            record.entries[i].shard = (struct sherd_bytes){NULL, 0};
        if (holds_value(&record, w->time_ms)) {
            skipped = sherd_ordered_common_prefix(&w->query, key.key);
            w->values++;
        }
        if (!sherd_listing_reserve(
                l, 1 + sherd_wire_item_bytes(key.key, record.entries, record.count)))
            return -ENOMEM;
        sherd_ordered_page_put_item(&l->page, key.key, skipped != 0, record.entries, record.count);
    }
    if (skipped != 0)
        pass_prefix(w, skipped);
    else
        sherd_key_position_pass(&w->at);
    return 0;
}

/* Returns the state of the page, or a negative errno. Each page moves on by at least one key. */
static int put_items(struct walk *w)
{
    struct sherd_listing *l = w->listing;
    struct sherd_slice slice = sherd_listing_take_slice(l);

    for (unsigned visits = 0; !w->is_at_end; visits++) {
        int rc = sherd_index_seek(&l->records->index, w->is_in_memory, &w->at);

        if (rc < 0) return rc;
        if (rc == 0 || !sherd_bytes_has_prefix(sherd_key_position_view(&w->at), w->query.prefix))
            break;
        if (w->values == w->query.count || visits == VISITS_MAX || l->page.size >= PAGE_BYTES ||
            (visits % CLOCK_VISITS == 1 && sherd_slice_is_over(slice)))
            return SHERD_ORDERED_MORE;
        rc = visit(w);
        if (rc < 0) return rc == -EBUSY && visits > 0 ? SHERD_ORDERED_MORE : rc;
    }
    return SHERD_ORDERED_END;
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
    go_to_start(&w, sherd_key_position_view(&first));
    if (make_page(&w, ns) < 0) return SHERD_REASON_FULL;
    *out = (struct sherd_bytes){l->page.data, l->page.size};
    return SHERD_REASON_NONE;
}
