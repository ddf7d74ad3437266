#include "client/engine/engine.h"

#include <bsd/stdlib.h>
#include <bsd/string.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/base/clock.h"
#include "client/base/test_hooks.h"
#include "client/engine/engine_parts.h"

enum {
    DEFAULT_TIMEOUT_MS = 5000,
    DEFAULT_STRAGGLER_MS = 20,
    DEFAULT_WINDOW_BYTES = 64 << 20,
    AWAY_US = 20000, /* longer between two polls, nobody polled */
    MAP_MISSING_US = 100000,
    TICK_US = 50000, /* as the peers'; ours only while anything is under way */
    PACE_US = 10000,
    LINGER_US = 150000, /* and at most a tick more */
    DRAINS_MAX = 3,
    FEARED_BYTES = SHERD_CONGESTION_BASE_BYTES / 8, /* a client begins with eight reads */
};

static int connect_first(struct sherd_engine *e, const struct sherd_engine_config *config)
{
    int rc = 0;

    if (config->self_node >= 0)
        rc = sherd_peers_connect(&e->peers, e->self_endpoint, config->self_node);
    for (size_t i = 0; rc == 0 && i < config->seed_count; i++)
        rc = sherd_peers_connect(&e->peers, config->seeds[i], SHERD_NO_PEER_NODE);
    /* A server's keeper wants to hear of it; a client rarely has anything to say to one. */
    if (rc == 0 && config->self_node >= 0 && e->keeper[0])
        rc = sherd_peers_connect(&e->peers, e->keeper, SHERD_KEEPER);
    return rc;
}

static int open_engine(struct sherd_engine *e, const struct sherd_engine_config *config)
{
    int rc;

    if ((config->ns && strlcpy(e->ns_name, config->ns, sizeof(e->ns_name)) >= sizeof(e->ns_name)) ||
        (config->keeper &&
         strlcpy(e->keeper, config->keeper, sizeof(e->keeper)) >= sizeof(e->keeper)) ||
        (config->self_endpoint && strlcpy(e->self_endpoint, config->self_endpoint,
                                          sizeof(e->self_endpoint)) >= sizeof(e->self_endpoint)))
        return -EINVAL;
    rc = sherd_timers_reserve(&e->timers, SHERD_CALLS_MAX);
    return rc < 0 ? rc : connect_first(e, config);
}

int sherd_engine_open(const struct sherd_engine_config *config, struct sherd_engine **out)
{
    struct sherd_engine *e = calloc(1, sizeof(*e));
    int rc;

    *out = NULL;
    if (!e) return -ENOMEM;
    arc4random_buf(&e->client, sizeof(e->client));
    arc4random_buf(&e->random_state, sizeof(e->random_state));
    e->timeout_ms = config->timeout_ms ? config->timeout_ms : DEFAULT_TIMEOUT_MS;
    e->straggler_us =
        MIN(config->straggler_ms ? config->straggler_ms : DEFAULT_STRAGGLER_MS, UINT32_MAX / 1000) *
        1000;
    e->hedge.delay_us = SHERD_HEDGE_FIRST_US;
    e->feared_bytes = FEARED_BYTES;
    e->self_node = config->self_node;
    e->opener = getpid();
    e->now_us = sherd_clock_now_us();
    e->peers.handlers = &sherd_engine_handlers;
    e->peers.owner = e;
    e->peers.stats = &e->stats;
    e->peers.clock = &e->clock;
    e->peers.straggler_us = e->straggler_us;
    e->peers.window_bytes = config->window_bytes ? config->window_bytes : DEFAULT_WINDOW_BYTES;
    e->peers.now_us = e->now_us;
    rc = sherd_peers_init(&e->peers, config->zmq_context);
    if (rc == 0) rc = open_engine(e, config);
    if (rc < 0) {
        sherd_engine_close(e);
        return rc;
    }
    *out = e;
    return 0;
}

/* A write that is done may have a shard left for a straggler: if that goes now, nobody has to
 * repair it. Only where a poll calls nobody back. */
