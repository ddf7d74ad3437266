#include "client/engine/readiness.h"

#include "client/base/clock.h"
#include "client/engine/cluster/freshness.h"
#include "client/engine/cluster/timekeeper.h"
#include "client/engine/operations/pool.h"
#include "client/engine/operations/waiting.h"
#include "client/engine/refused.h"

enum stage { CATCHING_UP, AWAITING_MAP, AWAITING_TIME, AWAITING_ID };

/* What is only desirable gets half of the time that is left. */
static uint64_t halfway_us(uint64_t now_us, uint64_t end_us)
{
    return now_us < end_us ? now_us + (end_us - now_us) / 2 : now_us;
}

static bool is_catching_up(struct sherd_wait *w)
{
    struct sherd_readiness *r = w->readiness;

    /* This is done in a turn, which has noticed the connections that ended during the pause. */
    for (size_t i = 0; r->must_ping && i < r->peers->count; i++)
        sherd_peer_ping(r->peers, r->peers->list[i]);
    r->must_ping = false;
    return sherd_freshness_is_catching_up(r->freshness, w->catch_up_us) &&
           r->peers->now_us < w->stage_end_us;
}

static bool lacks_time(const struct sherd_wait *w)
{
    const struct sherd_readiness *r = w->readiness;

    return !r->timekeeper->time.is_known ||
           (sherd_timekeeper_has_doubts(r->timekeeper) && r->peers->now_us < w->stage_end_us);
}

/* The id changes when nobody pins it. Pins of callers that have nothing under way may stay. */
static bool expects_new_id(const struct sherd_readiness *r)
{
    const struct sherd_timekeeper *t = r->timekeeper;

    return sherd_hlc_is_stranded(&t->clock, sherd_timekeeper_now_ms(t)) &&
           (t->pins == 0 || r->pool->active_runs > 0 || r->waiting->first);
}

static bool advance(void *context)
{
    struct sherd_wait *w = context;
    struct sherd_readiness *r = w->readiness;

    if (sherd_refused_by_cluster(r->peers) != SHERD_OK) return true;
    if (w->stage == CATCHING_UP) {
        if (is_catching_up(w)) return false;
        sherd_freshness_end_catch_up(r->freshness);
        w->stage = AWAITING_MAP;
    }
    if (w->stage == AWAITING_MAP) {
        if (!r->current->map || sherd_current_map_is_looking(r->current)) return false;
        w->stage_end_us = halfway_us(sherd_clock_now_us(), w->alarm.due_us);
        w->stage = AWAITING_TIME;
    }
    if (w->stage == AWAITING_TIME) {
        if (lacks_time(w)) return false;
        w->stage = AWAITING_ID;
    }
    return !w->pins || !expects_new_id(r);
}

/* Outside a turn the peers' time is old, so only a turn can tell that a catching up is over. */
bool sherd_readiness_advance(struct sherd_wait *w) { return w->stage != CATCHING_UP && advance(w); }

static void finish(void *context)
{
    struct sherd_wait *w = context;

    if (w->pins) w->readiness->timekeeper->pins++;
    w->done(w->context);
}

/* Returns true if a catching up is under way, which may have been begun by this call. */
static bool catch_up(struct sherd_readiness *r, uint64_t now_us)
{
    if (r->catch_up_us > r->freshness->caught_up_us && now_us < r->catch_up_us + SHERD_IDLE_US)
        return true;
    if (!sherd_freshness_begin_catch_up(r->freshness, now_us)) return false;
    r->catch_up_us = now_us;
    r->must_ping = true;
    return true;
}

void sherd_readiness_await(struct sherd_readiness *r, struct sherd_wait *w, uint64_t end_us,
                           bool pins, void (*done)(void *context), void *context)
{
    uint64_t now_us = sherd_clock_now_us();
    enum stage stage = catch_up(r, now_us) ? CATCHING_UP : AWAITING_MAP;

    sherd_alarms_cancel(r->alarms, &w->alarm);
    *w = (struct sherd_wait){
        .alarm = {.ring = finish, .is_ready = advance, .context = w},
        .readiness = r,
        .done = done,
        .context = context,
        .pins = pins,
        .stage = (uint8_t)stage,
        .catch_up_us = r->catch_up_us,
        .stage_end_us = halfway_us(now_us, end_us),
    };
    sherd_alarms_set(r->alarms, &w->alarm, end_us);
}
