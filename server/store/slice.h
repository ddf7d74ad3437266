/* slice.h - how long the service may look through a store on disk in one go.
 *
 * A count of records bounds that only while they are in memory: a thousand may take seconds, and a
 * node whose turns take that long is late, then stuck, and in the end vacated (PROTOCOL 7.7). */
#ifndef SHERD_SERVER_STORE_SLICE_H
#define SHERD_SERVER_STORE_SLICE_H

#include "client/base/clock.h"
#include "server/store/store.h"

enum { SHERD_SLICE_US = 20000 };

struct sherd_slice {
    uint64_t end_us; /* 0: it has none */
};

static inline struct sherd_slice sherd_slice_of(const struct sherd_store *store, uint64_t us)
{
    return (struct sherd_slice){store->ops->has_shards_at_hand ? 0 : sherd_clock_now_us() + us};
}

static inline bool sherd_slice_is_over(struct sherd_slice slice)
{
    return slice.end_us != 0 && sherd_clock_now_us() >= slice.end_us;
}

#endif
