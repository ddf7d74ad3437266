/* move.h - the keeper's decisions about planned moves (PROTOCOL 7.15). Pure.
 *
 *     start --> COPYING --target has caught up--> FROZEN --target has it all--> hand over
 *                |   ^                             |  |
 *                |   '--------- thaw: too slow ----'  |
 *                '--------------> cancel <------------'
 *
 * Only the hand-over begins a new epoch. The planner (coord/balance) says which slots should move,
 * and this module says when. Repairs come first: whatever succession.h changes in a partition ends
 * its move. */
#ifndef SHERD_COORD_MEMBERSHIP_MOVE_H
#define SHERD_COORD_MEMBERSHIP_MOVE_H

#include "coord/membership/succession.h"

enum {
    SHERD_MOVES_PER_NODE = 16, /* under way, from and to it together */
    SHERD_FROZEN_SHARE = 16,   /* one partition in so many is frozen at a time, or a single one */
    SHERD_THAW_MS = 1000,      /* a freeze that has lasted so long is given up */
};

enum sherd_move_step {
    SHERD_MOVE_WAIT,
    SHERD_MOVE_START,
    SHERD_MOVE_FREEZE,
    SHERD_MOVE_HAND_OVER,
    SHERD_MOVE_THAW,
    SHERD_MOVE_CANCEL,
};

/* What the next map does about moves. */
struct sherd_move_plan {
    uint8_t steps[SHERD_PARTITIONS];            /* enum sherd_move_step */
    struct sherd_move starts[SHERD_PARTITIONS]; /* slot and target, where the step is START */
    bool
        may_clean; /* no repair is under way, so scanned partitions can be closed in the same map */
};

/* Returns whether a new map is due for moves. It may change the relief in m->map's pools, and then
 * asks for that to be published. */
bool sherd_move_plan(struct sherd_membership *m, const struct sherd_succession_env *env,
                     struct sherd_move_plan *out);

/* Carries the plan out in m->next, after the succession and before any change of namespaces. */
void sherd_move_apply(struct sherd_membership *m, const struct sherd_move_plan *plan);

/* Call it when m->next is durable, before it replaces m->map. */
void sherd_move_commit(struct sherd_membership *m);

#endif
