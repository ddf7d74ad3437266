/* watch_keys.h - the keys that a watch knows: the last state of each, the changes that nodes have
 * reported since, and when it expires. It decides which new state is an event for the caller.
 *
 * Each partition's keys are kept in the order in which nodes list them (hash, then bytes). A key
 * with changes that were not reported yet has a feed, and is in one of two queues: `fresh` if there
 * is something new to judge, or else `waiting`. This module sends nothing to the cluster.
 *
 * Functions that can make an event return 1 and fill `event`, or return 0 if there is none. */
#ifndef SHERD_CLIENT_API_WATCH_KEYS_H
#define SHERD_CLIENT_API_WATCH_KEYS_H

#include <bsd/sys/queue.h>
#include <bsd/sys/tree.h>

#include "client/api/watch/watch_scope.h"
#include "client/base/timers.h"
#include "coord/operation/feed.h"

struct sherd_watched {
    RB_ENTRY(sherd_watched) tree;
    TAILQ_ENTRY(sherd_watched) waits; /* while it has a feed */
    struct sherd_feed *feed;          /* what was heard and not told; NULL: nothing */
    uint64_t expires_ms;              /* of the value that was told last; 0: never */
    struct sherd_timer timer;         /* wall clock: it expires, or is forgotten */
    uint64_t forget_us;               /* monotonic: without a value, it is kept until then */
    uint64_t heard_us;                /* when the feed began to wait */
    uint64_t blank_us;           /* when a stat found no version; 0 if the last one found one */
    struct sherd_feed_mark last; /* told, or known without having been told */
    uint64_t hash;
    uint16_t part, key_size;
    bool exists;
    bool has_missed;          /* changes that were not told; the next one will say so */
    bool is_queued, is_fresh; /* in some queue; in that of those to be judged */
    uint8_t key[];            /* as nodes know it */
};

RB_HEAD(sherd_watch_tree, sherd_watched);
TAILQ_HEAD(sherd_watch_queue, sherd_watched);

struct sherd_watch_keys {
    const struct sherd_watch_scope *scope;
    struct sherd_watch_tree *trees; /* one for each partition */
    struct sherd_watch_queue fresh, waiting;
    struct sherd_timers timers;
    size_t count, feeds; /* all keys, and those that have a feed */
    struct sherd_watch_event event;
    uint8_t event_key[SHERD_KEY_MAX];
};

/* What is stored under a key. */
struct sherd_watch_state {
    struct sherd_feed_mark mark;
    uint64_t size, expires_ms;
    uint8_t flags; /* of its meta */
    bool found;    /* by a listing or a stat, and not in a stream of changes */
    bool existing; /* found before the first listing of its partition had ended */
};

static inline struct sherd_bytes sherd_watched_key(const struct sherd_watched *w)
{
    return (struct sherd_bytes){w->key, w->key_size};
}

/* 0, or -ENOMEM. sherd_watch_keys_fini() may be called in both cases. */
int sherd_watch_keys_init(struct sherd_watch_keys *keys, const struct sherd_watch_scope *scope);
void sherd_watch_keys_fini(struct sherd_watch_keys *keys);

/* NULL if the key is not known. */
struct sherd_watched *sherd_watch_keys_find(struct sherd_watch_keys *keys, uint16_t part,
                                            uint64_t hash, struct sherd_bytes key);

/* The first key above this one, or NULL. An empty key with hash 0 is below all others. */
struct sherd_watched *sherd_watch_keys_above(struct sherd_watch_keys *keys, uint16_t part,
                                             uint64_t hash, struct sherd_bytes key);

/* Adds a key that is not known yet. NULL: no memory. */
struct sherd_watched *sherd_watch_keys_add(struct sherd_watch_keys *keys, uint16_t part,
                                           uint64_t hash, struct sherd_bytes key);

/* Takes over a state, unless it is older than the known one. May make an event. */
int sherd_watch_keys_take(struct sherd_watch_keys *keys, struct sherd_watched *k,
                          const struct sherd_watch_state *state);

/* Adds the changes that the node in `slot` has reported to the key's feed. False: no memory. */
bool sherd_watch_keys_feed(struct sherd_watch_keys *keys, struct sherd_watched *k, uint8_t slot,
                           const struct sherd_entry *entries, uint8_t count);

/* Has the feed of a key, or all feeds of a partition, judged again. */
void sherd_watch_keys_freshen(struct sherd_watch_keys *keys, struct sherd_watched *k);
void sherd_watch_keys_freshen_part(struct sherd_watch_keys *keys, uint16_t part);

/* Moves a key that has a feed to the end of `waiting`. */
void sherd_watch_keys_defer(struct sherd_watch_keys *keys, struct sherd_watched *k);

/* Takes the next change from a fresh key's feed, which may make an event. If no change is certain,
 * the key leaves `fresh`. `covered` has the slots whose streams are complete for its partition. */
int sherd_watch_keys_judge(struct sherd_watch_keys *keys, struct sherd_watched *k,
                           uint32_t covered);

/* The next key whose value should have expired by `wall_ms`, or NULL. It is due again a second
 * later, unless its state changes. Keys that have long had no value are dropped on the way. */
struct sherd_watched *sherd_watch_keys_next_due(struct sherd_watch_keys *keys, uint64_t wall_ms);

/* Notes that the value `expired` of the key has expired. Always makes an event. */
int sherd_watch_keys_expire(struct sherd_watch_keys *keys, struct sherd_watched *k,
                            struct sherd_feed_mark expired);

#endif
