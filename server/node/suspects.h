/* suspects.h - the keys whose shard on this node a reader found wrong, until they are repaired.
 *
 * The set has a fixed size, and a key may push another one out. That key is added again by the next
 * read that meets its shard. */
#ifndef SHERD_SERVER_NODE_SUSPECTS_H
#define SHERD_SERVER_NODE_SUSPECTS_H

#include <stdint.h>

enum { SHERD_SUSPECTS_BITS = 12 };

/* All zero is the empty set. */
struct sherd_suspects {
    uint64_t hashes[1 << SHERD_SUSPECTS_BITS];
};

/* The low bits of a key's hash choose its partition, so the high bits choose its place. */
static inline unsigned sherd_suspects_place(uint64_t hash)
{
    return (unsigned)(hash >> (64 - SHERD_SUSPECTS_BITS));
}

static inline bool sherd_suspects_has(const struct sherd_suspects *s, uint64_t hash)
{
    return hash != 0 && s->hashes[sherd_suspects_place(hash)] == hash;
}

/* Returns whether the key was not in the set. */
static inline bool sherd_suspects_add(struct sherd_suspects *s, uint64_t hash)
{
    bool is_new = !sherd_suspects_has(s, hash);

    s->hashes[sherd_suspects_place(hash)] = hash;
    return is_new;
}

static inline void sherd_suspects_remove(struct sherd_suspects *s, uint64_t hash)
{
    if (sherd_suspects_has(s, hash)) s->hashes[sherd_suspects_place(hash)] = 0;
}

#endif
