/* memory.c - the store that keeps everything in memory: a table of cells a partition. */
#include <errno.h>
#include <malloc.h>
#include <sherd/ecc.h>
#include <stdlib.h>
#include <sys/param.h>

#include "client/base/clock.h"
#include "client/base/sparse.h"
#include "coord/base/assert.h"
#include "server/store/lost.h"
#include "server/store/memory/table.h"
#include "server/store/store.h"
#include "server/store/undecided.h"

#define RESERVE_BYTES_MAX (UINT64_C(64) << 20)

enum {
    RESERVE_PART = 8,
    ROUNDING_BYTES_MAX = 4096,   /* by which an allocator may round one piece up */
    HOLES_SHARE = 64,            /* of the limit: so much may lie unused between cells */
    COMPACTED_BYTES = 256 << 10, /* in one turn, and as much as that has brought */
    /* Holes that nothing has filled for a period are closed too, beyond so many bytes. */
    IDLE_PERIOD_US = 1000000,
    IDLE_BYTES_MIN = 1 << 20,
    IDLE_TIME_SHARE = 5, /* of the time between two turns */
    IDLE_SLICE_US_MAX = 20000,
    IDLE_STEP_BYTES = 32 << 10, /* between two looks at the clock */
};

_Static_assert((UINT64_C(1) << SHERD_WRITER_CLOCK_BITS >> 16) %
                       ((uint64_t)SHERD_UNDECIDED_SPAN_MS * SHERD_UNDECIDED_SPANS) ==
                   0,
               "the lower bits of a clock say in which span it is counted");

struct memory {
    struct sherd_store store; /* first: struct sherd_store * points here */
    struct sherd_store_stats stats;
    struct sherd_store_undecided undecided;
    uint64_t tables_bytes;    /* of all tables */
    uint64_t table_bytes_max; /* of the largest table; the next growth may take this much again */
    uint64_t grown_bytes;     /* by the entries of this turn */
    uint64_t synced_us, period_end_us;
    uint64_t least_hole_bytes; /* of this period */
    uint64_t idle_hole_bytes;  /* that are still to be closed */
    struct sherd_store_spares spares;
    uint16_t table_count; /* the tables from here on have never been used */
    struct sherd_store_table tables[SHERD_PARTITIONS];
    struct sherd_store_shards shards[SHERD_PARTITIONS];
    struct sherd_store_heap heap;
};

/* What one apply() allocates, all of it before it changes anything. */
struct pieces {
    struct sherd_store_cell *entry;  /* the new entry */
    struct sherd_store_cell *bounds; /* bounds, if there was no cell for them yet */
    struct sherd_store_block *block; /* for the chain, if it outgrows what it has */
};

static struct memory *memory_of(struct sherd_store *s) { return (struct memory *)s; }

static struct sherd_store_table *table_of(struct sherd_store *s, uint16_t partition)
{
    struct memory *m = memory_of(s);

    SHERD_ASSERT(partition < SHERD_PARTITIONS);
    if (partition >= m->table_count) m->table_count = (uint16_t)(partition + 1);
    return &m->tables[partition];
}

/* What depends on whether an entry is committed. Unsigned sums may wrap on the way: `times` is 1 or
 * -1. */
static void count_decision(struct memory *m, const struct sherd_store_cell *c, int times)
{
    uint64_t by = (uint64_t)times;
    uint8_t flags = sherd_store_cell_meta_flags(c);

    if (!c->is_committed) {
        sherd_store_undecided_count(&m->undecided, c->clock_lower, times);
        return;
    }
    if (c->is_expired || (flags & SHERD_META_TOMBSTONE)) m->stats.tombstones += by;
    if (sherd_store_counts_as_lost(sherd_store_cell_key(c), flags)) m->stats.lost += by;
}

/* Every cell is counted when it comes, and when it goes. */
static void count_cell(struct memory *m, struct sherd_store_cell *c, int times)
{
    uint64_t by = (uint64_t)times;

    m->stats.bytes += by * sherd_store_cell_bytes(c);
    if (sherd_store_cell_is_bounds(c)) return;
    count_decision(m, c, times);
    if (sherd_store_cell_has_shard(c)) {
        m->stats.shards += by;
        m->stats.shard_bytes += by * sherd_store_cell_shard_size(c);
    }
}

static void drop_cell(struct memory *m, struct sherd_store_cell *c)
{
    count_cell(m, c, -1);
    sherd_store_cell_free(&m->heap, c);
}

