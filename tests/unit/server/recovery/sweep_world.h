/* sweep_world.h - a sweep on a fake engine, whose lists the test answers. This node is 0;
 * partition 0 is its own to lead (slot 0), in partition 1 it holds slot 2. */
#ifndef SHERD_TESTS_UNIT_SERVER_RECOVERY_SWEEP_WORLD_H
#define SHERD_TESTS_UNIT_SERVER_RECOVERY_SWEEP_WORLD_H

#include "server/recovery/sweep.h"
#include "tests/support/fake_engine.h"

enum { SLOTS = 3, WALL_MS = 1000000 };

struct world {
    struct sherd_engine *engine;
    struct sherd_progress progress;
    struct sherd_signals signals;
    struct sherd_sealed sealed;
    struct sherd_jobs jobs;
    struct sherd_turn turn;
    struct sherd_sweep *sweep;
    uint8_t page[1 << 16];
    size_t page_size;
    struct sherd_entry entry; /* of each key on it */
};

/* For cmocka. */
int set_up(void **state);
int tear_down(void **state);

/* Returns the ms until the sweep wants the next. */
uint32_t turn(struct world *w);
void pass_time(struct world *w, unsigned ms); /* with a turn every 50 */

/* The i-th key of a partition; a view of `text`. */
struct sherd_bytes key_of(uint16_t partition, unsigned i, char text[16]);
void add_key_to_page(struct world *w, struct sherd_bytes key);
void add_to_page(struct world *w, uint16_t partition, unsigned i);

/* The open LIST of this kind, or NULL. */
struct fake_call *list_call(struct world *w, uint8_t what);

/* Answers a LIST with the page made so far, and all others with empty ones. */
void answer_lists(struct world *w, uint8_t what);

/* Partition 0 does with the two nodes that are left; 1 needs all three. */
void begin_outage(struct world *w);

#endif