static void wait_for_credit(struct sherd_engine *e)
{
    uint64_t end_us = sherd_clock_now_us() + LINGER_US;

    if (sherd_engine_is_busy(e) || e->push) return;
    while (sherd_engine_is_holding(e) && sherd_clock_now_us() < end_us)
        if (sherd_engine_poll(e, TICK_US / 1000) < 0) return;
}

void sherd_engine_close(struct sherd_engine *e)
{
    if (!e) return;
    sherd_runs_end_answered(e);
    wait_for_credit(e);
    sherd_peers_fini(&e->peers);
    sherd_runs_fini(e);
    sherd_calls_fini(e);
    sherd_resolvers_fini(&e->resolvers);
    sherd_timers_fini(&e->timers);
    sherd_map_ref_release(e->map);
    sherd_codes_fini(&e->codes);
    free(e);
}

/* ---- the turn ---- */

/* The time of this turn, for everyone. */
static void read_clock(struct sherd_engine *e)
{
    uint64_t now_us = sherd_clock_now_us(), passed_us = now_us - e->now_us;

    e->now_us = now_us;
    e->wall_ms = sherd_cluster_time_ms(&e->time, now_us);
    e->peers.now_us = now_us;
    e->peers.wall_ms = e->wall_ms;
    e->peers.polled_us += passed_us;
    sherd_pace_advance(&e->pace, now_us / PACE_US);
    sherd_congestion_advance(&e->congestion, e->peers.polled_us, e->peers.round_trip_us);
    /* Connections that share a full link differ by as much as they take. */
    e->peers.straggler_us = MAX(e->straggler_us, MIN(e->congestion.flight_us, SHERD_LATE_US));
}

static void run_timers(struct sherd_engine *e)
{
    struct sherd_timer *timer;

    while ((timer = sherd_timers_pop(&e->timers, e->now_us)) != NULL) {
        char *at = (char *)timer;
        if (timer->kind == SHERD_TIMER_RUN)
            sherd_run_timer(e,
                            (struct sherd_run *)(void *)(at - offsetof(struct sherd_run, timer)));
        else
            sherd_call_timer(
                e, (struct sherd_call *)(void *)(at - offsetof(struct sherd_call, timer)));
    }
}

/* False: what is queued waits for the next wave. */
static bool flush(struct sherd_engine *e)
{
    bool gathers =
        e->active_runs >= SHERD_WAVE_RUNS_MIN && sherd_pace_bytes(&e->pace) <= SHERD_WAVE_BYTES_MAX;
    uint64_t until_us = gathers ? sherd_peers_gather_until(&e->peers) : 0;

    e->flush_us = until_us != 0 ? until_us : sherd_peers_flush(&e->peers, e->active_runs == 0);
    return until_us == 0;
}

static void start_and_flush(struct sherd_engine *e)
{
    int drains = 0;
    bool flushed;

    sherd_engine_renew_if_due(e);
    sherd_runs_start_waiting(e);
    sherd_inbox_drain(e);
    do {
        flushed = flush(e);
    } while (sherd_inbox_drain(e) && ++drains < DRAINS_MAX);
    if (flushed) sherd_hook_flushed(e->now_us);
    sherd_calls_fail(e);
}

/* Its PONG came, but not the map. */
static bool has_failed_to_catch_up(const struct sherd_engine *e)
{
    return e->now_us < e->caught_up_us + SHERD_IDLE_US && sherd_engine_is_behind(e);
}

/* No node refuses what is written by a namespace's old rules. So the first operation after a pause
 * waits for a PONG, which tells of a newer map. Servers write by no rules. */
static void wake_up(struct sherd_engine *e)
{
    if (!e->waiting_first || e->active_runs > 0 || e->self_node >= 0) return;
    /* PINGs leave with this one: ticks may all fall between the operations of a light load. */
    if (e->now_us > e->peers.ponged_us + SHERD_IDLE_US / 2) e->peers.tick_us = 0;
    if (e->has_woken) return;
    /* Not for each operation, where nobody answers. */
    if (e->now_us < e->wake_until_us + SHERD_IDLE_US) return;
    if (sherd_engine_was_idle(e))
        e->version_told = 0;
    else if (!has_failed_to_catch_up(e))
        return;
    e->wake_until_us = e->now_us + SHERD_GREET_US;
    e->has_woken = true;
}

