/* rate.h - a cap on bytes a second: a token bucket that may go into debt by one item. */
#ifndef SHERD_SERVER_COMMON_RATE_H
#define SHERD_SERVER_COMMON_RATE_H

#include <stdbool.h>
#include <stdint.h>

struct sherd_rate {
    uint64_t bytes_per_second; /* 0: no cap */
    unsigned burst_ms;         /* so long it saves up, at most */
    int64_t tokens;
    uint64_t filled_ms;
};

static inline void sherd_rate_fill(struct sherd_rate *r, uint64_t now_ms)
{
    uint64_t passed_ms = now_ms - r->filled_ms;
    uint64_t from_ms = r->filled_ms % 1000; /* counted from whole seconds, no fraction is lost */
    uint64_t most = r->bytes_per_second * r->burst_ms / 1000 + 1;

    if (passed_ms > 1000 || r->filled_ms == 0) passed_ms = 1000;
    r->filled_ms = now_ms;
    r->tokens += (int64_t)(r->bytes_per_second * (from_ms + passed_ms) / 1000 -
                           r->bytes_per_second * from_ms / 1000);
    if (r->tokens > (int64_t)most) r->tokens = (int64_t)most;
}

static inline bool sherd_rate_allows(const struct sherd_rate *r)
{
    return r->bytes_per_second == 0 || r->tokens > 0;
}

static inline void sherd_rate_take(struct sherd_rate *r, uint64_t bytes)
{
    if (r->bytes_per_second != 0) r->tokens -= (int64_t)bytes;
}

#endif
