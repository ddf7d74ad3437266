/* pace.h - how many bytes of values have been under way for a short time only.
 *
 * Who has 8 MiB of them starts further operations as these end. Bytes count in the period in which
 * they were taken and in the next: what takes long (a far node, a disk, a lock) soon keeps nobody
 * waiting. How long a period is, is the owner's choice. */
#ifndef SHERD_CLIENT_ENGINE_PACE_H
#define SHERD_CLIENT_ENGINE_PACE_H

#include <stdbool.h>
#include <stdint.h>

enum { SHERD_PACE_BYTES = 8 << 20 };

/* Zero it before first use. */
struct sherd_pace {
    uint64_t period;
    uint64_t bytes, earlier_bytes; /* of this period, of the one before */
};

/* One operation's part of them. */
struct sherd_pace_share {
    uint64_t period, bytes;
};

static inline void sherd_pace_advance(struct sherd_pace *p, uint64_t period)
{
    if (period == p->period) return;
    p->earlier_bytes = period == p->period + 1 ? p->bytes : 0;
    p->bytes = 0;
    p->period = period;
}

static inline struct sherd_pace_share sherd_pace_take(struct sherd_pace *p, uint64_t bytes)
{
    p->bytes += bytes;
    return (struct sherd_pace_share){p->period, bytes};
}

static inline void sherd_pace_give_back(struct sherd_pace *p, struct sherd_pace_share share)
{
    if (share.period == p->period) p->bytes -= share.bytes;
    if (share.period + 1 == p->period) p->earlier_bytes -= share.bytes;
}

static inline uint64_t sherd_pace_bytes(const struct sherd_pace *p)
{
    return p->bytes + p->earlier_bytes;
}

static inline bool sherd_pace_is_full(const struct sherd_pace *p)
{
    return sherd_pace_bytes(p) >= SHERD_PACE_BYTES;
}

#endif
