/* recovery_world.h - a recovery daemon on a fake engine, whose time the test passes. This node is
 * number 0; in partition 0 it holds slot 0, in partition 1 slot 2. */
#ifndef SHERD_TESTS_UNIT_SERVER_RECOVERY_RECOVERY_WORLD_H
#define SHERD_TESTS_UNIT_SERVER_RECOVERY_RECOVERY_WORLD_H

#include "server/recovery/recovery.h"
#include "tests/support/fake_engine.h"

enum { SLOTS = 3, WALL_MS = 1000000 };

struct world {
    struct sherd_engine *engine;
    struct sherd_progress progress;
    struct sherd_signals signals;
    struct sherd_sealed sealed;
    struct sherd_jobs jobs;
    struct sherd_turn turn;
    struct sherd_recovery *recovery;
};

struct world *open_world(uint16_t partitions);
void close_world(struct world *w);

/* For cmocka: a world of two partitions. */
int set_up(void **state);
int tear_down(void **state);

void turn(struct world *w, bool changed); /* whether the map has */
void advance_us(struct world *w, unsigned us);
void pass_time(struct world *w, unsigned ms); /* with a turn every 50 */
void make_learner(struct world *w, uint16_t index);

#endif
