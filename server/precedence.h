/* precedence.h - which kind of pass gets a place that is free.
 *
 * The most urgent one that is due. But a few partitions whose passes are stuck would then have all
 * places for as long as that lasts. So after a pass that has failed once more, the kinds behind its
 * own come first, for as long as it took. */
#ifndef SHERD_SERVER_PRECEDENCE_H
#define SHERD_SERVER_PRECEDENCE_H

#include <sys/param.h>

#include "server/pass.h"

enum { SHERD_PASS_KINDS = SHERD_PASS_CATCH_UP + 1, SHERD_PRECEDENCE_MS_MAX = 10000 };

/* Zero it before first use. */
struct sherd_precedence {
    unsigned first; /* kind */
    uint64_t until_ms;
};

static inline void sherd_precedence_yield(struct sherd_precedence *p, enum sherd_pass_kind failed,
                                          uint64_t began_ms, uint64_t now_ms)
{
    p->first = (unsigned)failed + 1;
    p->until_ms = now_ms + MIN(now_ms - began_ms, SHERD_PRECEDENCE_MS_MAX);
}

/* The kind that comes at this rank, from 0 to SHERD_PASS_KINDS - 1. */
static inline enum sherd_pass_kind sherd_precedence_kind(const struct sherd_precedence *p,
                                                         unsigned rank, uint64_t now_ms)
{
    return (enum sherd_pass_kind)(((now_ms < p->until_ms ? p->first : 0) + rank) %
                                  SHERD_PASS_KINDS);
}

#endif