/* Adds a key that has only bounds, and takes it away again (`times` -1). */
static void count_bounds(struct memory *m, const struct sherd_store_cells *cells, int times)
{
    if (cells->count != 1 || !sherd_store_cell_is_bounds(cells->at[0])) return;
    m->stats.bounds_keys += (uint64_t)times;
    m->stats.bounds_bytes += (uint64_t)times * sherd_store_cell_bytes(cells->at[0]);
}

static void drop_chain(struct memory *m, struct sherd_store_chain chain)
{
    struct sherd_store_cells cells;

    sherd_store_chain_cells(chain, &cells);
    count_bounds(m, &cells, -1);
    for (uint8_t i = 0; i < cells.count; i++)
        drop_cell(m, cells.at[i]);
    m->stats.bytes -= sherd_store_chain_bytes(chain);
    sherd_store_chain_fini(&m->spares, chain);
}

/* The table may have become smaller, or be gone. */
static void count_shrinking(struct memory *m, const struct sherd_store_table *t, uint64_t before)
{
    uint64_t after = sherd_store_table_bytes(t);

    m->stats.bytes -= before - after;
    m->tables_bytes -= before - after;
    if (after == before || before != m->table_bytes_max) return;
    m->table_bytes_max = 0;
    for (size_t i = 0; i < m->table_count; i++)
        m->table_bytes_max = MAX(m->table_bytes_max, sherd_store_table_bytes(&m->tables[i]));
}

static void remove_key(struct memory *m, struct sherd_store_table *t, struct sherd_store_slot *slot)
{
    uint64_t before = sherd_store_table_bytes(t);

    drop_chain(m, sherd_store_slot_chain(slot));
    m->stats.keys--;
    sherd_store_table_remove(t, slot);
    count_shrinking(m, t, before);
}

static int reserve_slot(struct memory *m, struct sherd_store_table *t)
{
    uint64_t before = sherd_store_table_bytes(t), after = 0;
    int rc = sherd_store_table_reserve(t, m->store.hash_seed);

    after = sherd_store_table_bytes(t);
    m->stats.bytes += after - before;
    m->tables_bytes += after - before;
    if (after > m->table_bytes_max) m->table_bytes_max = after;
    return rc;
}

/* NULL: the key has none. They are the last of its cells. */
static struct sherd_store_cell *bounds_of(const struct sherd_store_cells *cells)
{
    struct sherd_store_cell *last = cells->count > 0 ? cells->at[cells->count - 1] : NULL;

    return last && sherd_store_cell_is_bounds(last) ? last : NULL;
}

static uint8_t count_entries(const struct sherd_store_cells *cells)
{
    return (uint8_t)(cells->count - (bounds_of(cells) != NULL));
}

/* Only the fields in use are written: a record has room for many entries, and nearly always one of
 * them is used. */
static void fill_record(const struct memory *m, struct sherd_store_chain chain,
                        struct sherd_record *out)
{
    struct sherd_store_cells cells;
    const struct sherd_store_cell *bounds;

    sherd_store_chain_cells(chain, &cells);
    bounds = bounds_of(&cells);
    out->count = count_entries(&cells);
    SHERD_ASSERT(out->count <= SHERD_ENTRIES_MAX);
    for (uint8_t i = 0; i < out->count; i++)
        sherd_store_cell_entry(&m->heap, cells.at[i], &out->entries[i]);
    out->promised = out->refused = SHERD_BALLOT_ZERO;
    if (bounds) sherd_store_cell_bounds(bounds, &out->promised, &out->refused);
}

static struct sherd_store_chain chain_of(const struct sherd_store_slot *slot)
{
    return slot ? sherd_store_slot_chain(slot) : (struct sherd_store_chain){0};
}

static int memory_load(struct sherd_store *s, const struct sherd_store_key *key, bool with_shards,
                       struct sherd_record *out)
{
    const struct sherd_store_slot *slot =
        sherd_store_table_find(table_of(s, key->partition), key->hash, key->key);

    fill_record(memory_of(s), chain_of(slot), out);
    if (with_shards) sherd_store_check_shards(s, out);
    return 0;
}

