/* readiness.h - waits, without polling, until the map and the cluster's time can be relied on.
 *
 * It is for callers that go by the map or the time without an operation. A wait has these stages:
 * after a pause, a node says whether there is a newer map, and that arrives; there is a map, and
 * the client's namespace is no longer looked for; the time is known and beyond doubt; and, for a
 * wait that pins, a change of the client id that is due has been made. Waits that overlap share the
 * first stage. A wait ends in any stage if the cluster refuses the client (refused.h). */
#ifndef SHERD_CLIENT_ENGINE_READINESS_H
#define SHERD_CLIENT_ENGINE_READINESS_H

#include "client/engine/alarms.h"

struct sherd_readiness;

/* One wait. The caller owns it, and zeroes it before its first use. */
struct sherd_wait {
    struct sherd_alarm alarm;
    struct sherd_readiness *readiness;
    void (*done)(void *context);
    void *context;
    bool pins;
    uint8_t stage;
    uint64_t catch_up_us;  /* when the catching up that it takes part in began */
    uint64_t stage_end_us; /* the present stage does not hold it up any longer than this */
};

/* The owner sets the first group of members and zeroes the rest. */
struct sherd_readiness {
    struct sherd_peers *peers;
    const struct sherd_current_map *current;
    struct sherd_freshness *freshness;
    struct sherd_timekeeper *timekeeper;
    const struct sherd_waiting *waiting;
    const struct sherd_pool *pool;
    struct sherd_alarms *alarms;

    uint64_t catch_up_us; /* when the last catching up began */
    bool must_ping;
};

/* See sherd_engine_await_map() and sherd_engine_await_pin(). */
void sherd_readiness_await(struct sherd_readiness *r, struct sherd_wait *w, uint64_t end_us,
                           bool pins, void (*done)(void *context), void *context);

/* Goes through the stages that need no turn of the engine. Returns true if none is left. */
bool sherd_readiness_advance(struct sherd_wait *w);

#endif
