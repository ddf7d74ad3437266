/* watch_index.h - the keys that a watch knows, partition by partition, in the order in which nodes
 * list them (hash, then bytes). One thread. */
#ifndef SHERD_CLIENT_API_WATCH_INDEX_H
#define SHERD_CLIENT_API_WATCH_INDEX_H

#include <bsd/sys/queue.h>
#include <bsd/sys/tree.h>

#include "client/base/timers.h"
#include "coord/operation/feed.h"

struct sherd_watched {
    RB_ENTRY(sherd_watched) tree;
    TAILQ_ENTRY(sherd_watched) waits; /* while it has a feed */
    struct sherd_feed *feed;          /* what was heard and not told; NULL: nothing */
    struct sherd_timer timer;         /* wall clock: it expires, or is forgotten */
    uint64_t heard_us;                /* when the feed began to wait */
    struct sherd_feed_mark last;      /* told, or known without having been told */
    uint64_t hash;
    uint16_t part, key_size;
    bool exists;
    bool has_missed;          /* changes that were not told; the next one will say so */
    bool is_queued, is_fresh; /* in some queue; in that of those to be judged */
    uint8_t key[];            /* as nodes know it */
};

/* Zero it before first use. */
RB_HEAD(sherd_watch_tree, sherd_watched);
TAILQ_HEAD(sherd_watch_queue, sherd_watched);

static inline struct sherd_bytes sherd_watched_key(const struct sherd_watched *w)
{
    return (struct sherd_bytes){w->key, w->key_size};
}

struct sherd_watched *sherd_watch_index_find(struct sherd_watch_tree *tree, uint64_t hash,
                                             struct sherd_bytes key);

/* The first one above; an empty key with hash 0: the first one. NULL: there is none. */
struct sherd_watched *sherd_watch_index_above(struct sherd_watch_tree *tree, uint64_t hash,
                                              struct sherd_bytes key);

/* One more, which must not be there yet, all zero but its key. NULL: no memory. */
struct sherd_watched *sherd_watch_index_add(struct sherd_watch_tree *tree, uint64_t hash,
                                            struct sherd_bytes key);

/* It must have no timer and be in no queue. */
void sherd_watch_index_remove(struct sherd_watch_tree *tree, struct sherd_watched *w);

#endif
