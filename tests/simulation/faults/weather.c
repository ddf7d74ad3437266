#include "tests/simulation/faults/weather.h"

#include <sys/param.h>

#include "tests/simulation/scenarios/uploads.h"

static uint32_t pick(struct sim_world *w, const uint32_t *choices, size_t count)
{
    return choices[sim_below(w, count)];
}
#define PICK(w, ...) \
    pick(w, (const uint32_t[]){__VA_ARGS__}, sizeof((uint32_t[]){__VA_ARGS__}) / sizeof(uint32_t))

static struct sim_weather links(struct sim_world *w)
{
    return (struct sim_weather){
        .loss = PICK(w, 0, 0, 2000, 20000, 100000),
        .bad_kind = (uint8_t)PICK(w, 0, 0, 0, SHERD_PREPARE, SHERD_COMMIT, SHERD_COMMIT,
                                  SHERD_ABORT, SHERD_INSERT),
        .bad = PICK(w, 300000, 700000, 1000000),
        .repeat = PICK(w, 0, 30000),
        .late = PICK(w, 0, 5000, 50000, 200000),
        .delay_us = PICK(w, 50, 200, 2000, 8000),
        .late_us = PICK(w, 5000, 50000, 500000, 3000000),
        .cut = PICK(w, 0, 0, 2, 6),
        .halves = PICK(w, 0, 0, 0, 2, 4),
        .sessions = sim_below(w, 2),
    };
}

static void machines(struct sim_world *w, struct sim_weather *weather)
{
    weather->stop = PICK(w, 0, 0, 2, 6);
    weather->wipe = PICK(w, 0, 1, 3, 6);
    weather->pause = PICK(w, 0, 0, 0, 2, 4);
    weather->fill = PICK(w, 0, 0, 0, 0, 2);
    weather->full = PICK(w, 0, 0, 0, 20000, 200000);
    weather->no_memory = PICK(w, 0, 0, 0, 3000, 30000);
    weather->rot = PICK(w, 0, 0, 0, 100000, 1000000);
    weather->corrupt = PICK(w, 0, 0, 0, 20000, 200000);
    weather->shed = PICK(w, 0, 0, 0, 300000);
    if (weather->rot) weather->shed = 0; /* a data shard alone has nothing to be mended from */
    weather->keeper = PICK(w, 0, 0, 1, 3);
    weather->keeper_dies = PICK(w, 0, 0, 0, 300000);
    weather->keeper_slow = PICK(w, 0, 0, 0, 50000, 1000000);
    weather->skew_ms = PICK(w, 0, 0, 5, 2000);
    weather->jump = PICK(w, 0, 0, 0, 0, 2);
    weather->jump_ms = PICK(w, 500, 5000, 28000);
}

static void people(struct sim_world *w, struct sim_weather *weather)
{
    weather->freeze = PICK(w, 0, 0, 2);
    weather->die = PICK(w, 0, 0, 2, 8);
    weather->quorum = PICK(w, 0, 0, 200000, 1000000);
    weather->gap_us = PICK(w, 200, 2000, 10000, 60000);
    weather->fault_us = PICK(w, 5000, 20000, 100000, 400000);
    weather->gentle = sim_below(w, 3) != 0;
}

/* Few faults, mostly new epochs of one partition alone; and few calls, so that the histories have
 * room until the end. A decision that was refused stays where its ABORT is lost. */
static void make_way_for_straddling(struct sim_weather *weather)
{
    weather->damage = 24;
    weather->fault_us = 1000 * SIM_MS;
    weather->gap_us = 200 * SIM_MS;
    weather->bad_kind = SHERD_ABORT;
    weather->bad = 700000;
}

/* So few calls that histories and records have room when a namespace goes. */
static void make_way_for_namespaces(struct sim_world *w, struct sim_weather *weather)
{
    weather->namespaces = PICK(w, 1, 2, 6);
    weather->gap_us = PICK(w, 10000, 30000, 80000);
    weather->fault_us = PICK(w, 30000, 100000, 400000);
}

/* So few calls that a large value is often the last, and is still there when its upload ends. */
static void make_way_for_uploads(struct sim_world *w, struct sim_weather *weather)
{
    weather->gap_us = PICK(w, 20000, 60000, 200000);
    weather->skew_ms = MIN(weather->skew_ms, SIM_UPLOADS_SKEW_MS);
    weather->jump_ms = SIM_UPLOADS_SKEW_MS;
}