/* Nothing of it is in a cache of the processor, and each step needs the one before. */
static void memory_expect(struct sherd_store *s, const struct sherd_store_key *keys, size_t count)
{
    const struct sherd_store_table *tables = ((const struct memory *)s)->tables;

    for (size_t i = 0; i < count; i++)
        __builtin_prefetch(&tables[keys[i].partition]);
    for (size_t i = 0; i < count; i++)
        sherd_store_table_fetch_slot(&tables[keys[i].partition], keys[i].hash);
    for (size_t i = 0; i < count; i++)
        sherd_store_table_fetch_cell(&tables[keys[i].partition], keys[i].hash);
}

static const struct sherd_entry *new_entry(const struct sherd_record *r)
{
    for (uint8_t i = 0; i < r->count; i++)
        if (!r->entries[i].handle) return &r->entries[i];
    return NULL;
}

static int allocate(struct memory *m, const struct sherd_store_key *key,
                    struct sherd_store_chain chain, const struct sherd_record *record,
                    const struct sherd_change *change, bool framed, struct pieces *out)
{
    struct sherd_store_cells cells;
    bool with_bounds = sherd_record_has_bounds(record);

    sherd_store_chain_cells(chain, &cells);
    if (change->put) {
        const struct sherd_entry *e = new_entry(record);
        SHERD_ASSERT(e);
        out->entry = sherd_store_cell_of_entry(&m->heap, key->partition, key->key, e, framed);
        if (!out->entry) return -ENOMEM;
        if (!framed && sherd_store_cell_frame(out->entry) &&
            sherd_store_cell_copy(out->entry, e->shard) < 0)
            return -ENOMEM;
    }
    if (with_bounds && !bounds_of(&cells)) {
        out->bounds = sherd_store_cell_of_bounds(&m->heap, key->partition, key->key);
        if (!out->bounds) return -ENOMEM;
    }
    return sherd_store_chain_reserve(&m->spares, chain, (uint8_t)(record->count + with_bounds),
                                     &out->block);
}

static void free_pieces(struct memory *m, struct pieces *p)
{
    if (p->entry) sherd_store_cell_free(&m->heap, p->entry);
    if (p->bounds) sherd_store_cell_free(&m->heap, p->bounds);
    free(p->block);
}

static void mark_cell(struct memory *m, struct sherd_store_cell *c, bool committed, bool shown)
{
    if (shown) c->is_shown = 1;
    if (!committed) return;
    count_decision(m, c, -1);
    c->is_committed = 1;
    count_decision(m, c, 1);
}

/* Drops and marks a key's entries as `change` says. */
static void change_entries(struct memory *m, const struct sherd_store_cells *cells,
                           const struct sherd_change *change)
{
    uint8_t count = count_entries(cells); /* asks the last cell, which may go */

    for (uint8_t i = 0; i < count; i++) {
        if (change->dropped >> i & 1)
            drop_cell(m, cells->at[i]);
        else
            mark_cell(m, cells->at[i], change->committed >> i & 1, change->shown >> i & 1);
    }
}

/* The cells that `record` describes; `added` is its entry without a handle. */
static void list_cells(const struct sherd_record *record, struct sherd_store_cell *added,
                       struct sherd_store_cell *bounds, struct sherd_store_cells *out)
{
    out->count = record->count;
    for (uint8_t i = 0; i < record->count; i++) {
        struct sherd_store_cell *c = record->entries[i].handle;
        out->at[i] = c ? c : added;
        SHERD_ASSERT(out->at[i]);
    }
    if (bounds) out->at[out->count++] = bounds;
}

/* Everything is allocated: from here on nothing fails. */
static struct sherd_store_chain apply_to_chain(struct memory *m, struct sherd_store_chain chain,
                                               const struct sherd_record *record,
                                               const struct sherd_change *change,
                                               const struct pieces *new)
{
    struct sherd_store_cells before, after;
    struct sherd_store_cell *bounds;

    sherd_store_chain_cells(chain, &before);
    bounds = bounds_of(&before);
    count_bounds(m, &before, -1);
    change_entries(m, &before, change);
    if (new->entry) count_cell(m, new->entry, 1);
    if (new->bounds) count_cell(m, new->bounds, 1);
    if (bounds && !sherd_record_has_bounds(record)) {
        drop_cell(m, bounds);
        bounds = NULL;
    }
    if (new->bounds) bounds = new->bounds;
    if (bounds) sherd_store_cell_set_bounds(bounds, record->promised, record->refused);
    list_cells(record, new->entry, bounds, &after);
    count_bounds(m, &after, 1);
    m->stats.bytes -= sherd_store_chain_bytes(chain);
    chain = sherd_store_chain_replace(&m->spares, chain, &after, new->block);
    m->stats.bytes += sherd_store_chain_bytes(chain);
    return chain;
}