/* `away_us`: what passed since the last turn while nobody polled. It is not held against nodes:
 * only a part of it counts, and nothing for what they have sent meanwhile. */
static void turn(struct sherd_engine *e, uint64_t away_us)
{
    bool was_holding = sherd_engine_is_holding(e);

    sherd_peers_receive(&e->peers);
    e->peers.polled_us += away_us < AWAY_US ? away_us : AWAY_US;
    sherd_engine_check_peers(e);
    if (e->must_connect || (e->connect_us != 0 && e->connect_us <= e->now_us))
        sherd_engine_connect(e);
    sherd_inbox_drain(e);
    /* A connection changed in the pause. Polled, this would have greeted that node by now. */
    if (e->peers.changed_us == e->now_us) e->greet_until_us = e->now_us + SHERD_GREET_US;
    run_timers(e);
    wake_up(e);
    sherd_peers_tick(&e->peers, sherd_engine_is_busy(e));
    if (e->peers.are_clocks_stale) sherd_engine_update_time(e);
    e->are_all_well = sherd_engine_are_all_well(e);
    if (e->waiting_first) sherd_runs_expire_waiting(e);
    if ((!e->map || sherd_engine_lacks_namespace(e)) &&
        e->now_us - e->map_asked_us >= MAP_MISSING_US)
        sherd_engine_ask_map(e, NULL, 0);
    start_and_flush(e);
    if (was_holding && !sherd_engine_is_holding(e)) e->happened = true;
}

static bool has_work(const struct sherd_engine *e)
{
    return e->must_connect || e->inbox_first || e->failed_calls ||
           sherd_peers_must_check(&e->peers) || sherd_runs_can_start(e);
}

/* When the next turn is due, if nothing arrives before. */
static uint64_t due_us(const struct sherd_engine *e)
{
    uint64_t next_us = sherd_timers_next_us(&e->timers);
    uint64_t paced_us = (e->pace.period + 1) * PACE_US;
    uint64_t look_us = sherd_peers_look_us(&e->peers);

    if (has_work(e)) return e->now_us;
    if (look_us < next_us) next_us = look_us;
    /* Often, as in a caller's loop long sleeps hardly count as polled time. */
    if (!e->map && e->peers.polled_us < e->seeds_until_us)
        next_us = MIN(next_us, e->now_us + SHERD_MAP_AGAIN_US);
    if (e->flush_us < next_us) next_us = e->flush_us;
    if (e->waiting_first && sherd_pace_is_full(&e->pace) && paced_us < next_us) next_us = paced_us;
    if (e->connect_us != 0 && e->connect_us < next_us) next_us = e->connect_us;
    if ((sherd_engine_is_busy(e) || !e->map || sherd_engine_is_holding(e)) &&
        e->now_us + TICK_US < next_us)
        next_us = e->now_us + TICK_US;
    return next_us;
}

static int poll_until(struct sherd_engine *e, int timeout_ms)
{
    uint64_t begun_us = sherd_clock_now_us(), away_us = begun_us - e->now_us;
    uint64_t end_us = UINT64_MAX, next_us;
    int rc;

    e->finished = 0;
    e->happened = false;
    e->now_us = begun_us;
    if (timeout_ms >= 0) end_us = begun_us + (uint64_t)timeout_ms * 1000;
    for (;;) {
        uint64_t now_us = sherd_clock_now_us();
        next_us = due_us(e);
        if (end_us < next_us) next_us = end_us;
        if (timeout_ms < 0 && !sherd_engine_is_busy(e)) next_us = now_us; /* nothing to wait for */
        rc = sherd_peers_wait(&e->peers, next_us > now_us ? next_us - now_us : 0);
        read_clock(e);
        e->peers.is_back = away_us > AWAY_US && e->active_runs == 0;
        turn(e, away_us);
        away_us = 0;
        if (rc == -EINTR || e->finished > 0 || e->happened) break;
        if (rc < 0) return rc;
        if (e->now_us >= end_us || (timeout_ms < 0 && !sherd_engine_is_busy(e))) break;
    }
    return e->finished;
}

