/* precedence.h - which kind of pass gets a place that is free.
 *
 * The most urgent one that is due. But a few partitions whose passes are stuck would then have all
 * places for as long as that lasts. So when a pass fails that had failed before, its kind yields to
 * the two others, for twice as long as it took and ten seconds at most. A pass that begins
 * meanwhile keeps its place to its end. */
#ifndef SHERD_SERVER_RECOVERY_PRECEDENCE_H
#define SHERD_SERVER_RECOVERY_PRECEDENCE_H

#include <sys/param.h>

#include "server/recovery/throttle.h"

enum { SHERD_PRECEDENCE_MS_MAX = 10000 };

/* Zero it before first use. */
struct sherd_precedence {
    uint64_t yields_until_ms[SHERD_PASS_KINDS];
};

static inline void sherd_precedence_yield(struct sherd_precedence *p, enum sherd_pass_kind kind,
                                          uint64_t took_ms, uint64_t now_ms)
{
    uint64_t until_ms = now_ms + MIN(2 * took_ms, SHERD_PRECEDENCE_MS_MAX);

    p->yields_until_ms[kind] = MAX(p->yields_until_ms[kind], until_ms);
}

/* All kinds, first those that do not yield. */
static inline void sherd_precedence_order(const struct sherd_precedence *p, uint64_t now_ms,
                                          enum sherd_pass_kind out[SHERD_PASS_KINDS])
{
    for (unsigned kind = 0; kind < SHERD_PASS_KINDS; kind++)
        if (now_ms >= p->yields_until_ms[kind]) *out++ = (enum sherd_pass_kind)kind;
    for (unsigned kind = 0; kind < SHERD_PASS_KINDS; kind++)
        if (now_ms < p->yields_until_ms[kind]) *out++ = (enum sherd_pass_kind)kind;
}

#endif
