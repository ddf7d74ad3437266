/* turn.h - what the parts of the background thread share in one of its turns. */
#ifndef SHERD_SERVER_RECOVERY_TURN_H
#define SHERD_SERVER_RECOVERY_TURN_H

#include "client/base/conf.h"
#include "client/engine/engine.h"
#include "server/common/progress.h"
#include "server/common/signals.h"
#include "server/recovery/jobs.h"

struct sherd_turn {
    struct sherd_engine *engine;
    struct sherd_jobs *jobs;
    struct sherd_progress *progress;
    struct sherd_signals *signals;
    uint16_t self;   /* this node's id */
    uint64_t now_ms; /* monotonic */
    uint64_t now_us; /* the same, finer */
    uint64_t wall_ms;
};

/* A clock of ballots as it stood `before_ms` ago: for LIST since. */
static inline uint64_t sherd_turn_clock_before(const struct sherd_turn *t, uint64_t before_ms)
{
    return t->wall_ms > before_ms ? (t->wall_ms - before_ms) << 16 : 0;
}

/* How many of the nodes that hold these slots of `p` are connected, and answered lately. */
unsigned sherd_turn_count_heard(const struct sherd_turn *t, const struct sherd_partition *p,
                                uint32_t slots);

/* Whether all of them are. */
bool sherd_turn_hears(const struct sherd_turn *t, const struct sherd_partition *p, uint32_t slots);

/* Tells the keeper which incarnation answers at each endpoint that it has asked about
 * (sightings.h). `own` is the incarnation of this node. */
void sherd_turn_answer_sightings(const struct sherd_turn *t, const struct sherd_conf *conf,
                                 uint64_t own);

#endif
