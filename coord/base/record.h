/* record.h - what one node keeps of one key (PROTOCOL 2). Plain values; views borrow. */
#ifndef SHERD_COORD_BASE_RECORD_H
#define SHERD_COORD_BASE_RECORD_H

#include <sherd/base.h>
#include <stdbool.h>
#include <stdint.h>

#include "coord/base/ballot.h"
#include "coord/base/limits.h"

enum sherd_meta_flags {
    SHERD_META_TOMBSTONE = 1,   /* the key has no value: no shards, one copy is enough */
    SHERD_META_CONDITIONAL = 2, /* PREPAREd with `expect`: no promises came before it */
    SHERD_META_LOST = 4,  /* a value stood here and cannot be rebuilt: no shards, as a tombstone.
  `checksum` is that value's, if it is known which one is lost */
    SHERD_META_WHOLE = 8, /* a proposal whose every shard is the whole value. It stands for the
                             undecided entries below it, which its holder has dropped (choose.h) */
    SHERD_META_PACKED =
        32, /* its shards are of a smaller form of the value: client/value/packed.h */
    SHERD_META_LARGE = 16, /* the value is in chunks, which have keys of their own; shards here
                              are of its attributes. `checksum` says which chunks, `size` is of the
                              whole (PROTOCOL 8) */
    SHERD_META_PROVISIONAL = 64, /* written by a transaction: before its COMMIT it counts for
                                    nothing but that transaction's decision (PROTOCOL 6) */
    SHERD_META_EVICTED = 128,    /* of a tombstone: a cache made room; for who watches */
    SHERD_META_LENIENT = 256,    /* complete without all of its members (quorum.h) */
};

/* What is known of a value beside its bytes; the same on every holder. */
struct sherd_meta {
    uint64_t checksum;   /* XXH3_64 of the whole value, followed by its attributes */
    uint64_t expires_ms; /* wall clock; 0: never */
    uint64_t uploader;   /* of a LARGE value that was given a new expiry: the client that its chunks
                            name. 0: they name the client of its version */
    uint32_t size;       /* bytes of the whole value, without its attributes */
    uint32_t left_out;   /* the voters of its ballot's epoch that are not its members */
    uint16_t attributes_size;
    uint16_t flags; /* enum sherd_meta_flags */
    uint8_t k;      /* its data shards, if it is dense: they are fewer than its namespace's; or 0 */
    uint16_t gibs;  /* of a LARGE value above 1 GiB: what `size` leaves out */
};

static inline uint64_t sherd_meta_value_size(const struct sherd_meta *m)
{
    return m->size + (uint64_t)m->gibs * SHERD_GIB;
}

static inline void sherd_meta_set_value_size(struct sherd_meta *m, uint64_t size)
{
    m->gibs = (uint16_t)(size > SHERD_GIB ? (size - 1) / SHERD_GIB : 0);
    m->size = (uint32_t)(size - (uint64_t)m->gibs * SHERD_GIB);
}

/* Its data shards, in a partition whose code has `k`. All slots beyond them have parity. */
static inline uint8_t sherd_meta_k(const struct sherd_meta *m, uint8_t k)
{
    return m->k != 0 && m->k < k ? m->k : k;
}

/* Takes off what belongs to one attempt to write the value, and not to the value. */
static inline void sherd_meta_strip_attempt(struct sherd_meta *m)
{
    m->flags &= (uint16_t)~(SHERD_META_CONDITIONAL | SHERD_META_WHOLE | SHERD_META_PROVISIONAL |
                            SHERD_META_LENIENT);
    m->left_out = m->k = 0;
}

/* For an entry as older formats stored it. They gave the bit of WHOLE a meaning that has lapsed. */
static inline void sherd_meta_make_lenient(struct sherd_meta *m)
{
    m->flags = (uint16_t)((m->flags & ~SHERD_META_WHOLE) | SHERD_META_LENIENT);
}

/* The bytes that are cut into shards, before any compression: the value, then its attributes. A
 * LARGE value has only its attributes here, followed by their XXH3_64, since `checksum` is taken.
 */
static inline uint32_t sherd_meta_coded_size(const struct sherd_meta *m)
{
    if ((m->flags & SHERD_META_LARGE) == 0) return m->size + m->attributes_size;
    return m->attributes_size == 0 ? 0 : m->attributes_size + (uint32_t)sizeof(uint64_t);
}

/* The client that the chunks of a LARGE value name. */
static inline uint64_t sherd_meta_uploader(const struct sherd_meta *m, struct sherd_ballot version)
{
    return m->uploader != 0 ? m->uploader : version.client;
}

/* The numbers of the last rounds of garbage collection that a node has taken part in, for one
 * partition. They begin at zero in each epoch (PROTOCOL 8). */
struct sherd_fence {
    uint32_t confirmed; /* it has stored the tombstones of this round */
    uint32_t collected; /* it has dropped tombstones of this round; never above `confirmed` */
};