static int apply_to_key(struct sherd_store *s, const struct sherd_store_key *key,
                        const struct sherd_record *record, const struct sherd_change *change,
                        zmq_msg_t *frame)
{
    struct memory *m = memory_of(s);
    struct sherd_store_table *t = table_of(s, key->partition);
    struct sherd_store_slot *slot = sherd_store_table_find(t, key->hash, key->key);
    struct sherd_store_chain chain = chain_of(slot);
    bool empty = change->forget || (record->count == 0 && !sherd_record_has_bounds(record));
    struct pieces new = {NULL, NULL, NULL};
    int rc = 0;

    if (empty) {
        if (slot) remove_key(m, t, slot);
        return 0;
    }
    rc = allocate(m, key, chain, record, change, frame != NULL, &new);
    if (rc == 0 && !slot) rc = reserve_slot(m, t);
    if (rc < 0) {
        free_pieces(m, &new);
        return rc;
    }
    if (frame && new.entry && sherd_store_cell_frame(new.entry))
        sherd_store_cell_take(new.entry, frame);
    if (new.entry) m->grown_bytes += sherd_store_cell_bytes(new.entry);
    chain = apply_to_chain(m, chain, record, change, &new);
    if (slot) {
        sherd_store_slot_set_chain(slot, chain);
    } else {
        sherd_store_table_insert(t, key->hash, chain);
        m->stats.keys++;
    }
    return 0;
}

static int memory_apply(struct sherd_store *s, const struct sherd_store_key *key,
                        const struct sherd_record *record, const struct sherd_change *change,
                        zmq_msg_t *frame)
{
    struct memory *m = memory_of(s);
    struct sherd_store_shards before = {.count = m->stats.shards, .bytes = m->stats.shard_bytes};
    int rc = apply_to_key(s, key, record, change, frame);

    m->shards[key->partition].count += m->stats.shards - before.count;
    m->shards[key->partition].bytes += m->stats.shard_bytes - before.bytes;
    return rc;
}

static zmq_msg_t *memory_frame(struct sherd_store *s, void *handle)
{
    (void)s;
    return sherd_store_cell_frame(handle);
}

static uint64_t reserve_of(uint64_t bytes_max)
{
    uint64_t reserve = bytes_max / RESERVE_PART;

    return reserve < RESERVE_BYTES_MAX ? reserve : RESERVE_BYTES_MAX;
}

/* Counts what an entry may take at most: its cell, a cell of bounds, its frame, a block, a larger
 * table. */
static bool memory_has_room(const struct sherd_store *s, size_t key_size, size_t shard_size,
                            bool use_reserve)
{
    const struct memory *m = (const struct memory *)s;
    uint64_t limit = use_reserve ? m->stats.bytes_max : m->stats.bytes_soft_max;
    uint64_t need = 2 * (SHERD_CELL_HEADER_BYTES_MAX + key_size + ROUNDING_BYTES_MAX) + shard_size +
                    SHERD_CELL_ZMQ_BYTES + SHERD_CHAIN_BYTES_MAX + m->table_bytes_max;

    /* Mostly a delete replaces what it deletes. */
    if (use_reserve && shard_size == 0) {
        need -= m->table_bytes_max;
        limit += reserve_of(limit);
    }
    return m->stats.bytes + need <= limit;
}

static int memory_next(struct sherd_store *s, uint16_t partition,
                       const struct sherd_store_key *cursor, bool with_shards,
                       struct sherd_store_key *key, struct sherd_record *out)
{
    struct sherd_store_table *t = table_of(s, partition);
    const struct sherd_store_slot *slot = sherd_store_table_after(t, cursor->hash, cursor->key);

    if (!slot) return 0;
    key->partition = partition;
    key->hash = sherd_store_table_hash(t, slot);
    key->key = sherd_store_cell_key(sherd_store_chain_first(sherd_store_slot_chain(slot)));
    fill_record(memory_of(s), sherd_store_slot_chain(slot), out);
    if (with_shards) sherd_store_check_shards(s, out);
    return 1;
}

