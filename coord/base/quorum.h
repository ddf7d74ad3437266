/* quorum.h - how many answers are enough, and sets of slots (PROTOCOL 1). */
#ifndef SHERD_COORD_BASE_QUORUM_H
#define SHERD_COORD_BASE_QUORUM_H

#include <stdbool.h>
#include <stdint.h>

/* Quorums over the n voters of one epoch of a partition with code k+m; k <= n <= k + m, or one
 * more with a stand-in.
 *
 * A write names its members, which are at least q of the voters, and is complete when all of them
 * hold it. So one member that lacks it proves it incomplete, and whichever m are lost, the others
 * can decode it. */
struct sherd_quorum {
    uint8_t n, k;
    uint8_t q;       /* write quorum: it has a node left after any m losses, if the voters have */
    uint8_t r;       /* read quorum: meets every write, and holds k shards */
    uint8_t f;       /* members that a PREPARE with `expect` needs: no promises came before it */
    uint8_t lenient; /* voters that complete a LENIENT write: two such sets share k nodes */
};

static inline uint8_t sherd_quorum_clamp(int size, uint8_t least, uint8_t most)
{
    return size < least ? least : size > most ? most : (uint8_t)size;
}

static inline struct sherd_quorum sherd_quorum_of(uint8_t n, uint8_t k, uint8_t m)
{
    uint8_t q = k == 1 ? n : sherd_quorum_clamp(m + 1, k, n), lenient = (uint8_t)((n + k + 1) / 2);

    return (struct sherd_quorum){.n = n,
                                 .k = k,
                                 .q = q,
                                 .r = sherd_quorum_clamp(n - lenient + 1, k, n),
                                 .f = sherd_quorum_clamp(n - q + m + 1, q, n),
                                 .lenient = lenient};
}

/* The data shards of a write with so many members: it survives m losses, or all but one. */
static inline uint8_t sherd_quorum_k_for(uint8_t members, uint8_t k, uint8_t m)
{
    return sherd_quorum_clamp(members - m, 1, k);
}

/* Whether `ack = quorum` can spare a write the wait for some voter. */
static inline bool sherd_quorum_allows_lenient(struct sherd_quorum quorum)
{
    return quorum.lenient > quorum.q && quorum.lenient < quorum.n;
}

/* How many voters may lose their state, and every write that was acknowledged can still be judged
 * and read, even a LENIENT one (PROTOCOL 9.2). */
static inline int sherd_quorum_losses(struct sherd_quorum quorum)
{
    return (sherd_quorum_allows_lenient(quorum) ? quorum.lenient : quorum.n) - quorum.k;
}

/* Whether the keeper may end an epoch while enough of its voters for a read have not sealed the
 * next. Those must then stop answering reads by themselves (PROTOCOL 7.3). */
static inline bool sherd_quorum_needs_lease(struct sherd_quorum quorum, unsigned cluster_nodes)
{
    return quorum.r < quorum.q && cluster_nodes > 2U * quorum.r;
}

/* Sets of slots: bit i is slot i. */
static inline uint8_t sherd_slots_count(uint32_t slots)
{
    return (uint8_t)__builtin_popcount(slots);
}

static inline bool sherd_slots_has(uint32_t slots, uint8_t slot) { return slots >> slot & 1; }

static inline uint32_t sherd_slot(uint8_t slot) { return UINT32_C(1) << slot; }

/* Whether a write may go on without these voters, which are full. A denser code takes more space,
 * so a new value does without few. What may use the reserve frees space, or decides. */
static inline bool sherd_quorum_spares_full(struct sherd_quorum quorum, uint32_t full,
                                            bool from_reserve)
{
    int others = quorum.n - sherd_slots_count(full);

    return others >= quorum.q && (from_reserve || others >= quorum.lenient);
}

/* The lowest slot of a set that is not empty. */
static inline uint8_t sherd_slots_first(uint32_t slots) { return (uint8_t)__builtin_ctz(slots); }

/* Slots 0 .. n-1. */
static inline uint32_t sherd_slots_below(uint8_t n)
{
    return n >= 32 ? UINT32_MAX : (UINT32_C(1) << n) - 1;
}

#endif
