/* load.h - whether the node is busy with clients, so that background work should give way.
 *
 * It is a leaky bucket. Under load it is full, so repair runs give way even while clients stall. A
 * monitor's probe holds them up only for a moment, and does not keep a cluster without
 * protection. */
#ifndef SHERD_SERVER_UPKEEP_LOAD_H
#define SHERD_SERVER_UPKEEP_LOAD_H

#include <stdint.h>
#include <sys/param.h>

#include "coord/wire/message.h"

enum {
    SHERD_LOAD_REQUEST_MS = 10,   /* each read or write makes the node busy for so long */
    SHERD_LOAD_BYTES_A_MS = 4096, /* ... and a millisecond more for so many bytes of its shards */
    SHERD_LOAD_MS_MAX = 1000,
};

/* Zero is an idle node. */
struct sherd_load {
    uint64_t busy_until_ms;
};

static inline bool sherd_load_counts(const struct sherd_request *r)
{
    return r->kind == SHERD_READ || r->kind == SHERD_PREPARE;
}

static inline bool sherd_load_is_busy(const struct sherd_load *load, uint64_t now_ms)
{
    return now_ms < load->busy_until_ms;
}

static inline void sherd_load_add(struct sherd_load *load, uint64_t now_ms, uint64_t busy_ms)
{
    load->busy_until_ms =
        MIN(MAX(load->busy_until_ms, now_ms) + busy_ms, now_ms + SHERD_LOAD_MS_MAX);
}

#endif