/* One version that a node accepted. */
struct sherd_entry {
    struct sherd_ballot ballot;  /* of the attempt that put it here */
    struct sherd_ballot version; /* ballot under which the value was first proposed */
    struct sherd_meta meta;
    bool committed;
    bool shown;               /* undecided, and a reader was told of it: see participant.h */
    bool has_shard;           /* the node holds this entry's shard, and found no damage in it */
    bool shed;                /* ... or had no room for it, and lacks it on purpose (PROTOCOL 8) */
    uint32_t crc;             /* CRC32C of the shard */
    struct sherd_bytes shard; /* data is NULL where the bytes are not at hand (metadata only) */
    void *handle;             /* the store's own name for it; NULL elsewhere */
};

/* All that a node holds under one key. Entries ascend by ballot. A key without a record is all
 * zero; its bounds are the floor of the partition. */
struct sherd_record {
    struct sherd_ballot promised; /* highest ballot promised */
    struct sherd_ballot refused;  /* highest ballot aborted, or refused for good */
    uint8_t count;
    struct sherd_entry entries[SHERD_ENTRIES_MAX];
};

static inline bool sherd_record_has_bounds(const struct sherd_record *r)
{
    return !sherd_ballot_is_zero(r->promised) || !sherd_ballot_is_zero(r->refused);
}

/* The committed entry with the highest ballot; NULL if there is none. */
static inline const struct sherd_entry *sherd_record_newest_committed(const struct sherd_record *r)
{
    for (uint8_t i = r->count; i-- > 0;)
        if (r->entries[i].committed) return &r->entries[i];
    return NULL;
}

/* Whether it never has shards: then a single copy says all there is to know. */
static inline bool sherd_meta_is_bare(const struct sherd_meta *m)
{
    return (m->flags & (SHERD_META_TOMBSTONE | SHERD_META_LOST)) != 0 ||
           ((m->flags & SHERD_META_LARGE) != 0 && m->attributes_size == 0);
}

/* Whether `m` is of the value whose loss `marker` records. What is left of its shards stays below
 * the marker, in case the rest comes back (PROTOCOL 7.8). */
static inline bool sherd_meta_is_remnant(const struct sherd_meta *m,
                                         const struct sherd_meta *marker)
{
    return (marker->flags & SHERD_META_LOST) && marker->checksum != 0 &&
           m->checksum == marker->checksum && !sherd_meta_is_bare(m);
}

/* Whether it waits for the decision of the transaction that wrote it. */
static inline bool sherd_entry_is_provisional(const struct sherd_entry *e)
{
    return !e->committed && (e->meta.flags & SHERD_META_PROVISIONAL) != 0;
}

/* For a value that has expired. */
static inline void sherd_meta_make_tombstone(struct sherd_meta *m)
{
    m->flags = (uint16_t)((m->flags & ~SHERD_META_LOST) | SHERD_META_TOMBSTONE);
}

static inline bool sherd_meta_is_expired(const struct sherd_meta *m, uint64_t wall_ms)
{
    return m->expires_ms != 0 && m->expires_ms <= wall_ms;
}

/* Whether no shard of this is needed: bare, or expired at `wall_ms` (an expired entry is a
 * tombstone of the same ballot and version: PROTOCOL 8). */
static inline bool sherd_meta_is_empty(const struct sherd_meta *m, uint64_t wall_ms)
{
    return sherd_meta_is_bare(m) || sherd_meta_is_expired(m, wall_ms);
}

/* Marks what a node lacks on purpose: committed values without their shard. For one that sheds. */
static inline void sherd_record_mark_shed(struct sherd_record *r)
{
    for (struct sherd_entry *e = r->entries; e < r->entries + r->count; e++)
        e->shed = e->committed && !e->has_shard && !sherd_meta_is_bare(&e->meta);
}

/* Whether `expect` zero matches this: a tombstone or what has expired, but not a lost value. */
static inline bool sherd_meta_is_absent(const struct sherd_meta *m, uint64_t wall_ms)
{
    return (m->flags & (SHERD_META_TOMBSTONE | SHERD_META_LOST)) == SHERD_META_TOMBSTONE ||
           sherd_meta_is_expired(m, wall_ms);
}

/* Whether it was deleted, or expired so long ago that nobody needs its shard, or its version. */
static inline bool sherd_entry_is_gone(const struct sherd_entry *e, uint64_t wall_ms)
{
    return e->committed && wall_ms >= SHERD_EXPIRED_GRACE_MS &&
           sherd_meta_is_absent(&e->meta, wall_ms - SHERD_EXPIRED_GRACE_MS);
}

/* Whether it expired so long ago that a cache without room frees its shard. Its version stays. */
static inline bool sherd_entry_is_gone_from_cache(const struct sherd_entry *e, uint64_t wall_ms)
{
    return e->committed && wall_ms >= SHERD_EXPIRED_CACHE_GRACE_MS &&
           sherd_meta_is_expired(&e->meta, wall_ms - SHERD_EXPIRED_CACHE_GRACE_MS);
}

static inline size_t sherd_entries_shard_bytes(const struct sherd_entry *entries, uint8_t count)
{
    size_t bytes = 0;

    for (uint8_t i = 0; i < count; i++)
        bytes += entries[i].shard.size;
    return bytes;
}

#endif
