/* namespace.h - keys of their own, with a code and rules of their own.
 *
 * Each namespace has some partitions of the map to itself, so whatever holds for partitions
 * (epochs, seals, rebuilds) holds for it. Nodes know every key by one name: in `default`, number 0,
 * that is the caller's key as it is; elsewhere four bytes stand before it that no caller can write:
 * 0, 2, and the namespace's number. A number is never given twice, so what comes late for a
 * namespace that was dropped finds none.
 *
 * Within each namespace, the keys that begin with 0, 4 are its reserved key space, in which
 * gateways keep their own records. Any bytes may follow, and they sort as the caller's keys do. */
#ifndef SHERD_COORD_MAP_NAMESPACE_H
#define SHERD_COORD_MAP_NAMESPACE_H

#include <sherd/base.h>
#include <stdbool.h>
#include <stdint.h>

#include "coord/base/limits.h"

/* Keys that begin with a zero byte are sherd's own; the second byte says what they are. */
enum sherd_own_key {
    SHERD_OWN_KEY = 0,       /* the first byte */
    SHERD_KEY_CHUNK = 1,     /* chunk.h */
    SHERD_KEY_NAMESPACE = 2, /* a key of another namespace than `default` follows */
    SHERD_KEY_DECISION = 3,  /* decision.h */
    SHERD_KEY_RESERVED = 4,  /* a key of the reserved key space follows */
};

enum {
    SHERD_RESERVED_MARK_BYTES = 2,   /* before a reserved key, within its namespace */
    SHERD_RESERVED_BYTES_MAX = 1056, /* of a reserved key, without the mark */
};

enum sherd_namespace_kind {
    SHERD_STORE, /* keeps everything, or says FULL */
    SHERD_CACHE, /* makes room: server/cache/evict.h; what is lost is gone, and no more is said of
                    it */
};

/* What goes first from a cache. */
enum sherd_evict_policy {
    SHERD_EVICT_S3FIFO,
    SHERD_EVICT_LRU,
    SHERD_EVICT_SIEVE,
    SHERD_EVICT_LFU,
    SHERD_EVICT_FIFO,
};

/* How the writes of a namespace reach its origin. */
enum sherd_write_mode { SHERD_WRITE_NONE, SHERD_WRITE_THROUGH, SHERD_WRITE_BEHIND };

/* Where a namespace's shards are kept. A node without a disk store keeps both kinds in memory. */
enum sherd_tier { SHERD_TIER_DISK, SHERD_TIER_MEMORY };

/* What keeps a namespace's values: the nodes, as shards, or etcd, which replicates them by Raft. */
enum sherd_strategy { SHERD_STRATEGY_ERASURE, SHERD_STRATEGY_RAFT };

struct sherd_namespace {
    char name[SHERD_NAMESPACE_BYTES_MAX]; /* empty: there is none in this place now */
    uint16_t id;
    uint16_t first, partitions; /* of the map; they stay when the namespace goes */
    uint8_t k, m;
    uint8_t kind;             /* enum sherd_namespace_kind */
    uint8_t evict;            /* enum sherd_evict_policy */
    uint8_t compress;         /* 1: by LZ4, where that is worth it */
    uint8_t shed_parity;      /* 1: of a cache: parity of cold values goes before any value */
    uint8_t tier;             /* enum sherd_tier */
    uint8_t min_shards;       /* 0: the default, see sherd_namespace_min_shards() */
    uint8_t strategy;         /* enum sherd_strategy */
    uint8_t ordered;          /* 1: nodes keep an index of its keys in the order of their bytes */
    uint8_t pool;             /* the pool whose nodes hold it; 0: `default`, which has all nodes */
    uint8_t hot_percent;      /* on disk: the share of a node's memory for its hot shards */
    uint8_t write_mode;       /* enum sherd_write_mode */
    uint8_t wrote_behind;     /* 1: it writes through, to an origin that it has written behind to */
    uint8_t search;           /* 1: gateways keep a full-text index of its values */
    uint16_t tenant;          /* the tenant that pays for it; 0: none */
    uint32_t value_bytes_max; /* 0: as large as any */
    uint64_t ttl_ms;          /* of what is written without one; 0: it never expires */
    uint64_t quota_bytes;     /* bounds the sum of its data shards on all nodes; 0: no quota */
    char origin[SHERD_ORIGIN_BYTES_MAX]; /* a URL without credentials; empty: it has no origin */
};

