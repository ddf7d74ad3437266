/* near.h - a cache of values inside a client (docs/near-cache.md).
 *
 * A GET that the cache answers is not linearizable. It sees every write that this client has
 * finished, and every other write that was acknowledged more than `staleness_ms` before the GET was
 * submitted. That also holds while servers are unreachable: the GET then goes to the cluster. */
#ifndef SHERD_NEAR_H
#define SHERD_NEAR_H

#include <sherd/sherd.h>

#ifdef __cplusplus
extern "C" {
#endif

enum {
    SHERD_NEAR_BYTES_MIN = 64 << 10,
    SHERD_NEAR_STALENESS_MS = 250, /* the default */
    SHERD_NEAR_STALENESS_MS_MIN = 10,
    SHERD_NEAR_STALENESS_MS_MAX = 60000,
};

struct sherd_near_options {
    uint64_t bytes;        /* of keys, values and bookkeeping; a value takes an eighth at most */
    uint32_t staleness_ms; /* 0: SHERD_NEAR_STALENESS_MS */
    bool on_request;       /* only for operations whose `near_use` is SHERD_NEAR_ALLOW */
};

/* Gives the client a near cache until it is closed. It never waits. 0, -EINVAL (an option is out of
 * range), -EEXIST (it has one), -ENOMEM. */
SHERD_API int sherd_near_enable(struct sherd_client *c, const struct sherd_near_options *options);

struct sherd_near_stats {
    uint64_t reads[SHERD_READ_SOURCES]; /* the client's GETs so far, by enum sherd_read_source */
    uint64_t values, bytes;             /* in its near cache; 0 if it has none */
};

SHERD_API void sherd_near_describe(const struct sherd_client *c, struct sherd_near_stats *out);

/* "local_hit", "remote_hit", "miss" or "skip". */
static inline const char *sherd_read_source_name(enum sherd_read_source source)
{
    if (source == SHERD_READ_LOCAL_HIT) return "local_hit";
    if (source == SHERD_READ_REMOTE_HIT) return "remote_hit";
    return source == SHERD_READ_MISS ? "miss" : "skip";
}

#ifdef __cplusplus
}
#endif

#endif
