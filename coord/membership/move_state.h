/* move_state.h - what a keeper remembers of planned moves beside the map (move.h).
 *
 * It only sets the pace. A keeper that starts with all of it zero is as safe as any other. */
#ifndef SHERD_COORD_MEMBERSHIP_MOVE_STATE_H
#define SHERD_COORD_MEMBERSHIP_MOVE_STATE_H

#include "coord/balance/relief.h"
#include "coord/map/map.h"

struct sherd_backoff {
    uint64_t until_ms;
    uint8_t failures; /* in a row */
};

struct sherd_move_state {
    uint64_t frozen_ms;           /* when this keeper last froze moves; 0: never */
    uint64_t rest_ms;             /* no move is started or frozen before */
    bool is_planned;              /* the planner has seen the present map ... */
    bool usable[SHERD_NODES_MAX]; /* ... with these targets */
    struct sherd_backoff partitions[SHERD_PARTITIONS];
    struct sherd_backoff targets[SHERD_NODES_MAX];
    struct sherd_relief relief;
};

#endif