/* What can be changed of a namespace that is there. */
enum sherd_namespace_rule {
    SHERD_RULE_COMPRESS = 1,
    SHERD_RULE_SHED_PARITY = 2,
    SHERD_RULE_VALUE_MAX = 4,
    SHERD_RULE_TTL = 8,
    SHERD_RULE_MIN_SHARDS = 16,
    SHERD_RULE_QUOTA = 32,
    SHERD_RULE_ORDERED = 64,
    SHERD_RULE_POOL = 128,
    SHERD_RULE_HOT = 256,
    SHERD_RULE_ORIGIN = 512,
    SHERD_RULE_WRITE_MODE = 1024,
    SHERD_RULE_SEARCH = 2048,
    SHERD_RULE_TENANT = 4096,
    SHERD_RULES_ALL = 8191,
};

struct sherd_namespaces {
    uint16_t next_id; /* the number of the next one that is made */
    uint16_t count;   /* places in use; the first is that of `default` */
    struct sherd_namespace list[SHERD_NAMESPACES_MAX];
};

enum { SHERD_NO_PARTITION = UINT16_MAX };

/* 1 to 31 of a-z, 0-9, '.', '_' and '-'; the first is a letter or a digit. */
bool sherd_namespace_is_name(const char *name);

/* Takes these rules over (enum sherd_namespace_rule), and no others. False: they were so before. */
bool sherd_namespace_take_rules(struct sherd_namespace *ns, const struct sherd_namespace *from,
                                uint16_t rules);

/* Whether it may hold acknowledged writes that its origin lacks. */
static inline bool sherd_namespace_has_journal(const struct sherd_namespace *ns)
{
    return ns->write_mode == SHERD_WRITE_BEHIND || ns->wrote_behind;
}

/* Whether nothing is lost with its partitions. A cache with a journal is guarded like a store. */
static inline bool sherd_namespace_is_expendable(const struct sherd_namespace *ns)
{
    return ns->kind == SHERD_CACHE && !sherd_namespace_has_journal(ns);
}

/* How many nodes must hold a new write before it is acknowledged. By default a store with parity
 * needs at least two, so that the next failure does not lose the value. */
static inline uint8_t sherd_namespace_min_shards(const struct sherd_namespace *ns)
{
    if (ns->min_shards != 0) return ns->min_shards;
    return ns->k == 1 && ns->m != 0 && !sherd_namespace_is_expendable(ns) ? 2 : ns->k;
}

/* Whether `min_shards` is 0, or a number that the code of `ns` can satisfy. */
static inline bool sherd_namespace_allows_min_shards(const struct sherd_namespace *ns,
                                                     uint8_t min_shards)
{
    return min_shards == 0 || (min_shards >= ns->k && min_shards <= ns->k + ns->m);
}

/* The number of the namespace that the key is in. */
static inline uint16_t sherd_key_namespace(struct sherd_bytes key)
{
    const uint8_t *b = key.data;

    if (key.size < SHERD_KEY_PREFIX_BYTES || b[0] != SHERD_OWN_KEY || b[1] != SHERD_KEY_NAMESPACE)
        return 0;
    return (uint16_t)(b[2] | b[3] << 8);
}

/* A view of the key as it is within its namespace. */
static inline struct sherd_bytes sherd_key_within(struct sherd_bytes key)
{
    if (sherd_key_namespace(key) == 0) return key;
    return (struct sherd_bytes){(const uint8_t *)key.data + SHERD_KEY_PREFIX_BYTES,
                                key.size - SHERD_KEY_PREFIX_BYTES};
}

