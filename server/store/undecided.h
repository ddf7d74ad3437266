/* undecided.h - a store's undecided entries, counted by the clocks of their ballots.
 *
 * Every write is noted for the sweep, and nearly all are decided long before that. These counters
 * tell so without looking one of them up. They may report an undecided entry where there is
 * none, but never miss one. */
#ifndef SHERD_SERVER_STORE_UNDECIDED_H
#define SHERD_SERVER_STORE_UNDECIDED_H

#include <stdbool.h>
#include <stdint.h>

#include "coord/base/ballot.h"

enum {
    SHERD_UNDECIDED_SPAN_MS = 256, /* ballots of so long share a counter ... */
    SHERD_UNDECIDED_SPANS = 64,    /* ... and so do those that are 16 s apart */
};

/* All zero: there are none. */
struct sherd_store_undecided {
    uint64_t entries;
    uint32_t by_span[SHERD_UNDECIDED_SPANS];
};

static inline unsigned sherd_store_undecided_span(uint64_t clock)
{
    return (unsigned)(sherd_clock_wall_ms(clock) / SHERD_UNDECIDED_SPAN_MS % SHERD_UNDECIDED_SPANS);
}

/* One of the clocks that it counts. */
static inline uint64_t sherd_store_undecided_clock(unsigned span)
{
    return ((uint64_t)span * SHERD_UNDECIDED_SPAN_MS) << 16;
}

/* So many are gone. If their clocks are not known, their spans stay counted until no entry at all
 * is undecided, which under steady writes may take long. */
static inline void sherd_store_undecided_drop(struct sherd_store_undecided *u, uint64_t entries)
{
    u->entries -= entries;
    if (u->entries == 0) *u = (struct sherd_store_undecided){0};
}

/* One comes (`times` is 1), or is decided or gone (-1). */
static inline void sherd_store_undecided_count(struct sherd_store_undecided *u, uint64_t clock,
                                               int times)
{
    u->by_span[sherd_store_undecided_span(clock)] += (uint32_t)times;
    if (times > 0)
        u->entries++;
    else
        sherd_store_undecided_drop(u, 1);
}

static inline bool sherd_store_undecided_has(const struct sherd_store_undecided *u, uint64_t clock)
{
    return u->by_span[sherd_store_undecided_span(clock)] != 0;
}

#endif
