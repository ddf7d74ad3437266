#include "server/store/disk/table.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

#include "client/base/sparse.h"
#include "coord/base/assert.h"
#include "server/store/store.h"

static constexpr size_t BLOCK_BYTES = 64 << 10;
static constexpr size_t ALIGNMENT = alignof(struct sherd_disk_row);

/* The kinds that are kept in trees, in the order of their keys. Records follow them. */
enum { EXPIRIES, NOTES, ORDERED, TREES };

enum { FIRST_BITS = 4, GROWTH_BITS = 2 };

RB_HEAD(tree, sherd_disk_row);

struct block {
    struct block *older;
    alignas(ALIGNMENT) uint8_t bytes[];
};

/* The records of a partition. Hashes are spread evenly, so their highest bits choose a bucket,
 * whose rows ascend by hash. That finds a row in one step, and keeps their order. */
struct buckets {
    struct sherd_disk_row **heads; /* null, or `first` until there is memory for more */
    struct sherd_disk_row *first[2];
    unsigned bits, count;
    uint32_t generation_min, generation_max;
};

struct sherd_disk_table {
    struct block *newest;
    size_t used, capacity; /* of the newest block */
    uint64_t bytes;
    struct tree trees[TREES];
    uint16_t partition_count;
    struct buckets partitions[SHERD_PARTITIONS];
};

static int compare(const struct sherd_disk_row *a, const struct sherd_disk_row *b)
{
    return sherd_store_compare_keys(sherd_disk_row_key(a), sherd_disk_row_key(b));
}

RB_GENERATE_INTERNAL(tree, sherd_disk_row, tree, compare, [[maybe_unused]] static)

static size_t tree_of(struct sherd_bytes key)
{
    switch (sherd_disk_kind_of(key)) {
    case SHERD_DISK_EXPIRY: return EXPIRIES;
    case SHERD_DISK_ORDERED: return ORDERED;
    default: return NOTES;
    }
}

struct sherd_disk_table *sherd_disk_table_new(void)
{
    return sherd_sparse_alloc(sizeof(struct sherd_disk_table));
}

void sherd_disk_table_free(struct sherd_disk_table *t)
{
    if (!t) return;
    for (struct buckets *b = t->partitions; b < t->partitions + t->partition_count; b++)
        if (b->heads != b->first) free(b->heads);
    for (struct block *b = t->newest, *older; b; b = older) {
        older = b->older;
        free(b);
    }
    free(t);
}

uint64_t sherd_disk_table_bytes(const struct sherd_disk_table *t) { return t ? t->bytes : 0; }

int sherd_disk_table_reserve(struct sherd_disk_table *t, unsigned rows, size_t bytes)
{
    bytes += rows * (sizeof(struct sherd_disk_row) + ALIGNMENT);
    if (t->capacity - t->used >= bytes) return 0;

    size_t capacity = roundup(MAX(bytes, BLOCK_BYTES), ALIGNMENT);
    struct block *b = malloc(sizeof(*b) + capacity);

    if (!b) return -ENOMEM;
    b->older = t->newest;
    t->newest = b;
    t->used = 0;
    t->capacity = capacity;
    return 0;
}

static void *take(struct sherd_disk_table *t, size_t bytes)
{
    void *at = t->newest->bytes + t->used;

    bytes = roundup(bytes, ALIGNMENT);
    SHERD_ASSERT(bytes <= t->capacity - t->used);
    t->used += bytes;
    t->bytes += bytes;
    return at;
}

/* ---- trees ---- */

/* The first row of a tree that is not below the key. */
static struct sherd_disk_row *find(const struct tree *tree, struct sherd_bytes key, bool *is_equal)
{
    struct sherd_disk_row *above = nullptr;

    *is_equal = false;
    for (struct sherd_disk_row *at = RB_ROOT(tree); at;) {
        int order = sherd_store_compare_keys(key, sherd_disk_row_key(at));

        *is_equal = order == 0;
        if (order == 0) return at;
        if (order < 0) above = at;
        at = order < 0 ? RB_LEFT(at, tree) : RB_RIGHT(at, tree);
    }
    return above;
}

/* ---- buckets ---- */

static size_t bucket_of(const struct buckets *b, uint64_t hash) { return hash >> (64 - b->bits); }

static struct sherd_disk_row *find_records(const struct sherd_disk_table *t,
                                           struct sherd_disk_name name)
{
    const struct buckets *b = &t->partitions[name.partition];
    struct sherd_disk_row *row = b->heads ? b->heads[bucket_of(b, name.hash)] : nullptr;

    while (row && row->name.hash <= name.hash &&
           (row->name.hash != name.hash || row->name.generation != name.generation))
        row = row->next;
    return row && row->name.hash == name.hash ? row : nullptr;
}

static const struct sherd_disk_row *seek_records(const struct sherd_disk_table *t,
                                                 struct sherd_bytes key)
{
    const struct sherd_disk_name name = sherd_disk_name_of(key);
    const struct buckets *b = &t->partitions[name.partition];
    bool is_behind = key.size > SHERD_DISK_NAME_BYTES;

