/* moves.h - how far a rebalance has come. */
#ifndef SHERD_CLIENT_REPORT_MOVES_H
#define SHERD_CLIENT_REPORT_MOVES_H

#include <sherd/rebalance.h>

#include "client/report/space.h"

struct report_moves {
    uint64_t bytes_left, moved_bytes, moved;
    int64_t left_s; /* -1: not known */
    bool has_keeper;
};

/* "balanced", "moving", "waiting", "paused", "settling" or "stuck". */
const char *report_moves_state(const struct sherd_rebalance *r);
bool report_moves_are(const struct sherd_rebalance *r, const char *state);

struct report_moves report_moves_of(const struct sherd_rebalance *r, const struct report_health *h,
                                    const struct report_space *spaces, size_t count);

/* A new object, or NULL if memory is short. */
json_t *report_moves_json(const struct sherd_rebalance *r, const struct report_moves *f);

#endif
