/* quorum.h - how many answers are enough, and sets of slots (PROTOCOL 1). */
#ifndef SHERD_COORD_BASE_QUORUM_H
#define SHERD_COORD_BASE_QUORUM_H

#include <stdbool.h>
#include <stdint.h>

/* Quorums over the n voters of one epoch of a partition with code k+m; k <= n <= k + m. */
struct sherd_quorum {
    uint8_t n, k;
    uint8_t q; /* write quorum: two of them share at least k nodes */
    uint8_t r; /* read quorum: meets every write quorum, and holds k shards */
    uint8_t f; /* ACKs that a PREPARE with `expect` needs: nobody promised anything before it */
};

static inline struct sherd_quorum sherd_quorum_of(uint8_t n, uint8_t k)
{
    uint8_t q = (uint8_t)((n + k + 1) / 2);
    uint8_t rest = (uint8_t)(n - q);
    uint8_t r = (uint8_t)(rest + 1 > k ? rest + 1 : k);
    uint8_t f = (uint8_t)(2 * rest + 1 > q ? 2 * rest + 1 : q);

    return (struct sherd_quorum){n, k, q, r, f};
}

/* How many voters may lose their state, and every write that was acknowledged can still be judged
 * and read (PROTOCOL 9.2). */
static inline int sherd_quorum_losses(struct sherd_quorum quorum)
{
    int plain = quorum.q - quorum.k, conditional = quorum.f + quorum.q - quorum.n - 1;

    return plain < conditional ? plain : conditional;
}

/* How many voters must hold a write of a transaction, so that those who lack it are no write quorum
 * of a later epoch (PROTOCOL 6.1). `holders` counts the learners too, who may all lack it. That is
 * q unless m > q; it is more than n where too many are learning. */
static inline uint8_t sherd_quorum_of_lock(struct sherd_quorum quorum, uint8_t holders)
{
    uint8_t lock = (uint8_t)((holders + quorum.q - quorum.k + 1) / 2);

    return lock > quorum.q ? lock : quorum.q;
}

/* Sets of slots: bit i is slot i. */
static inline uint8_t sherd_slots_count(uint32_t slots)
{
    return (uint8_t)__builtin_popcount(slots);
}

static inline bool sherd_slots_has(uint32_t slots, uint8_t slot) { return slots >> slot & 1; }

static inline uint32_t sherd_slot(uint8_t slot) { return UINT32_C(1) << slot; }

/* The lowest slot of a set that is not empty. */
static inline uint8_t sherd_slots_first(uint32_t slots) { return (uint8_t)__builtin_ctz(slots); }

/* Slots 0 .. n-1. */
static inline uint32_t sherd_slots_below(uint8_t n)
{
    return n >= 32 ? UINT32_MAX : (UINT32_C(1) << n) - 1;
}

#endif
