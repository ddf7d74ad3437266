#include "server/store/memory/writers.h"

#include "coord/base/assert.h"

enum { PLACES = 8 /* that a writer may take */ };

#define GOLDEN_RATIO UINT64_C(0x9e3779b97f4a7c15)

/* The first of the writer's places, by multiplicative hashing. It is never SHERD_NO_WRITER. */
static unsigned home_of(struct sherd_writer w)
{
    uint64_t period = (uint64_t)w.clock_upper << 32 | w.epoch;
    uint64_t hash = (w.client + period * GOLDEN_RATIO) * GOLDEN_RATIO;

    return 1 + (unsigned)((hash >> 32) * (SHERD_WRITERS_MAX - PLACES) >> 32);
}

static bool is_same(struct sherd_writer a, struct sherd_writer b)
{
    return a.client == b.client && a.epoch == b.epoch && a.clock_upper == b.clock_upper;
}

unsigned sherd_writers_acquire(struct sherd_writers *all, struct sherd_writer writer)
{
    unsigned home = home_of(writer), vacant = SHERD_NO_WRITER;

    for (unsigned number = home; number < home + PLACES; number++) {
        struct sherd_shared_writer *shared = &all->at[number];

        if (is_same(shared->writer, writer)) {
            shared->references++;
            return number;
        }
        if (vacant == SHERD_NO_WRITER && shared->references == 0) vacant = number;
    }
    if (vacant != SHERD_NO_WRITER) all->at[vacant] = (struct sherd_shared_writer){writer, 1};
    return vacant;
}

void sherd_writers_release(struct sherd_writers *all, unsigned number)
{
    if (number == SHERD_NO_WRITER) return;
    SHERD_ASSERT(all->at[number].references > 0);
    all->at[number].references--;
}