/* Whether a key or a prefix, as nodes know it or within its namespace, is in a reserved space. */
static inline bool sherd_key_is_reserved(struct sherd_bytes key)
{
    struct sherd_bytes within = sherd_key_within(key);
    const uint8_t *b = within.data;

    return within.size >= SHERD_RESERVED_MARK_BYTES && b[0] == SHERD_OWN_KEY &&
           b[1] == SHERD_KEY_RESERVED;
}

/* A view of the key as its caller wrote it: without its namespace and the mark of a reserved key.
 */
static inline struct sherd_bytes sherd_key_of_caller(struct sherd_bytes key)
{
    struct sherd_bytes within = sherd_key_within(key);

    if (!sherd_key_is_reserved(key)) return within;
    return (struct sherd_bytes){(const uint8_t *)within.data + SHERD_RESERVED_MARK_BYTES,
                                within.size - SHERD_RESERVED_MARK_BYTES};
}

/* NULL: there is none of this name, which is padded with zeros. */
const struct sherd_namespace *sherd_namespaces_named(const struct sherd_namespaces *all,
                                                     const char name[SHERD_NAMESPACE_BYTES_MAX]);

/* The one with this number, and that of a key or of a partition of the map. NULL: it is not there.
 */
static inline const struct sherd_namespace *
sherd_namespaces_numbered(const struct sherd_namespaces *all, uint16_t id)
{
    for (const struct sherd_namespace *ns = all->list; ns < all->list + all->count; ns++)
        if (ns->id == id && ns->k != 0) return ns;
    return NULL;
}

static inline const struct sherd_namespace *
sherd_namespaces_of_key(const struct sherd_namespaces *all, struct sherd_bytes key)
{
    return sherd_namespaces_numbered(all, sherd_key_namespace(key));
}

static inline const struct sherd_namespace *
sherd_namespaces_of_partition(const struct sherd_namespaces *all, uint16_t partition)
{
    for (const struct sherd_namespace *ns = all->list; ns < all->list + all->count; ns++)
        if (partition >= ns->first && partition - ns->first < ns->partitions)
            return ns->k != 0 ? ns : NULL;
    return NULL;
}

/* The index in the map of the partition that has this hash of a key of `ns`. */
static inline uint16_t sherd_namespace_partition(const struct sherd_namespace *ns, uint64_t hash)
{
    /* Mostly a power of two, which spares each request a division of 64 bits. */
    if ((ns->partitions & (ns->partitions - 1)) == 0)
        return (uint16_t)(ns->first + (hash & (ns->partitions - 1u)));
    return (uint16_t)(ns->first + hash % ns->partitions);
}

/* The index of a key's partition in the map. SHERD_NO_PARTITION: its namespace is not there. */
static inline uint16_t sherd_namespaces_partition_of(const struct sherd_namespaces *all,
                                                     struct sherd_bytes key, uint64_t key_hash)
{
    const struct sherd_namespace *ns = sherd_namespaces_of_key(all, key);

    return ns ? sherd_namespace_partition(ns, key_hash) : SHERD_NO_PARTITION;
}

/* The name that nodes have for the key `within` a namespace; returns its size. */
size_t sherd_key_in(uint16_t id, struct sherd_bytes within, uint8_t out[SHERD_KEY_BYTES_MAX]);

/* The same for a caller's key or prefix, which may be empty, in one of the two key spaces. */
size_t sherd_key_in_space(uint16_t id, bool is_reserved, struct sherd_bytes key,
                          uint8_t out[SHERD_KEY_BYTES_MAX]);

/* Whether a namespace takes no values of this size. */
static inline bool sherd_rules_forbid(const struct sherd_namespace *rules, uint64_t size)
{
    return rules->value_bytes_max != 0 && size > rules->value_bytes_max;
}

#endif
