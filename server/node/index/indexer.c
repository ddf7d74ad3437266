#include "server/node/index/indexer.h"

#include <sys/param.h>

#include "coord/base/bytes.h"
#include "server/common/bits.h"
#include "server/store/slice.h"

enum {
    TIME_SHARE = 3, /* a slice takes this part of the time since the last one */
    STEP_KEYS = 64, /* between two looks at the clock */
    STEPS_MIN = 8,  /* of a build that begins: an empty namespace is ready at once */
    OPENING_US = 1000000,
};

/* ---- the note: whether a sweep is due `u8`, then place `u16` and id `u16` of each namespace ----
 */

static void forget_disk(struct sherd_indexer *x)
{
    struct sherd_index *index = &x->records->index;

    for (uint16_t place = 0; place < index->namespace_count; place++)
        if (!index->namespaces[place].is_in_memory)
            index->namespaces[place].state = SHERD_INDEX_OFF;
    x->map_hash = 0;
    x->is_unsaved = true;
}

static void load_note(struct sherd_indexer *x)
{
    struct sherd_store *store = x->records->stores->main;
    struct sherd_index *index = &x->records->index;

    if (!store->ops->order) return;

    struct sherd_bytes_reader in = sherd_bytes_read(store->ops->fetch(store, SHERD_NOTE_ORDER));

    forget_disk(x);
    if (sherd_bytes_take_u8(&in) != 0) {
        memset(x->sweeps[0].due, UINT8_MAX, sizeof(x->sweeps[0].due));
        x->sweeps[0].is_due = true;
    }
    while (sherd_bytes_left(&in) > 0) {
        uint16_t place = sherd_bytes_take_u16(&in), id = sherd_bytes_take_u16(&in);

        if (in.broken || place >= SHERD_NAMESPACES_MAX) return;
        index->namespaces[place] = (struct sherd_index_namespace){id, SHERD_INDEX_READY, false};
        index->namespace_count = MAX(index->namespace_count, (uint16_t)(place + 1));
    }
}

/* While the store has a fault no record changes either, so the older note stays true. */
static void save_note(struct sherd_indexer *x)
{
    struct sherd_store *store = x->records->stores->main;
    const struct sherd_index *index = &x->records->index;
    uint8_t bytes[1 + 4 * SHERD_NAMESPACES_MAX];

    if (!x->is_unsaved || !store->ops->order || store->ops->fault(store) < 0) return;

    uint8_t *at = sherd_bytes_put_u8(bytes, x->sweeps[0].is_due || x->sweeps[0].is_running);

    for (uint16_t place = 0; place < index->namespace_count; place++)
        if (index->namespaces[place].state == SHERD_INDEX_READY &&
            !index->namespaces[place].is_in_memory)
            at = sherd_bytes_put_u16(sherd_bytes_put_u16(at, place), index->namespaces[place].id);

    const struct sherd_bytes note = {bytes, (size_t)(at - bytes)};

    x->is_unsaved =
        sherd_store_compare_keys(note, store->ops->fetch(store, SHERD_NOTE_ORDER)) != 0 &&
        store->ops->save(store, SHERD_NOTE_ORDER, note) < 0;
}

/* ---- following the map ---- */

static void follow_namespace(struct sherd_indexer *x, uint16_t place)
{
    const struct sherd_namespaces *all = &x->records->partitions->namespaces;
    const struct sherd_namespace *ns = &all->list[place];
    struct sherd_index_namespace *mine = &x->records->index.namespaces[place];
    bool is_wanted = place < all->count && ns->k != 0 && ns->ordered;

    if (mine->state != SHERD_INDEX_OFF && is_wanted && mine->id == ns->id) return;
    if (mine->state != SHERD_INDEX_OFF) x->sweeps[mine->is_in_memory].is_due = true;
    if (x->place == place) x->is_walking = false;
    mine->state = SHERD_INDEX_OFF;
    if (!is_wanted) return;

    bool is_in_memory = sherd_stores_is_in_memory(x->records->stores, ns->first);

    *mine = (struct sherd_index_namespace){ns->id, SHERD_INDEX_BUILDING, is_in_memory};
    x->has_build = true;
}

/* Returns whether it has looked at the map. */
static bool follow_map(struct sherd_indexer *x)
{
    const struct sherd_partitions *partitions = x->records->partitions;
    struct sherd_index *index = &x->records->index;
    struct sherd_store *store = x->records->stores->main;

    if (store->has_lost_order) forget_disk(x);
    store->has_lost_order = false;
    if (x->map_hash == partitions->hash) return false;
    x->is_unsaved = true;
    x->map_hash = partitions->hash;
    index->namespace_count = MAX(index->namespace_count, partitions->namespaces.count);
    for (uint16_t place = 0; place < index->namespace_count; place++)
        follow_namespace(x, place);
    return true;
}

static void follow_drops(struct sherd_indexer *x)
{
    struct sherd_metadata *m = x->records->metadata;

    if (!m->has_dropped) return;
    for (uint16_t p = 0; p < x->records->partitions->count; p++) {
        struct sherd_index_sweep *s = &x->sweeps[sherd_stores_is_in_memory(m->stores, p)];

        if (!sherd_bit(m->dropped, p)) continue;
        sherd_put_bit(s->due, p, true);
        s->is_due = true;
    }
    memset(m->dropped, 0, sizeof(m->dropped));
    m->has_dropped = false;
    x->is_unsaved = true;
}

