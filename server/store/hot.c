#include "server/store/hot.h"

#include <bsd/sys/queue.h>
#include <stdlib.h>
#include <sys/param.h>

#include "server/store/frequency.h"

enum {
    BUCKETS_MIN = 8,
    WITHIN_SHIFT = 12,     /* the bits below choose the partition */
    BESIDE_BYTES = 64,     /* of a copy: malloc's header, its buckets and its counters */
    FRAME_BYTES = 128,     /* what ZeroMQ keeps beside the bytes of a frame, about */
    DEMOTIONS_MAX = 16384, /* of a namespace, in one sherd_hot_limit() */
    PERCENT = 100,
};

struct copy {
    struct copy *next; /* in its bucket */
    TAILQ_ENTRY(copy) link;
    uint64_t hash;
    struct sherd_ballot promised, refused;
    struct sherd_entry entry;
    zmq_msg_t *frame; /* NULL: the shard follows the key */
    uint32_t bytes;   /* that it counts as */
    uint16_t partition, key_size;
    uint8_t key[];
};

struct share {
    TAILQ_HEAD(, copy) copies; /* the one that was read least recently is first */
    struct sherd_hot_stats stats;
    uint16_t ns;
    uint8_t percent;
};

/* Each partition has its own, so that none takes long to grow. */
struct table {
    struct share *share; /* NULL: none of its keys is copied */
    struct copy **buckets;
    size_t size, count;  /* the size is a power of two, or 0 */
    uint64_t generation; /* of the store, when the copies were made */
};

struct sherd_hot {
    const struct sherd_store *disk;
    struct sherd_frequency frequency;
    uint64_t bytes, count;
    unsigned percent_sum;
    struct share shares[SHERD_NAMESPACES_MAX]; /* by place in the map */
    struct table tables[SHERD_PARTITIONS];
};

/* ---- tables ---- */

static struct copy **bucket_of(const struct table *table, uint64_t hash)
{
    return &table->buckets[(hash >> WITHIN_SHIFT) & (table->size - 1)];
}

static void insert(struct table *table, struct copy *copy)
{
    struct copy **bucket = bucket_of(table, copy->hash);

    copy->next = *bucket;
    *bucket = copy;
}

/* Without memory it stays as it is. */
static void resize(struct table *table, size_t size)
{
    struct copy **old = table->buckets, **buckets = calloc(size, sizeof(struct copy *));
    size_t old_size = table->size;

    if (!buckets) return;
    table->buckets = buckets;
    table->size = size;
    for (size_t i = 0; i < old_size; i++)
        for (struct copy *copy = old[i], *next = NULL; copy; copy = next) {
            next = copy->next;
            insert(table, copy);
        }
    free(old);
}

static void free_copy(struct copy *copy)
{
    if (copy->frame) zmq_msg_close(copy->frame);
    free(copy->frame);
    free(copy);
}

/* The caller has taken it out of its bucket. */
static void release(struct sherd_hot *hot, struct table *table, struct copy *copy)
{
    struct share *share = table->share;

    TAILQ_REMOVE(&share->copies, copy, link);
    share->stats.shards--;
    share->stats.bytes -= copy->bytes;
    share->stats.demotions++;
    hot->bytes -= copy->bytes;
    hot->count--;
    table->count--;
    free_copy(copy);
}

static void demote(struct sherd_hot *hot, struct copy *copy)
{
    struct table *table = &hot->tables[copy->partition];
    struct copy **at = bucket_of(table, copy->hash);

    while (*at != copy)
        at = &(*at)->next;
    *at = copy->next;
    release(hot, table, copy);
    if (table->size > BUCKETS_MIN && table->count < table->size / 4) resize(table, table->size / 2);
}

static void clear(struct sherd_hot *hot, struct table *table)
{
    for (size_t i = 0; i < table->size; i++)
        for (struct copy *copy = table->buckets[i], *next = NULL; copy; copy = next) {
            next = copy->next;
            release(hot, table, copy);
        }
    free(table->buckets);
    table->buckets = NULL;
    table->size = 0;
}

static struct table *current_table(struct sherd_hot *hot, uint16_t partition)
{
    struct table *table = &hot->tables[partition];
    uint64_t generation = hot->disk->ops->generation(hot->disk, partition);

    if (table->generation != generation) clear(hot, table);
    table->generation = generation;
    return table;
}

static struct copy *find(struct sherd_hot *hot, const struct sherd_store_key *key)
{
    const struct table *table = current_table(hot, key->partition);
    struct copy *copy = table->size ? *bucket_of(table, key->hash) : NULL;

