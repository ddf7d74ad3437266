/* caches.h - which values of the cache namespaces are warm on this node.
 *
 * In memory, each value that may be evicted has its key in one queue of its namespace (evict.h),
 * and its heat in its entry. Requests and the background scan keep both up to date. On disk, a
 * value has only a count (counts.h). Expiry, shedding and eviction choose by them.
 *
 * The chunks of a large value have neither. Its entry is evicted, and they follow. */
#ifndef SHERD_SERVER_CACHE_CACHES_H
#define SHERD_SERVER_CACHE_CACHES_H

#include "coord/replica/partition.h"
#include "server/cache/counts.h"
#include "server/cache/evict.h"
#include "server/cache/victims.h"
#include "server/node/local_clock.h"
#include "server/node/parity.h"
#include "server/node/records.h"
#include "server/node/stores.h"

enum {
    SHERD_CACHE_LOOKS_MAX = 512, /* keys of a queue that are examined in one turn */
    SHERD_CACHE_PARTS = 16,      /* thresholds are given in so many parts of the capacity */
};

/* Where the search for the expired values of a cache goes on, and when. */
struct sherd_expired_search {
    uint16_t partition; /* counted from the namespace's first */
    uint64_t hash, again_ms;
};

/* What the hand (hand.h) is after, in the order in which it tries them. */
enum sherd_hand_goal {
    SHERD_HAND_LED,    /* values whose lowest slot is here */
    SHERD_HAND_OTHERS, /* the other values, of which this node may see no reads */
    SHERD_HAND_CHUNKS,
};

/* How its current round over a cache stands. */
struct sherd_hand {
    enum sherd_hand_goal goal;
    bool has_met_value;
    uint64_t again_ms; /* until then it rests */
};

/* What this node may let go from a cache namespace. */
struct sherd_cache {
    uint16_t ns;               /* its number */
    struct sherd_evict led;    /* keys whose lowest slot is here */
    struct sherd_evict others; /* keys of which readers ask for the shard here, too */
    struct sherd_evict unread; /* the rest: this node cannot tell which of them are warm */
    uint64_t bytes;            /* that it took here when room was last wanted */
    bool is_lopsided;          /* then, partitions of `unread` were far fuller than the others */
    bool sheds;                /* parity goes: shed_parity, and little room. Then there are ... */
    struct sherd_evict whole;  /* those of `led` that have their parity */
    enum sherd_heat goes;      /* what is this warm, or colder, goes now */
    size_t looks;              /* left of this round through `whole` */
    uint64_t whole_ms, unshed; /* when `whole` was made, and signals->unshed then */
    struct sherd_expired_search expired;
    struct sherd_hand hand;
};

/* What readers find under a key of a cache. All zero: nothing, or no reader asks here. */
struct sherd_cached {
    bool is_there;        /* it is a value that can be evicted */
    enum sherd_heat heat; /* NONE, of a value: chosen to go; or repaired, and not yet queued */
    struct sherd_ballot version;
    size_t shard_size;
    uint64_t upload;     /* of a large value: its stamp */
    uint64_t large_size; /* ... and its size */
};

/* A value that is to be evicted. */
struct sherd_candidate {
    uint16_t partition;
    uint64_t hash;
    struct sherd_ballot version;
    uint32_t bytes; /* of the shards that this node will free; an estimate for a large value */
};

/* Set the pointers, and zero the rest. */
struct sherd_caches {
    const struct sherd_local_clock *clock;
    const struct sherd_partitions *partitions;
    const struct sherd_stores *stores;
    const struct sherd_parity *parity;
    struct sherd_records *records;

    struct sherd_victims victims;
    struct sherd_counts counts;
    struct sherd_frequency frequency; /* of the keys of all caches with the policy lfu */
    uint64_t hands[SHERD_PARTITIONS]; /* the hash from which the hand goes on in each */
    struct sherd_cache list[SHERD_NAMESPACES_MAX]; /* by place in the map */
};

void sherd_caches_fini(struct sherd_caches *caches);

static inline struct sherd_cache *sherd_caches_at(struct sherd_caches *caches,
                                                  const struct sherd_namespace *ns)
{
    return &caches->list[ns - caches->partitions->namespaces.list];
}

/* Empties a cache's queues, and gives it to namespace `id`. */
void sherd_cache_clear(struct sherd_cache *cache, uint16_t id, enum sherd_evict_policy policy);

/* To be called whenever the map may have changed: caches may have come or gone. */
void sherd_caches_fit(struct sherd_caches *caches);

/* What a key has before a request's step on its record. */
struct sherd_cached sherd_caches_find(struct sherd_caches *caches,
                                      const struct sherd_store_key *key,
                                      const struct sherd_record *record);

/* After that step: a READ makes the key warmer, and so does a new value. */
void sherd_caches_warm(struct sherd_caches *caches, const struct sherd_store_key *key,
                       const struct sherd_record *record, struct sherd_cached before,
                       const struct sherd_request *r);

/* Readers ask the first k slots. Where that is one, a second slot may evict too. */
uint8_t sherd_cache_slots_read(const struct sherd_namespace *ns);

/* The queue for values of this partition; NULL: it is no cache in memory, or is not held here. */
struct sherd_evict *sherd_caches_queue_of(struct sherd_caches *caches, uint16_t partition);

/* Loads the key with this hash, and returns the entry that readers find, or NULL. */
const struct sherd_entry *sherd_caches_newest_at(struct sherd_caches *caches, uint16_t partition,
                                                 uint64_t hash, struct sherd_record *record);

/* Whether `e`, which may be NULL, is a value for this queue. Slots change as nodes come and go. */
bool sherd_caches_belongs(struct sherd_caches *caches, const struct sherd_entry *e,
                          uint16_t partition, const struct sherd_evict *queue);

/* Whether the entry of this key is one that a cache may evict. */
bool sherd_caches_is_evictable(const struct sherd_caches *caches, struct sherd_bytes key,
                               const struct sherd_entry *e);

/* Describes such an entry as a victim. */
struct sherd_candidate sherd_caches_candidate(const struct sherd_caches *caches, uint16_t partition,
                                              uint64_t hash, const struct sherd_entry *e);

/* This node's part of so many bytes of values, if they are spread evenly over a namespace. */
uint64_t sherd_caches_share_of(const struct sherd_partitions *partitions,
                               const struct sherd_namespace *ns, uint64_t bytes);

#endif
