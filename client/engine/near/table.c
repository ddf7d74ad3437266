#include "client/engine/near/table.h"

#include <bsd/stdlib.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "client/value/value.h"

enum {
    BUCKETS_MIN = 64,
    ALLOCATION_BYTES = 16, /* what malloc adds to a block, at most or nearly so */
    BUCKET_BYTES = sizeof(struct sherd_near_entry *),
};

static uint64_t cost_of(size_t size) { return size == 0 ? 0 : size + ALLOCATION_BYTES; }

static uint64_t hash_of(const struct sherd_near_table *t, struct sherd_near_key key)
{
    return XXH3_64bits_withSeed(key.bytes.data, key.bytes.size, t->seed + key.ns);
}

static struct sherd_near_entry **bucket_of(const struct sherd_near_table *t, uint64_t hash)
{
    return &t->buckets[hash & (t->bucket_count - 1)];
}

static void link_entry(struct sherd_near_table *t, struct sherd_near_entry *e)
{
    e->next = *bucket_of(t, e->hash);
    *bucket_of(t, e->hash) = e;
}

/* Without memory the table keeps its buckets. */
static void resize(struct sherd_near_table *t, size_t bucket_count)
{
    struct sherd_near_entry **buckets = calloc(bucket_count, BUCKET_BYTES);

    if (!buckets) return;
    free(t->buckets);
    t->bytes += (bucket_count - t->bucket_count) * BUCKET_BYTES;
    t->buckets = buckets;
    t->bucket_count = bucket_count;
    for (struct sherd_near_entry *e = TAILQ_FIRST(&t->queue); e; e = TAILQ_NEXT(e, link))
        link_entry(t, e);
}

int sherd_near_table_init(struct sherd_near_table *t, uint64_t bytes_max)
{
    *t = (struct sherd_near_table){.bytes_max = bytes_max};
    TAILQ_INIT(&t->queue);
    arc4random_buf(&t->seed, sizeof(t->seed));
    resize(t, BUCKETS_MIN);
    return t->buckets ? 0 : -ENOMEM;
}

void sherd_near_table_fini(struct sherd_near_table *t)
{
    for (struct sherd_near_entry *e = TAILQ_FIRST(&t->queue), *next; e; e = next) {
        next = TAILQ_NEXT(e, link);
        sherd_value_fini(&e->value);
        free(e);
    }
    free(t->buckets);
}

struct sherd_near_entry *sherd_near_table_find(const struct sherd_near_table *t,
                                               struct sherd_near_key key)
{
    uint64_t hash = hash_of(t, key);

    for (struct sherd_near_entry *e = *bucket_of(t, hash); e; e = e->next)
        if (e->hash == hash && e->ns == key.ns && e->key_size == key.bytes.size &&
            memcmp(e->key, key.bytes.data, key.bytes.size) == 0)
            return e;
    return NULL;
}

static void give_second_chance(struct sherd_near_table *t, struct sherd_near_entry *e)
{
    e->is_used = false;
    TAILQ_REMOVE(&t->queue, e, link);
    TAILQ_INSERT_TAIL(&t->queue, e, link);
}

/* Evicts entries other than `kept`, which may be NULL, until `more` bytes fit. */
static bool make_space(struct sherd_near_table *t, uint64_t more,
                       const struct sherd_near_entry *kept)
{
    while (t->bytes + more > t->bytes_max && t->count > (kept != NULL)) {
        struct sherd_near_entry *e = TAILQ_FIRST(&t->queue);

        if (e == kept || e->is_used)
            give_second_chance(t, e);
        else
            sherd_near_table_remove(t, e);
    }
    return t->bytes + more <= t->bytes_max;
}

struct sherd_near_entry *sherd_near_table_add(struct sherd_near_table *t, struct sherd_near_key key)
{
    size_t size = sizeof(struct sherd_near_entry) + key.bytes.size;

    if (t->count >= t->bucket_count && make_space(t, t->bucket_count * BUCKET_BYTES, NULL))
        resize(t, 2 * t->bucket_count);

    struct sherd_near_entry *e = make_space(t, size + ALLOCATION_BYTES, NULL) ? malloc(size) : NULL;

    if (!e) return NULL;
    *e = (struct sherd_near_entry){
        .hash = hash_of(t, key), .ns = key.ns, .key_size = (uint16_t)key.bytes.size};
    memcpy(e->key, key.bytes.data, key.bytes.size);
    link_entry(t, e);
    TAILQ_INSERT_TAIL(&t->queue, e, link);
    t->count++;
    t->bytes += cost_of(size);
    return e;
}

bool sherd_near_table_set_value(struct sherd_near_table *t, struct sherd_near_entry *e,
                                struct sherd_bytes bytes, struct sherd_bytes attributes)
{
    uint64_t cost = cost_of(bytes.size) + cost_of(attributes.size);

    sherd_near_table_drop_value(t, e);
    if (!make_space(t, cost, e) || sherd_value_copy_bytes(&e->value, bytes, attributes) < 0)
        return false;
    e->has_value = true;
    t->value_count++;
    t->bytes += cost;
    return true;
}

void sherd_near_table_drop_value(struct sherd_near_table *t, struct sherd_near_entry *e)
{
    if (!e->has_value) return;
    t->bytes -= cost_of(e->value.size) + cost_of(e->value.attributes.size);
    t->value_count--;
    e->has_value = false;
    sherd_value_fini(&e->value);
}

void sherd_near_table_remove(struct sherd_near_table *t, struct sherd_near_entry *e)
{
    struct sherd_near_entry **at = bucket_of(t, e->hash);

    while (*at != e)
        at = &(*at)->next;
    *at = e->next;
    TAILQ_REMOVE(&t->queue, e, link);
    sherd_near_table_drop_value(t, e);
    t->count--;
    t->bytes -= cost_of(sizeof(*e) + e->key_size);
    free(e);
}

void sherd_near_table_remove_namespace(struct sherd_near_table *t, uint16_t ns)
{
    for (struct sherd_near_entry *e = TAILQ_FIRST(&t->queue), *next; e; e = next) {
        next = TAILQ_NEXT(e, link);
        if (e->ns == ns) sherd_near_table_remove(t, e);
    }
}