    while (copy && (copy->hash != key->hash || copy->key_size != key->key.size ||
                    memcmp(copy->key, key->key.data, key->key.size) != 0))
        copy = copy->next;
    return copy;
}

/* ---- shares ---- */

struct sherd_hot *sherd_hot_new(const struct sherd_store *disk)
{
    struct sherd_hot *hot = calloc(1, sizeof(*hot));

    if (!hot) return NULL;
    hot->disk = disk;
    for (size_t i = 0; i < SHERD_NAMESPACES_MAX; i++)
        TAILQ_INIT(&hot->shares[i].copies);
    return hot;
}

void sherd_hot_free(struct sherd_hot *hot)
{
    if (!hot) return;
    for (size_t p = 0; p < SHERD_PARTITIONS; p++)
        clear(hot, &hot->tables[p]);
    sherd_frequency_fini(&hot->frequency);
    free(hot);
}

static void clear_share(struct sherd_hot *hot, struct share *share)
{
    for (struct table *table = hot->tables; table < hot->tables + SHERD_PARTITIONS; table++) {
        if (table->share != share) continue;
        clear(hot, table);
        table->share = NULL;
    }
    share->stats = (struct sherd_hot_stats){0};
}

void sherd_hot_follow(struct sherd_hot *hot, const struct sherd_namespaces *all)
{
    hot->percent_sum = 0;
    for (size_t i = 0; i < SHERD_NAMESPACES_MAX; i++) {
        const struct sherd_namespace *ns = &all->list[i];
        struct share *share = &hot->shares[i];
        bool exists = i < all->count && ns->k != 0;

        if ((!exists || share->ns != ns->id) && share->stats.promotions + share->percent != 0)
            clear_share(hot, share);
        share->ns = exists ? ns->id : 0;
        share->percent = exists && ns->tier == SHERD_TIER_DISK ? ns->hot_percent : 0;
        hot->percent_sum += share->percent;
        for (uint16_t p = 0; share->percent != 0 && p < ns->partitions; p++) {
            struct table *table = &hot->tables[ns->first + p];

            if (table->share != share) clear(hot, table);
            table->share = share;
        }
    }
}

void sherd_hot_limit(struct sherd_hot *hot, uint64_t capacity, uint64_t available)
{
    uint64_t a_percent = MIN(capacity / PERCENT, available / MAX(hot->percent_sum, 1U));

    for (struct share *share = hot->shares; share < hot->shares + SHERD_NAMESPACES_MAX; share++) {
        struct copy *copy = TAILQ_FIRST(&share->copies), *next = NULL;

        share->stats.bytes_max = a_percent * share->percent;
        for (unsigned i = 0; i < DEMOTIONS_MAX && share->stats.bytes > share->stats.bytes_max;
             i++, copy = next) {
            next = TAILQ_NEXT(copy, link);
            demote(hot, copy);
        }
    }
    if (!sherd_hot_is_used(hot)) sherd_frequency_fini(&hot->frequency);
}

bool sherd_hot_is_used(const struct sherd_hot *hot)
{
    return hot && (hot->percent_sum != 0 || hot->count != 0);
}

uint64_t sherd_hot_bytes(const struct sherd_hot *hot) { return hot ? hot->bytes : 0; }

const struct sherd_hot_stats *sherd_hot_stats(const struct sherd_hot *hot, uint16_t partition)
{
    const struct share *share = sherd_hot_is_used(hot) ? hot->tables[partition].share : NULL;

    return share && (share->percent != 0 || share->stats.shards != 0) ? &share->stats : NULL;
}

/* ---- reading ---- */

static void move_to_back(struct share *share, struct copy *copy)
{
    TAILQ_REMOVE(&share->copies, copy, link);
    TAILQ_INSERT_TAIL(&share->copies, copy, link);
}

static void note_read(struct sherd_hot *hot, uint64_t hash, uint64_t *outcomes)
{
    sherd_frequency_fit(&hot->frequency, hot->count);
    sherd_frequency_note(&hot->frequency, hash);
    ++*outcomes;
}

bool sherd_hot_read(struct sherd_hot *hot, const struct sherd_store_key *key, bool with_shard,
                    struct sherd_record *record, zmq_msg_t **frame)
{
    struct share *share = hot->tables[key->partition].share;
    struct copy *copy = find(hot, key);

