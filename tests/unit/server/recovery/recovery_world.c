#include "tests/unit/server/recovery/recovery_world.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

struct world *open_world(uint16_t partitions)
{
    struct world *w = calloc(1, sizeof(*w));

    w->engine = fake_engine_new();
    w->engine->end = SHERD_LISTING_WAIT;
    w->engine->heard = 7;
    w->engine->epoch = 1;
    w->jobs.engine = w->engine;
    w->turn = (struct sherd_turn){.engine = w->engine,
                                  .jobs = &w->jobs,
                                  .progress = &w->progress,
                                  .signals = &w->signals,
                                  .now_ms = 10000,
                                  .now_us = 10000000,
                                  .wall_ms = WALL_MS};
    sherd_sealed_init(&w->sealed, 0, 1);
    w->sealed.map = fake_map(partitions, SLOTS);
    w->sealed.report.live = 1;
    assert_int_equal(sherd_recovery_new(0, UINT32_MAX, &w->recovery), 0);
    return w;
}

void close_world(struct world *w)
{
    sherd_recovery_free(w->recovery);
    assert_int_equal(w->engine->listings_open, 0);
    sherd_jobs_fini(&w->jobs);
    sherd_sealed_fini(&w->sealed);
    fake_engine_free(w->engine);
    free(w);
}

int set_up(void **state)
{
    *state = open_world(2);
    return 0;
}

int tear_down(void **state)
{
    close_world(*state);
    return 0;
}

void turn(struct world *w, bool changed)
{
    sherd_recovery_turn(w->recovery, &w->sealed, changed, &w->turn);
}

void advance_us(struct world *w, unsigned us)
{
    w->turn.now_us += us;
    w->turn.now_ms = w->turn.now_us / 1000;
}

void pass_time(struct world *w, unsigned ms)
{
    for (; ms > 0; ms -= 50) {
        advance_us(w, 50000);
        turn(w, false);
    }
}

void make_learner(struct world *w, uint16_t index)
{
    struct sherd_partition *p = &w->sealed.map->partitions[index];
    uint8_t slot = p->node[0] == 0 ? 0 : p->node[1] == 0 ? 1 : 2;

    p->voters &= ~sherd_slot(slot);
    p->learners |= sherd_slot(slot);
    p->incarnation[slot] += 500;
    w->engine->heard = sherd_partition_holders(p);
}