static void exchange_cell(struct memory *m, uint16_t partition, const struct sherd_store_cell *cell,
                          struct sherd_store_cell *by)
{
    struct sherd_bytes key = sherd_store_cell_key(cell);
    const struct sherd_store_table *t = &m->tables[partition];
    struct sherd_store_slot *slot =
        sherd_store_table_find(t, sherd_hash_key(t->seed, key.data, key.size), key);

    SHERD_ASSERT(slot);
    sherd_store_slot_set_chain(slot, sherd_store_chain_exchange(chain_of(slot), cell, by));
}

/* Returns the cell that has taken its place. NULL: no memory. */
static struct sherd_store_cell *strip_cell(struct memory *m, const struct sherd_store_key *key,
                                           struct sherd_store_cell *cell)
{
    struct sherd_store_cell *bare;
    struct sherd_entry entry;

    sherd_store_cell_entry(&m->heap, cell, &entry);
    entry.has_shard = false;
    bare = sherd_store_cell_of_entry(&m->heap, key->partition, key->key, &entry, false);
    if (!bare) return NULL;
    bare->heat = cell->heat;
    exchange_cell(m, key->partition, cell, bare);
    count_cell(m, bare, 1);
    if (sherd_store_cell_has_shard(cell)) m->shards[key->partition].count--;
    m->shards[key->partition].bytes -= sherd_store_cell_shard_size(cell);
    drop_cell(m, cell);
    return bare;
}

static int memory_strip(struct sherd_store *s, const struct sherd_store_key *key, void *handle)
{
    return strip_cell(memory_of(s), key, handle) ? 0 : -ENOMEM;
}

static int memory_expire(struct sherd_store *s, const struct sherd_store_key *key, void *handle)
{
    struct memory *m = memory_of(s);
    struct sherd_store_cell *cell = handle;

    if (sherd_store_cell_has_shard(cell)) cell = strip_cell(m, key, cell);
    if (!cell) return -ENOMEM;
    count_decision(m, cell, -1);
    cell->is_expired = 1;
    count_decision(m, cell, 1);
    return 0;
}

static void memory_drop_partition(struct sherd_store *s, uint16_t partition)
{
    struct memory *m = memory_of(s);
    struct sherd_store_table *t = table_of(s, partition);
    struct sherd_store_slot *slot = sherd_store_table_walk(t, t->slots);
    uint64_t before = sherd_store_table_bytes(t);

    for (; slot; slot = sherd_store_table_walk(t, slot + 1))
        drop_chain(m, sherd_store_slot_chain(slot));
    m->stats.keys -= t->count;
    m->shards[partition] = (struct sherd_store_shards){0};
    sherd_store_table_fini(t);
    count_shrinking(m, t, before);
}

static int memory_save(struct sherd_store *s, enum sherd_store_note note, struct sherd_bytes bytes)
{
    (void)s;
    (void)note;
    (void)bytes;
    return 0;
}

static struct sherd_bytes memory_fetch(struct sherd_store *s, enum sherd_store_note note)
{
    (void)s;
    (void)note;
    return (struct sherd_bytes){NULL, 0};
}

static void move_cell(void *context, uint16_t partition, void *from, void *to)
{
    exchange_cell(context, partition, from, to);
    sherd_store_cell_move(from, to);
}

/* The holes that overwrites leave are filled again at once, and are not worth any copying. */
static void find_idle_holes(struct memory *m, uint64_t now_us)
{
    m->least_hole_bytes = MIN(m->least_hole_bytes, m->heap.slabs.hole_bytes);
    m->idle_hole_bytes = MIN(m->idle_hole_bytes, m->heap.slabs.hole_bytes);
    if (now_us < m->period_end_us) return;
    if (m->least_hole_bytes > IDLE_BYTES_MIN + m->stats.bytes / HOLES_SHARE)
        m->idle_hole_bytes = m->least_hole_bytes;
    m->least_hole_bytes = m->heap.slabs.hole_bytes;
    m->period_end_us = now_us + IDLE_PERIOD_US;
}

/* A busy server has many short turns, so its clients wait for short slices only. */
static void close_idle_holes(struct memory *m)
{
    uint64_t now_us = sherd_clock_now_us();
    uint64_t until_us = now_us + MIN((now_us - m->synced_us) / IDLE_TIME_SHARE, IDLE_SLICE_US_MAX);

    find_idle_holes(m, now_us);
    while (m->idle_hole_bytes > 0 && now_us < until_us) {
        uint64_t before = m->heap.slabs.hole_bytes;

        sherd_slabs_compact(&m->heap.slabs, IDLE_STEP_BYTES, move_cell, m);
        m->idle_hole_bytes -= MIN(m->idle_hole_bytes, before - m->heap.slabs.hole_bytes);
        now_us = sherd_clock_now_us();
    }
    m->synced_us = now_us;
}

