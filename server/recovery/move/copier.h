/* copier.h - runs a copy for each planned move whose target is this node, and reports its state.
 *
 * The copies share one throttle, so together they keep to `recovery_rate` and give way to clients.
 * They are served in the order in which they began, and wait while this node is being rebuilt or
 * the operator has paused the moves. */
#ifndef SHERD_SERVER_RECOVERY_MOVE_COPIER_H
#define SHERD_SERVER_RECOVERY_MOVE_COPIER_H

#include "server/recovery/sealed.h"
#include "server/recovery/throttle.h"

/* Zero is a valid start. It must not move. */
struct sherd_copier {
    struct sherd_throttle throttle;
    struct sherd_copier_item *first;
    uint64_t map_version; /* that the copies follow */
};

/* Before the engine is closed. */
void sherd_copier_fini(struct sherd_copier *copier);

/* `t` is the same in every turn. Returns in how many ms at the latest the next one should be. */
uint32_t sherd_copier_turn(struct sherd_copier *copier, struct sherd_sealed *sealed,
                           const struct sherd_turn *t);

#endif
