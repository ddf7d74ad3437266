#include "client/api/watch_index.h"

#include <stdlib.h>
#include <string.h>

#include "client/engine/listing.h"

static int compare(struct sherd_watched *a, struct sherd_watched *b)
{
    return sherd_listing_compare(a->hash, sherd_watched_key(a), b->hash, sherd_watched_key(b));
}

RB_GENERATE_INTERNAL(sherd_watch_tree, sherd_watched, tree, compare, static __attribute__((unused)))

struct sherd_watched *sherd_watch_index_above(struct sherd_watch_tree *tree, uint64_t hash,
                                              struct sherd_bytes key)
{
    struct sherd_watched *at = RB_ROOT(tree), *above = NULL;

    while (at) {
        if (sherd_listing_compare(hash, key, at->hash, sherd_watched_key(at)) < 0) {
            above = at;
            at = RB_LEFT(at, tree);
        } else {
            at = RB_RIGHT(at, tree);
        }
    }
    return above;
}

struct sherd_watched *sherd_watch_index_find(struct sherd_watch_tree *tree, uint64_t hash,
                                             struct sherd_bytes key)
{
    struct sherd_watched *at = RB_ROOT(tree);

    while (at) {
        int order = sherd_listing_compare(hash, key, at->hash, sherd_watched_key(at));
        if (order == 0) break;
        at = order < 0 ? RB_LEFT(at, tree) : RB_RIGHT(at, tree);
    }
    return at;
}

struct sherd_watched *sherd_watch_index_add(struct sherd_watch_tree *tree, uint64_t hash,
                                            struct sherd_bytes key)
{
    struct sherd_watched *w = calloc(1, sizeof(*w) + key.size);

    if (!w) return NULL;
    w->hash = hash;
    w->key_size = (uint16_t)key.size;
    memcpy(w->key, key.data, key.size);
    RB_INSERT(sherd_watch_tree, tree, w);
    return w;
}

void sherd_watch_index_remove(struct sherd_watch_tree *tree, struct sherd_watched *w)
{
    RB_REMOVE(sherd_watch_tree, tree, w);
    free(w->feed);
    free(w);
}