/* So few calls that values are often left to expire. */
static void make_way_for_a_cache(struct sim_world *w, struct sim_weather *weather)
{
    weather->evict = PICK(w, 0, 30000, 200000, 700000);
    weather->pressed = PICK(w, 0, 300000, 1000000);
    weather->gap_us = PICK(w, 10000, 60000, 300000);
    weather->skew_ms = PICK(w, 0, 5, 2000, 8000);
}

/* So few calls and faults that moves get somewhere. Their steps bring more of both (moves.c). */
static void make_way_for_moves(struct sim_world *w, struct sim_weather *weather)
{
    weather->drain = PICK(w, 2, 12);
    weather->gap_us = PICK(w, 40000, 150000);
    weather->fault_us = PICK(w, 200000, 1000000, 3000000);
}

/* Nothing may excuse a loss, or a long wait. */
static void make_way_for_a_host(struct sim_cluster *c)
{
    c->weather.gentle = true;
    c->weather.ruin = false;
    c->weather.quorum = c->weather.rot = c->weather.shed = 0;
    c->vacate_ms = 30000;
}

static void turn_off(struct sim_weather *w, uint64_t kinds)
{
#define X(name, unit, text) \
    if (kinds >> SIM_WEATHER_##name & 1) w->name = 0;
    SIM_WEATHER_MAP(X)
#undef X
}

void sim_weather_draw(struct sim_cluster *c, unsigned storm)
{
    struct sim_world *w = &c->world;
    uint64_t saved = sim_enter(w, SIM_STREAM_WEATHER + storm);

    c->weather = links(w);
    machines(w, &c->weather);
    people(w, &c->weather);
    c->weather.rotten = (uint8_t)sim_below(w, c->nodes);
    /* Without any ABORT, failed attempts pile up until a node has no place for the one that
     * decides. */
    if (c->weather.bad_kind == SHERD_ABORT && c->weather.bad > 700000) c->weather.bad = 700000;
    if (storm != 0) c->weather.sessions = c->node[0].sessions != NULL;
    c->vacate_ms = PICK(w, 30000, 30000, 1500, 4000);
    if (c->plan.away) c->vacate_ms = 30000; /* else those who are only late would be missing, too */
    if (c->config.rack) c->vacate_ms = 1500;
    c->weather.damage = PICK(w, 0, 0, 2, 6);
    c->weather.ruin = sim_below(w, 32) == 0;
    if (c->weather.ruin) c->weather.gentle = false;
    c->weather.crowded = PICK(w, 0, 0, 0, 0, 0, 0, 30000, 400000);
    c->weather.patient = PICK(w, 0, 0, 0, 0, 0, 0, 100000, 1000000);
    if (c->config.takeover) {
        c->weather.keeper_lost = PICK(w, 300000, 1000000);
        c->weather.keeper = PICK(w, 0, 1, 3);
        c->weather.keeper_dies = PICK(w, 100000, 300000, 600000);
    }
    if (c->config.straddle) make_way_for_straddling(&c->weather);
    if (c->config.namespaces) make_way_for_namespaces(w, &c->weather);
    if (c->config.uploads) make_way_for_uploads(w, &c->weather);
    if (c->config.full_cache) make_way_for_a_cache(w, &c->weather);
    c->weather.garble = PICK(w, 0, 0, 0, 0, 0, 0, 30000, 300000);
    c->weather.keeper_deposed = PICK(w, 0, 0, 0, 1, 4);
    c->weather.keeper_doubts = PICK(w, 0, 0, 0, 100000, 400000);
    if (c->plan.moves) make_way_for_moves(w, &c->weather);
    if (c->config.host) make_way_for_a_host(c);
    sim_leave(w, saved);
    if (c->config.skips) turn_off(&c->weather, c->config.skips->weather);
}

void sim_weather_trace(const struct sim_cluster *c)
{
#define X(name, unit, text) \
    if (c->weather.name) sim_trace(&c->world, "weather: %s: %u %s", text, c->weather.name, unit);
    SIM_WEATHER_MAP(X)
#undef X
    sim_trace(&c->world, "weather: messages take up to %u us%s, late ones up to %u us; %s",
              (unsigned)(2 * c->weather.delay_us + 20),
              c->weather.sessions ? " and keep order" : "", (unsigned)c->weather.late_us,
              c->weather.sessions ? "sessions are checked" : "no PREPARE comes twice");
}
