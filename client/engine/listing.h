/* listing.h - all keys of one partition, as its voters know them, key by key.
 *
 * Pages through LIST on every voter at once, merges the pages by the order that all stores share
 * (hash, then bytes), and hands out each key with the answers folded: for scans by users, for the
 * rebuild of a learner, for catch-up and the scan that closes an epoch. Driven by the owner's
 * engine polls; bounded memory: one page per voter. */
#ifndef SHERD_CLIENT_ENGINE_LISTING_H
#define SHERD_CLIENT_ENGINE_LISTING_H

#include "client/engine/engine.h"
#include "coord/operation/choose.h"

struct sherd_listing;

struct sherd_listing_options {
    uint16_t partition;
    uint8_t what;             /* enum sherd_list_what: KEYS, or LOCKED */
    uint32_t slots;           /* 0: the voters. Else these holders, and it fails without any one */
    struct sherd_bytes after; /* begins behind this key; empty: at the first. Copied */
    uint64_t from_hash;  /* without `after` and `since`: begins at the first key with this hash or a
                            higher one */
    uint32_t page_bytes; /* 0: 1 MiB */
    uint64_t since;      /* only keys with an entry whose clock is at least this */
    struct sherd_bytes prefix; /* copied */
    bool with_shards;          /* ask k of the voters for shards too */
    bool with_all_shards;      /* ... all of them */
    bool with_passed;          /* also hand out where pages end without a key; no entry is seen */
    bool paced;                /* the owner says when pages are asked for */
    bool passes_late;          /* gives up who turns late, if the others do, or the slow might */
    bool passes_slow;          /* ... and does without the slow. After FAILED, try without this */
    bool passes_behind;        /* who has not sealed the epoch counts as silent; else: STALE */
    bool salvages;       /* of a partition with fewer than k voters left (coord/map/retained.h) */
    uint32_t timeout_ms; /* of a page; a voter that misses it counts as silent from then on */
};

/* What the voters (and, when it is one of them, this node itself as learner) hold under one key.
 * Views live until the next call of next() or close(). */
struct sherd_listed {
    struct sherd_bytes key;
    uint64_t key_hash;
    struct sherd_answers answers;
    struct sherd_seen seen[SHERD_SEEN_MAX]; /* `answers` points here, also in a copy */
    struct sherd_bytes
        shards[SHERD_SLOTS_MAX]; /* of the highest committed entry of each slot, where
                                    asked for and intact; data NULL otherwise */
    uint32_t crc[SHERD_SLOTS_MAX];
    struct sherd_ballot shard_version[SHERD_SLOTS_MAX];
    uint8_t shard_k[SHERD_SLOTS_MAX];
};

static inline void sherd_listed_take_shard(struct sherd_listed *listed, uint8_t slot,
                                           const struct sherd_entry *e)
{
    listed->shards[slot] = e->shard;
    listed->crc[slot] = e->crc;
    listed->shard_version[slot] = e->version;
    listed->shard_k[slot] = e->meta.k;
}

/* Whether the shard of this slot, if there is one, has the version and the code of `seen`. */
static inline bool sherd_listed_shard_is_of(const struct sherd_listed *listed, uint8_t slot,
                                            const struct sherd_seen *seen)
{
    return sherd_ballot_equal(listed->shard_version[slot], seen->version) &&
           listed->shard_k[slot] == seen->meta.k;
}

enum sherd_listing_state {
    SHERD_LISTING_WAIT,   /* pages are on the way: poll the engine */
    SHERD_LISTING_HELD,   /* paced: pages are missing until sherd_listing_ask */
    SHERD_LISTING_KEY,    /* *out is the next key */
    SHERD_LISTING_END,    /* every key was handed out; see sherd_listing_heard */
    SHERD_LISTING_STALE,  /* the epoch changed, or became clean: begin again */
    SHERD_LISTING_FAILED, /* too few voters answer: fewer than r, or than tell what does not exist
                           */
};

/* < 0, 0, > 0: the order in which keys come, which is that of all stores: hash, then bytes. */
int sherd_listing_compare(uint64_t hash, struct sherd_bytes key, uint64_t other_hash,
                          struct sherd_bytes other);

/* 0; -ENOTCONN: no map yet; -EINVAL: no such partition, or the prefix is too long; -ENOMEM. */
int sherd_listing_open(struct sherd_engine *e, const struct sherd_listing_options *options,
                       struct sherd_listing **out);
enum sherd_listing_state sherd_listing_next(struct sherd_listing *l, struct sherd_listed *out);
/* After HELD, or before the first next(). For its page a node looks at so many records at most; 0:
 * it decides. Returns how many nodes were asked: pages need not end at the same key. */
unsigned sherd_listing_ask(struct sherd_listing *l, uint16_t records);
/* Whether, by their last pages, one of the nodes serves clients and none is in a hurry. */
bool sherd_listing_should_give_way(const struct sherd_listing *l);
/* After KEY: whether enough nodes have answered to tell that no key is missing so far. */
bool sherd_listing_is_whole(const struct sherd_listing *l);
/* Whether too few voters answer only because some have denied the request. */
bool sherd_listing_is_denied(const struct sherd_listing *l);
/* Slots that answered every page so far. */
uint32_t sherd_listing_heard(const struct sherd_listing *l);
uint32_t sherd_listing_epoch(const struct sherd_listing *l);
void sherd_listing_close(struct sherd_listing *l);

#endif
