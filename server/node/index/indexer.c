#include "server/node/index/indexer.h"

#include <sys/param.h>

#include "server/common/bits.h"
#include "server/store/slice.h"

enum {
    BUFFER_BYTES = 2 << 20,
    OPENING_BUFFER_BYTES = 64 << 20, /* the larger it is, the fewer pages are written twice */
    BUFFER_SHARE = 64,               /* of the process's memory, at most */
    OPENING_BUFFER_SHARE = 8,
    TIME_SHARE = 3, /* a slice takes this part of the time since the last one */
    STEP_KEYS = 64, /* between two looks at the clock */
    STEPS_MIN = 8,  /* of a build that begins: an empty namespace is ready at once */
    REBUILD_AFTER_MS = 10000,
};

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

    if (!is_in_memory && x->rebuild_ms != 0) return;
    *mine = (struct sherd_index_namespace){ns->id, SHERD_INDEX_BUILDING, is_in_memory};
    x->has_build = true;
}

/* Returns whether it has looked at the map. */
static bool follow_map(struct sherd_indexer *x)
{
    const struct sherd_partitions *partitions = x->records->partitions;
    struct sherd_index *index = &x->records->index;
    uint64_t now_ms = x->records->clock->now_ms;

    if (index->has_lost_file) x->rebuild_ms = now_ms + REBUILD_AFTER_MS;
    index->has_lost_file = false;
    if (x->rebuild_ms != 0 && now_ms >= x->rebuild_ms)
        x->rebuild_ms = 0;
    else if (x->map_hash == partitions->hash)
        return false;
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
        if (x->partition == ns->first + ns->partitions)
            index->namespaces[x->place].state = SHERD_INDEX_READY;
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
    s->is_running = sherd_index_seek(&x->records->index, is_in_memory, &s->at) == 1;
    if (!s->is_running) return true;
    if (is_stale(x, s))
        sherd_index_remove(&x->records->index, is_in_memory, sherd_key_position_view(&s->at));
    sherd_key_position_pass(&s->at);
    return true;
}

/* Returns whether more can be done now. */
static bool work(struct sherd_indexer *x)
{
    unsigned done = 0;

    while (done < STEP_KEYS && (build_one(x) || sweep_one(x, true) || sweep_one(x, false)))
        done++;
    sherd_index_flush(&x->records->index, x->records->clock->now_ms);
    return done == STEP_KEYS && x->records->broken == 0;
}

void sherd_indexer_open(struct sherd_indexer *x, uint64_t budget_bytes)
{
    struct sherd_index *index = &x->records->index;

    index->buffer_bytes = MIN(OPENING_BUFFER_BYTES, budget_bytes / OPENING_BUFFER_SHARE);
    follow_map(x);
    while (work(x)) {
    }
    index->buffer_bytes = MIN(BUFFER_BYTES, budget_bytes / BUFFER_SHARE);
    sherd_index_flush(index, x->records->clock->now_ms);
}

static bool has_work(const struct sherd_indexer *x)
{
    return x->has_build || x->sweeps[0].is_due || x->sweeps[0].is_running || x->sweeps[1].is_due ||
           x->sweeps[1].is_running;
}

void sherd_indexer_step(struct sherd_indexer *x, bool is_synced)
{
    if (!is_synced) {
        sherd_index_undo(&x->records->index);
        return;
    }
    sherd_index_flush(&x->records->index, x->records->clock->now_ms);

    unsigned steps_min = follow_map(x) ? STEPS_MIN : 0;

    follow_drops(x);
    if (!has_work(x)) return;

    uint64_t now_us = sherd_clock_now_us();
    struct sherd_slice slice = {now_us + MIN((now_us - x->worked_us) / TIME_SHARE, SHERD_SLICE_US)};

    for (unsigned steps = 1; work(x) && (steps < steps_min || !sherd_slice_is_over(slice));)
        steps++;
    x->worked_us = sherd_clock_now_us();
}