bool sherd_engine_is_inherited(const struct sherd_engine *e) { return e->opener != getpid(); }

int sherd_engine_check_poll(const struct sherd_engine *e)
{
    if (sherd_engine_is_inherited(e)) return -EPERM;
    return e->is_polling ? -EDEADLK : 0; /* `done` still reads the message that a poll would free */
}

int sherd_engine_poll(struct sherd_engine *e, int timeout_ms)
{
    int rc = sherd_engine_check_poll(e);

    if (rc < 0) return rc;
    e->is_polling = true;
    rc = poll_until(e, timeout_ms);
    if (rc > 0 && !sherd_engine_is_busy(e)) sherd_peers_withdraw(&e->peers);
    e->is_polling = false;
    return rc;
}

bool sherd_engine_is_holding(const struct sherd_engine *e)
{
    return sherd_peers_are_holding(&e->peers);
}

bool sherd_engine_has_waiting(const struct sherd_engine *e) { return e->waiting_first != NULL; }

uint64_t sherd_engine_round_trip_us(const struct sherd_engine *e) { return e->peers.round_trip_us; }

int sherd_engine_fd(const struct sherd_engine *e) { return e->peers.epoll; }

int sherd_engine_next_timeout_ms(const struct sherd_engine *e)
{
    uint64_t now_us = sherd_clock_now_us(), next_us = due_us(e);

    if (next_us == UINT64_MAX) return -1;
    if (next_us <= now_us || has_work(e)) return 0;
    next_us = (next_us - now_us + 999) / 1000;
    return next_us > INT32_MAX ? INT32_MAX : (int)next_us;
}

/* ---- what is known ---- */

const struct sherd_map *sherd_engine_map(const struct sherd_engine *e)
{
    return e->map ? e->map->map : NULL;
}

const struct sherd_namespace *sherd_engine_namespace(const struct sherd_engine *e) { return e->ns; }

bool sherd_engine_is_looking(const struct sherd_engine *e)
{
    return sherd_engine_lacks_namespace(e) && e->now_us - e->ns_missing_us < SHERD_NAMESPACE_US;
}

/* The map that a PONG tells of has as long again as the PONG had. */
static bool is_catching_up(const struct sherd_engine *e, uint64_t begun_us)
{
    if (sherd_engine_is_behind(e)) return e->now_us < begun_us + SHERD_GREET_US + SHERD_GREET_US;
    return sherd_engine_was_idle(e) && e->now_us < begun_us + SHERD_GREET_US;
}

int sherd_engine_catch_up(struct sherd_engine *e, uint32_t timeout_ms)
{
    uint64_t begun_us = sherd_clock_now_us(), most_us = timeout_ms * UINT64_C(1000) / 2;
    int rc;

    /* Not for each call, where nobody answers. */
    if (!e->map || begun_us <= MAX(e->peers.ponged_us, e->caught_up_us) + SHERD_IDLE_US) return 0;
    e->version_told = 0;
    rc = sherd_engine_poll(e, 0); /* connections may have ended meanwhile */
    for (size_t i = 0; i < e->peers.count; i++)
        sherd_peer_ping(&e->peers, e->peers.list[i]);
    e->flush_us = 0;
    while (rc >= 0 && is_catching_up(e, begun_us) && e->now_us - begun_us < most_us)
        rc = sherd_engine_poll(e, 1);
    e->caught_up_us = e->now_us;
    return MIN(rc, 0);
}

void sherd_engine_refresh(struct sherd_engine *e) { sherd_engine_ask_map(e, NULL, 0); }

void sherd_engine_on_push(struct sherd_engine *e, sherd_push_handler *handler, void *context)
{
    e->push = handler;
    e->push_context = context;
}

const struct sherd_engine_stats *sherd_engine_stats(const struct sherd_engine *e)
{
    return &e->stats;
}
