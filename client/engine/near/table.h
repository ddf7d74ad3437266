/* table.h - the entries of a near cache: a hash table that is bounded in bytes.
 *
 * Keys, values, entries and buckets all count toward the bound. Eviction goes by age, and an entry
 * that was used since its last turn gets a second chance, so a hit changes no list. */
#ifndef SHERD_CLIENT_ENGINE_NEAR_TABLE_H
#define SHERD_CLIENT_ENGINE_NEAR_TABLE_H

#include <bsd/sys/queue.h>
#include <sherd/sherd.h>

#include "coord/base/ballot.h"

/* A caller's key in a namespace, by the namespace's id. */
struct sherd_near_key {
    uint16_t ns;
    struct sherd_bytes bytes;
};

struct sherd_near_entry {
    struct sherd_near_entry *next; /* in its bucket */
    uint64_t hash;
    uint16_t ns, key_size;
    bool is_used;   /* since eviction last looked at it */
    bool has_value; /* without one, it only notes the changes that race with a fill */
    struct sherd_value value;

    /* These are the owner's (near.c). */
    uint16_t partition;
    uint32_t epoch;            /* of the partition when the entry was made */
    uint64_t made_us;          /* changes before this time are unknown */
    struct sherd_ballot heard; /* the highest version that was heard of */
    uint64_t heard_us;

    TAILQ_ENTRY(sherd_near_entry) link;
    uint8_t key[];
};

struct sherd_near_table {
    struct sherd_near_entry **buckets;
    size_t bucket_count, count, value_count;
    uint64_t bytes, bytes_max, seed;
    TAILQ_HEAD(, sherd_near_entry) queue; /* the oldest first */
};

/* 0, or -ENOMEM. */
int sherd_near_table_init(struct sherd_near_table *t, uint64_t bytes_max);
void sherd_near_table_fini(struct sherd_near_table *t);

struct sherd_near_entry *sherd_near_table_find(const struct sherd_near_table *t,
                                               struct sherd_near_key key);

/* Adds an entry without a value for a key that has none, and may evict others. Returns NULL if
 * there is no memory. */
struct sherd_near_entry *sherd_near_table_add(struct sherd_near_table *t,
                                              struct sherd_near_key key);

/* Gives the entry a copy of these bytes, and may evict others. The caller sets the version and the
 * expiry. Returns false, and leaves the entry without a value, if there is no memory. */
bool sherd_near_table_set_value(struct sherd_near_table *t, struct sherd_near_entry *e,
                                struct sherd_bytes bytes, struct sherd_bytes attributes);
void sherd_near_table_drop_value(struct sherd_near_table *t, struct sherd_near_entry *e);

void sherd_near_table_remove(struct sherd_near_table *t, struct sherd_near_entry *e);
void sherd_near_table_remove_namespace(struct sherd_near_table *t, uint16_t ns);

#endif
