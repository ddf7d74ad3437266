/* key_tree.h - a set of keys in memory, in the order of their bytes.
 *
 * The keys are packed into leaves of about 4 KiB. A leaf keeps what all its keys begin with only
 * once, so a key takes the rest of its bytes, two more, and its share of the unused space. All zero
 * is an empty set. */
#ifndef SHERD_SERVER_NODE_INDEX_KEY_TREE_H
#define SHERD_SERVER_NODE_INDEX_KEY_TREE_H

#include <bsd/sys/tree.h>
#include <string.h>
#include <sys/queue.h>

#include "coord/base/limits.h"
#include "server/store/store.h"

/* A place in the order of keys. It may be a byte longer than any key. */
struct sherd_key_position {
    size_t size;
    uint8_t bytes[SHERD_KEY_BYTES_MAX + 1];
};

static inline struct sherd_bytes sherd_key_position_view(const struct sherd_key_position *p)
{
    return (struct sherd_bytes){p->bytes, p->size};
}

static inline void sherd_key_position_set(struct sherd_key_position *p, struct sherd_bytes key)
{
    if (key.size != 0) memmove(p->bytes, key.data, key.size);
    p->size = key.size;
}

/* Moves from a key to the first place behind it. */
static inline void sherd_key_position_pass(struct sherd_key_position *p)
{
    p->bytes[p->size++] = 0;
}

struct sherd_key_tree {
    RB_HEAD(sherd_key_leaves, sherd_key_leaf) leaves;
    LIST_HEAD(, sherd_key_block) blocks; /* that have a free leaf */
    uint64_t count;
    uint64_t bytes; /* of its leaves */

    /* The key that the last search found, and where. A listing goes on from there. */
    struct sherd_key_leaf *found_leaf; /* NULL: none, or the set has changed since */
    size_t found_index;
    struct sherd_key_position found;
};

/* The key may be there already. Returns 0 or -ENOMEM. */
int sherd_key_tree_add(struct sherd_key_tree *t, struct sherd_bytes key);

void sherd_key_tree_remove(struct sherd_key_tree *t, struct sherd_bytes key);

/* Finds the first key that is not below `from`. The view lasts until the next search. */
bool sherd_key_tree_seek(struct sherd_key_tree *t, struct sherd_bytes from,
                         struct sherd_bytes *out);

void sherd_key_tree_clear(struct sherd_key_tree *t);

#endif