    if (!b->heads || name.generation > b->generation_max) return nullptr;
    for (size_t i = bucket_of(b, name.hash); i >> b->bits == 0; i++)
        for (const struct sherd_disk_row *row = b->heads[i]; row; row = row->next)
            if (row->name.generation == name.generation &&
                (row->name.hash > name.hash || (row->name.hash == name.hash && !is_behind)))
                return row;
    return nullptr;
}

static void put_in_bucket(struct buckets *b, struct sherd_disk_row *row)
{
    struct sherd_disk_row **at = &b->heads[bucket_of(b, row->name.hash)];

    while (*at && (*at)->name.hash < row->name.hash)
        at = &(*at)->next;
    row->next = *at;
    *at = row;
}

/* Without memory, the buckets only get longer. */
static void grow(struct sherd_disk_table *t, struct buckets *b)
{
    struct sherd_disk_row **old = b->heads;
    size_t count = (size_t)1 << b->bits;
    unsigned bits = MAX(b->bits + GROWTH_BITS, FIRST_BITS);
    struct sherd_disk_row **heads = calloc((size_t)1 << bits, sizeof(*heads));

    if (!heads) return;
    b->heads = heads;
    b->bits = bits;
    t->bytes += (((size_t)1 << bits) - count) * sizeof(*heads);
    for (size_t i = 0; i < count; i++) {
        for (struct sherd_disk_row *row = old[i], *next; row; row = next) {
            next = row->next;
            put_in_bucket(b, row);
        }
    }
    if (old != b->first) free(old);
}

static void add_records(struct sherd_disk_table *t, struct sherd_disk_row *row,
                        struct sherd_disk_name name)
{
    struct buckets *b = &t->partitions[name.partition];

    if (!b->heads)
        *b = (struct buckets){.heads = b->first, .bits = 1, .generation_min = UINT32_MAX};
    if (++b->count >> b->bits != 0) grow(t, b);
    b->generation_min = MIN(b->generation_min, name.generation);
    b->generation_max = MAX(b->generation_max, name.generation);
    t->partition_count = MAX(t->partition_count, (uint16_t)(name.partition + 1));
    row->name = name;
    put_in_bucket(b, row);
}

/* ---- both ---- */

static struct sherd_disk_row *get(const struct sherd_disk_table *t, struct sherd_bytes key)
{
    if (sherd_disk_kind_of(key) == SHERD_DISK_RECORDS)
        return find_records(t, sherd_disk_name_of(key));

    bool is_equal;
    struct sherd_disk_row *row = find(&t->trees[tree_of(key)], key, &is_equal);

    return is_equal ? row : nullptr;
}

void sherd_disk_table_put(struct sherd_disk_table *t, struct sherd_bytes key,
                          struct sherd_bytes value, uint64_t commit)
{
    struct sherd_disk_row *row = get(t, key);

    if (!row) {
        row = take(t, sizeof(*row) + key.size + value.size);
        *row = (struct sherd_disk_row){.value_capacity = (uint32_t)value.size,
                                       .key_size = (uint16_t)key.size};
        row->value = sherd_bytes_put(row->key, key);
        if (sherd_disk_kind_of(key) == SHERD_DISK_RECORDS)
            add_records(t, row, sherd_disk_name_of(key));
        else
            RB_INSERT(tree, &t->trees[tree_of(key)], row);
    } else if (row->value_capacity < value.size) {
        row->value = take(t, value.size);
        row->value_capacity = (uint32_t)value.size;
    }
    sherd_bytes_put(row->value, value);
    row->value_size = (uint32_t)value.size;
    row->commit = commit;
}

const struct sherd_disk_row *sherd_disk_table_get(const struct sherd_disk_table *t,
                                                  struct sherd_bytes key)
{
    return t ? get(t, key) : nullptr;
}

const struct sherd_disk_row *sherd_disk_table_seek(const struct sherd_disk_table *t,
                                                   struct sherd_bytes key)
{
    if (!t) return nullptr;
    if (sherd_disk_kind_of(key) == SHERD_DISK_RECORDS) return seek_records(t, key);
    return find(&t->trees[tree_of(key)], key, &(bool){});
}

static void each_of_generation(const struct buckets *b, uint32_t generation,
                               void (*each)(void *context, const struct sherd_disk_row *row),
                               void *context)
{
    for (size_t i = 0; i >> b->bits == 0; i++) {
        if ((i + 8) >> b->bits == 0) __builtin_prefetch(b->heads[i + 8]);
        for (const struct sherd_disk_row *row = b->heads[i]; row; row = row->next)
            if (row->name.generation == generation) each(context, row);
    }
}

void sherd_disk_table_each(struct sherd_disk_table *t,
                           void (*each)(void *context, const struct sherd_disk_row *row),
                           void *context)
{
    for (struct tree *tree = t->trees; tree < t->trees + TREES; tree++)
        for (struct sherd_disk_row *row = RB_MIN(tree, tree); row; row = RB_NEXT(tree, tree, row))
            each(context, row);
    for (const struct buckets *b = t->partitions; b < t->partitions + t->partition_count; b++)
        for (uint64_t g = b->generation_min; b->heads && g <= b->generation_max; g++)
            each_of_generation(b, (uint32_t)g, each, context);
}