/* Nobody holds a view now. */
static int memory_sync(struct sherd_store *s)
{
    struct memory *m = memory_of(s);

    if (m->heap.slabs.hole_bytes > m->stats.bytes_max / HOLES_SHARE)
        sherd_slabs_compact(&m->heap.slabs, COMPACTED_BYTES + m->grown_bytes, move_cell, m);
    m->grown_bytes = 0;
    close_idle_holes(m);
    return 0;
}

static int memory_fault(const struct sherd_store *s)
{
    (void)s;
    return 0;
}

/* An eighth, at most 64 MiB, is for deletes and what finishes others' writes. */
static uint64_t soft_max(uint64_t bytes_max) { return bytes_max - reserve_of(bytes_max); }

static bool memory_has_undecided(const struct sherd_store *s, uint64_t clock)
{
    return sherd_store_undecided_has(&((const struct memory *)s)->undecided, clock);
}

static void memory_limit(struct sherd_store *s, uint64_t bytes_max, uint64_t withheld)
{
    memory_of(s)->stats.bytes_max = bytes_max;
    memory_of(s)->stats.bytes_soft_max = soft_max(bytes_max - withheld);
}

static void memory_charge(struct sherd_store *s, int64_t bytes)
{
    memory_of(s)->stats.bytes += (uint64_t)bytes;
}

static struct sherd_store_shards memory_shards(const struct sherd_store *s, uint16_t partition)
{
    return ((const struct memory *)s)->shards[partition];
}

static enum sherd_heat memory_heat(const void *handle)
{
    const struct sherd_store_cell *c = handle;

    return (enum sherd_heat)c->heat;
}

static void memory_set_heat(void *handle, enum sherd_heat heat)
{
    struct sherd_store_cell *c = handle;

    c->heat = (unsigned)heat & SHERD_HEAT_HOT;
}

static void memory_stats(const struct sherd_store *s, struct sherd_store_stats *out)
{
    const struct memory *m = (const struct memory *)s;

    *out = m->stats;
    out->hole_bytes = m->heap.slabs.hole_bytes;
    out->undecided = m->undecided.entries;
    out->bounds_bytes += out->bounds_keys * (m->tables_bytes / (out->keys + 1));
}

static void memory_close(struct sherd_store *s)
{
    if (!s) return;
    for (unsigned p = 0; p < memory_of(s)->table_count; p++)
        memory_drop_partition(s, (uint16_t)p);
    sherd_store_spares_fini(&memory_of(s)->spares);
    sherd_slabs_fini(&memory_of(s)->heap.slabs);
    free(memory_of(s));
}

static const struct sherd_store_ops memory_ops = {
    .load = memory_load,
    .apply = memory_apply,
    .frame = memory_frame,
    .has_room = memory_has_room,
    .next = memory_next,
    .strip = memory_strip,
    .drop_partition = memory_drop_partition,
    .save = memory_save,
    .fetch = memory_fetch,
    .sync = memory_sync,
    .fault = memory_fault,
    .limit = memory_limit,
    .charge = memory_charge,
    .shards = memory_shards,
    .has_shards_at_hand = true,
    .has_undecided = memory_has_undecided,
    .expire = memory_expire,
    .heat = memory_heat,
    .set_heat = memory_set_heat,
    .expect = memory_expect,
    .stats = memory_stats,
    .close = memory_close,
};

int sherd_store_memory_open(uint64_t bytes_max, struct sherd_store **out)
{
    struct memory *m = sherd_sparse_alloc(sizeof(*m));

    if (!m) return -ENOMEM;
    if (!sherd_store_slot_can_hold(m)) {
        free(m);
        return -ENOTSUP;
    }
    m->store.ops = &memory_ops;
    memory_limit(&m->store, bytes_max, 0);
    /* The places of other namespaces take memory only once they are used, and little then. So do
     * the size classes and the writers. */
    m->stats.bytes = offsetof(struct memory, tables) +
                     SHERD_DEFAULT_PARTITIONS * (sizeof(m->tables[0]) + sizeof(m->shards[0]));
    *out = &m->store;
    return 0;
}