static void enter_partition(struct sherd_indexer *x, uint16_t partition)
{
    x->partition = partition;
    x->hash = 0;
    x->key.size = 0;
}

static bool find_build(struct sherd_indexer *x)
{
    const struct sherd_index *index = &x->records->index;

    if (x->is_walking && index->namespaces[x->place].state == SHERD_INDEX_BUILDING) return true;
    x->is_walking = false;
    for (uint16_t place = 0; place < index->namespace_count && !x->is_walking; place++) {
        if (index->namespaces[place].state != SHERD_INDEX_BUILDING) continue;
        x->is_walking = true;
        x->place = place;
        enter_partition(x, x->records->partitions->namespaces.list[place].first);
    }
    x->has_build = x->is_walking;
    return x->is_walking;
}

/* Takes one record, or leaves a partition. Returns false if it cannot go on now. */
static bool build_one(struct sherd_indexer *x)
{
    if (!x->has_build || !find_build(x)) return false;

    const struct sherd_namespace *ns = &x->records->partitions->namespaces.list[x->place];
    struct sherd_store_key cursor = {x->partition, x->hash, sherd_key_position_view(&x->key)}, key;
    struct sherd_index *index = &x->records->index;
    struct sherd_record record;
    int rc = sherd_records_next(x->records, &cursor, false, &key, &record);

    if (rc < 0) return false;
    if (rc == 0) {
        enter_partition(x, (uint16_t)(x->partition + 1));
        if (x->partition < ns->first + ns->partitions) return true;
        index->namespaces[x->place].state = SHERD_INDEX_READY;
        x->is_unsaved = true;
        return true;
    }
    if (record.count != 0 && sherd_index_covers(index, key.key) && sherd_index_add(index, &key) < 0)
        return false;
    x->hash = key.hash;
    sherd_key_position_set(&x->key, key.key);
    return true;
}

static bool is_stale(struct sherd_indexer *x, const struct sherd_index_sweep *s)
{
    struct sherd_store_key key = sherd_records_key(x->records, sherd_key_position_view(&s->at));
    struct sherd_record record;

    if (!sherd_index_covers(&x->records->index, key.key)) return true;
    return key.partition != SHERD_NO_PARTITION && sherd_bit(s->doubtful, key.partition) &&
           sherd_records_load(x->records, &key, false, &record) == 0 && record.count == 0;
}

/* Checks one key. Returns false if there is nothing to do. */
static bool sweep_one(struct sherd_indexer *x, bool is_in_memory)
{
    struct sherd_index_sweep *s = &x->sweeps[is_in_memory];

    if (!s->is_running) {
        if (!s->is_due) return false;
        memcpy(s->doubtful, s->due, sizeof(s->due));
        memset(s->due, 0, sizeof(s->due));
        s->is_due = false;
        s->at.size = 0;
    }

    int rc = sherd_index_seek(&x->records->index, is_in_memory, &s->at);

    s->is_running = rc != 0;
    x->is_unsaved |= rc == 0;
    if (rc <= 0) return rc == 0;
    x->records->is_waiting = false;
    if (is_stale(x, s))
        sherd_index_remove(&x->records->index, is_in_memory, sherd_key_position_view(&s->at));
    if (x->records->is_waiting) return false;
    sherd_key_position_pass(&s->at);
    return true;
}

/* Returns whether more can be done now. */
static bool work(struct sherd_indexer *x)
{
    const struct sherd_store *store = x->records->stores->main;
    unsigned done = 0;

    while (done < STEP_KEYS && (build_one(x) || sweep_one(x, true) || sweep_one(x, false)))
        done++;
    return done == STEP_KEYS && x->records->broken == 0 && !store->is_behind;
}

void sherd_indexer_open(struct sherd_indexer *x)
{
    struct sherd_slice slice = sherd_slice_of(x->records->stores->main, OPENING_US);

    load_note(x);
    follow_map(x);
    while (work(x) && !sherd_slice_is_over(slice)) {
    }
    save_note(x);
}

static bool has_work(const struct sherd_indexer *x)
{
    return x->has_build || x->sweeps[0].is_due || x->sweeps[0].is_running || x->sweeps[1].is_due ||
           x->sweeps[1].is_running;
}

static void work_for_a_while(struct sherd_indexer *x, unsigned steps_min)
{
    uint64_t now_us = sherd_clock_now_us();
    struct sherd_slice slice = {now_us + MIN((now_us - x->worked_us) / TIME_SHARE, SHERD_SLICE_US)};

    for (unsigned steps = 1; work(x) && (steps < steps_min || !sherd_slice_is_over(slice));)
        steps++;
    x->worked_us = sherd_clock_now_us();
}

void sherd_indexer_step(struct sherd_indexer *x, bool is_undone)
{
    struct sherd_store *store = x->records->stores->main;

    if (is_undone) load_note(x);

    unsigned steps_min = follow_map(x) ? STEPS_MIN : 0;

    follow_drops(x);
    if (has_work(x) && (steps_min > 0 || !store->is_behind)) work_for_a_while(x, steps_min);
    save_note(x);
}
