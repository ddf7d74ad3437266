#include "tests/unit/server/recovery/sweep_world.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>
#include <sherd/ecc.h>

#include "coord/wire/wire.h"

int set_up(void **state)
{
    struct world *w = calloc(1, sizeof(*w));

    w->engine = fake_engine_new();
    w->jobs.engine = w->engine;
    w->turn = (struct sherd_turn){.engine = w->engine,
                                  .jobs = &w->jobs,
                                  .progress = &w->progress,
                                  .signals = &w->signals,
                                  .now_ms = 1000,
                                  .wall_ms = WALL_MS};
    sherd_sealed_init(&w->sealed, 0, 1);
    w->sealed.map = fake_map(2, SLOTS);
    w->sealed.report.live = 1;
    w->engine->map = w->sealed.map;
    assert_int_equal(sherd_sweep_new(&w->sweep), 0);
    *state = w;
    return 0;
}

int tear_down(void **state)
{
    struct world *w = *state;

    sherd_sweep_free(w->sweep);
    sherd_jobs_fini(&w->jobs);
    sherd_sealed_fini(&w->sealed);
    fake_engine_free(w->engine);
    free(w);
    return 0;
}

uint32_t turn(struct world *w)
{
    sherd_jobs_turn(&w->jobs, w->turn.now_ms, &w->signals);
    return sherd_sweep_turn(w->sweep, &w->sealed, &w->turn);
}

void pass_time(struct world *w, unsigned ms)
{
    for (; ms > 0; ms -= 50) {
        w->turn.now_ms += 50;
        turn(w);
    }
}

struct sherd_bytes key_of(uint16_t partition, unsigned i, char text[16])
{
    for (unsigned n = 0;; n++) {
        int size = snprintf(text, 16, "key%u", n);
        if (sherd_hash_key(FAKE_ENGINE_CLUSTER, text, (size_t)size) % 2 != partition) continue;
        if (i-- == 0) return (struct sherd_bytes){text, (size_t)size};
    }
}

void add_key_to_page(struct world *w, struct sherd_bytes key)
{
    struct sherd_writer_buffer out = {w->page, w->page_size, sizeof(w->page)};

    assert_int_equal(sherd_wire_put_item(&out, key, &w->entry, 1), 0);
    w->page_size = out.size;
}

void add_to_page(struct world *w, uint16_t partition, unsigned i)
{
    char text[16];

    add_key_to_page(w, key_of(partition, i, text));
}

struct fake_call *list_call(struct world *w, uint8_t what)
{
    for (size_t i = 0; i < w->engine->call_count; i++) {
        struct fake_call *c = &w->engine->calls[i];
        if (c->open && c->request.kind == SHERD_LIST && c->request.what == what) return c;
    }
    return NULL;
}

void answer_lists(struct world *w, uint8_t what)
{
    struct sherd_answer empty = {.kind = SHERD_PAGE, .flags = SHERD_ANSWER_END};
    struct sherd_answer page = empty;

    page.body = (struct sherd_bytes){w->page, w->page_size};
    turn(w);
    for (unsigned i = SHERD_LIST_UNDECIDED; i <= SHERD_LIST_ASKED; i++) {
        struct fake_call *call = list_call(w, (uint8_t)i);
        if (call) fake_answer(call, i == what ? &page : &empty);
    }
    turn(w);
}

void begin_outage(struct world *w)
{
    w->sealed.map->partitions[1].k = 1;
    w->sealed.map->partitions[1].m = 2;
    w->engine->silent[1] = true;
}
