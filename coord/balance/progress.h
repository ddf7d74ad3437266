/* progress.h - how far the planned moves have come, and how fast they go. Pure. */
#ifndef SHERD_COORD_BALANCE_PROGRESS_H
#define SHERD_COORD_BALANCE_PROGRESS_H

#include "coord/balance/balance.h"

struct sherd_progress_of_moves {
    uint32_t remaining; /* slots that are to move, including the next two */
    uint32_t moving;    /* are being copied */
    uint32_t blocked;   /* cannot begin, because their target or a holder is not alive */
    uint32_t stranded;  /* slots of nodes that should hold none, for which there is no move */
    uint32_t unsettled; /* partitions that are being rebuilt or scanned; more moves may follow */
    uint32_t remaining_in[SHERD_NAMESPACES_MAX]; /* by place in the map's list */
};

/* A node that holds slots counts as a target even if it is not alive, so that a short outage does
 * not look like the end of the work. `plan` is scratch space. */
void sherd_balance_progress(struct sherd_balance *plan, const struct sherd_map *map,
                            const bool *alive, struct sherd_progress_of_moves *out);

/* The moves since the cluster was last at rest. It begins as all zero. */
struct sherd_move_pace {
    uint64_t busy_ms;  /* that they took, up to the last hand-over; pauses do not count */
    uint64_t noted_ms; /* when `busy_ms` was brought up to date */
    uint32_t moved_in[SHERD_NAMESPACES_MAX];
};

/* Call it for each new map. */
void sherd_move_pace_note(struct sherd_move_pace *pace, const struct sherd_map *before,
                          const struct sherd_map *after, uint64_t now_ms);

#endif