    if (!copy) return false;
    if (with_shard) note_read(hot, key->hash, &share->stats.hits);
    move_to_back(share, copy);
    record->promised = copy->promised;
    record->refused = copy->refused;
    record->count = 1;
    record->entries[0] = copy->entry;
    *frame = copy->frame;
    return true;
}

bool sherd_hot_has(struct sherd_hot *hot, const struct sherd_store_key *key)
{
    return find(hot, key) != NULL;
}

bool sherd_hot_check(struct sherd_hot *hot, const struct sherd_store_key *key)
{
    struct copy *copy = find(hot, key);

    if (!copy) return false;
    if (sherd_crc32c(copy->entry.shard.data, copy->entry.shard.size) == copy->entry.crc)
        return true;
    demote(hot, copy);
    return false;
}

void sherd_hot_drop(struct sherd_hot *hot, const struct sherd_store_key *key)
{
    struct copy *copy = find(hot, key);

    if (copy) demote(hot, copy);
}

/* ---- promoting ---- */

/* A newcomer must be read more often than all that it displaces together. One that loses to a
 * single copy sends that to the back, so that a popular copy does not shield colder ones. */
static bool make_space(struct sherd_hot *hot, struct share *share, uint64_t hash, uint64_t bytes)
{
    unsigned frequency = sherd_frequency_of(&hot->frequency, hash), displaced = 0;
    struct copy *first = TAILQ_FIRST(&share->copies), *kept = first;
    uint64_t needed = share->stats.bytes + bytes;

    if (bytes > share->stats.bytes_max || share->stats.bytes > share->stats.bytes_max) return false;
    for (; needed > share->stats.bytes_max; kept = TAILQ_NEXT(kept, link)) {
        displaced += sherd_frequency_of(&hot->frequency, kept->hash);
        needed -= kept->bytes;
        /* One read is no sign of popularity, even beside a copy whose count has faded. */
        if (frequency > MAX(displaced, 1U)) continue;
        move_to_back(share, kept);
        return false;
    }
    for (struct copy *next = NULL; first != kept; first = next) {
        next = TAILQ_NEXT(first, link);
        demote(hot, first);
    }
    return true;
}

static struct copy *new_copy(const struct sherd_store_key *key, const struct sherd_record *record,
                             zmq_msg_t *frame)
{
    struct sherd_bytes shard = record->entries[0].shard;
    struct copy *copy = malloc(sizeof(*copy) + key->key.size + (frame ? 0 : shard.size));

    if (!copy) return NULL;
    *copy = (struct copy){.hash = key->hash,
                          .promised = record->promised,
                          .refused = record->refused,
                          .entry = record->entries[0],
                          .partition = key->partition,
                          .key_size = (uint16_t)key->key.size};
    copy->entry.handle = NULL;
    memcpy(copy->key, key->key.data, key->key.size);
    if (!frame) {
        copy->entry.shard.data = memcpy(copy->key + key->key.size, shard.data, shard.size);
        return copy;
    }
    copy->frame = malloc(sizeof(*copy->frame));
    if (copy->frame && zmq_msg_init(copy->frame) == 0 && zmq_msg_copy(copy->frame, frame) == 0) {
        copy->entry.shard.data = zmq_msg_data(copy->frame);
        return copy;
    }
    free_copy(copy);
    return NULL;
}

void sherd_hot_offer(struct sherd_hot *hot, const struct sherd_store_key *key,
                     const struct sherd_record *record, zmq_msg_t *frame)
{
    const struct sherd_entry *e = &record->entries[0];
    struct table *table = &hot->tables[key->partition];
    struct share *share = table->share;

    note_read(hot, key->hash, &share->stats.misses);
    if (record->count != 1 || !e->committed || !e->has_shard || !e->shard.data || find(hot, key))
        return;

    size_t bytes = sizeof(struct copy) + BESIDE_BYTES + key->key.size + e->shard.size +
                   (frame ? sizeof(*frame) + FRAME_BYTES : 0);

    if (!make_space(hot, share, key->hash, bytes)) return;
    if (table->count >= table->size) resize(table, MAX(2 * table->size, (size_t)BUCKETS_MIN));

    struct copy *copy = table->size ? new_copy(key, record, frame) : NULL;

    if (!copy) return;
    copy->bytes = (uint32_t)bytes;
    insert(table, copy);
    TAILQ_INSERT_TAIL(&share->copies, copy, link);
    table->count++;
    hot->count++;
    hot->bytes += bytes;
    share->stats.shards++;
    share->stats.bytes += bytes;
    share->stats.promotions++;
}
