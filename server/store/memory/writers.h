/* writers.h - the part that many ballots have in common, kept once.
 *
 * All ballots that one client makes in one epoch and within about three days differ only in the
 * lower bits of their clocks. A cell keeps those bits, and the number of a writer for the rest.
 *
 * The table has a fixed size, and never allocates. A ballot that finds no place in it stays whole
 * in its cell, so any number of clients, with any ids, cost only those bytes. */
#ifndef SHERD_SERVER_STORE_MEMORY_WRITERS_H
#define SHERD_SERVER_STORE_MEMORY_WRITERS_H

#include "coord/base/ballot.h"

enum {
    SHERD_WRITER_CLOCK_BITS = 44, /* the lower bits of a clock, which are not the writer's */
    SHERD_WRITER_BITS = 13,
    SHERD_WRITERS_MAX = 1 << SHERD_WRITER_BITS,
    SHERD_NO_WRITER = 0,
};

struct sherd_writer {
    uint64_t client;
    uint32_t epoch, clock_upper;
};

/* All zero is an empty table. */
struct sherd_writers {
    struct sherd_shared_writer {
        struct sherd_writer writer;
        uint64_t references; /* 0: the place is free */
    } at[SHERD_WRITERS_MAX];
};

static inline struct sherd_writer sherd_writer_of(struct sherd_ballot b)
{
    return (struct sherd_writer){b.client, b.epoch, (uint32_t)(b.clock >> SHERD_WRITER_CLOCK_BITS)};
}

static inline struct sherd_ballot sherd_writer_ballot(struct sherd_writer w, uint64_t clock_lower)
{
    return (struct sherd_ballot){(uint64_t)w.clock_upper << SHERD_WRITER_CLOCK_BITS | clock_lower,
                                 w.client, w.epoch};
}

/* Takes a reference to the writer, and returns its number, or SHERD_NO_WRITER if it has no place.
 */
unsigned sherd_writers_acquire(struct sherd_writers *all, struct sherd_writer writer);

/* Gives a reference back. Does nothing for SHERD_NO_WRITER. */
void sherd_writers_release(struct sherd_writers *all, unsigned number);

static inline struct sherd_writer sherd_writers_get(const struct sherd_writers *all,
                                                    unsigned number)
{
    return all->at[number].writer;
}

#endif
