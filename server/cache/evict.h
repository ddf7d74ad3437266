/* evict.h - which values of a cache namespace go first: keys in queues, known by their hashes.
 * Pure.
 *
 * - s3fifo: a short queue for what is new, a long one for what was read twice while it was in the
 *   short one, and a memory of what went from there: when that comes again, it begins in the long
 *   one (Yang et al., SOSP 2023).
 * - lru: one queue; who was read since it was last looked at goes to its end (CLOCK: close to LRU,
 *   and no work when something is read).
 * - sieve: one queue in which nothing moves, and a hand that passes along it (Zhang et al., NSDI
 *   2024).
 * - lfu: one queue; of its first few keys, the one that was used least often goes (frequency.h),
 *   and the others go to its end.
 * - fifo: one queue, whatever is read.
 *
 * How often a key was read since then (a write over its value counts as a read), its heat, is kept
 * by the owner with the value; the owner looks at one key after the other, and is told what becomes
 * of each. */
#ifndef SHERD_SERVER_CACHE_EVICT_H
#define SHERD_SERVER_CACHE_EVICT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "coord/map/namespace.h"
#include "server/store/frequency.h"
#include "server/store/heat.h"

enum { SHERD_EVICT_SAMPLE = 16 }; /* values that are compared to choose one */

struct sherd_evict_queue {
    uint64_t *items; /* a ring; 0: a place that is free, or was freed by the hand */
    size_t first, count, capacity, holes;
};

/* Zero it before first use, and set the policy. */
struct sherd_evict {
    enum sherd_evict_policy policy;
    struct sherd_evict_queue fresh, kept; /* only s3fifo has the first */
    size_t hand;                          /* sieve: how far behind kept.first */
    uint32_t *ghosts;                     /* s3fifo: upper halves of hashes, each in its place */
    size_t ghost_count;
    size_t spared; /* by tidy(), since keys that are queued twice were dropped */
    size_t limit;  /* the owner's: with more keys than this, it tidies */
};

void sherd_evict_fini(struct sherd_evict *e);

/* Queues all keys of `from`, in the order of its queues. False: no memory for the rest. */
bool sherd_evict_copy(struct sherd_evict *e, const struct sherd_evict *from);

/* Queues a key, COLD from now on. False: no memory; then it may be tried again later. */
bool sherd_evict_add(struct sherd_evict *e, uint64_t hash);

/* To be called before peek() when a key is to be evicted: lfu brings its choice to the front. */
void sherd_evict_sample(struct sherd_evict *e, const struct sherd_frequency *frequency);

/* The key to be looked at next. False: there is none. */
bool sherd_evict_peek(struct sherd_evict *e, uint64_t *hash);

/* What becomes of that key, whose heat is this (NONE: it is gone, or not ours any more). Returns
 * its new heat; NONE: it has left the queues, and goes. */
enum sherd_heat sherd_evict_judge(struct sherd_evict *e, enum sherd_heat heat);

/* That key stays as it is, and others come before it. */
void sherd_evict_spare(struct sherd_evict *e);

/* The same, where too many are queued. A key that went and came back is there twice: after a whole
 * round of these calls most are only once. That last call takes some 50 ms for each million. */
void sherd_evict_tidy(struct sherd_evict *e);

/* Keys that are queued, and some that are gone. */
size_t sherd_evict_count(const struct sherd_evict *e);

#endif
