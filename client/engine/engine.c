#include "client/engine/engine.h"

#include <bsd/stdlib.h>
#include <bsd/string.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/base/clock.h"
#include "client/base/test_hooks.h"
#include "client/engine/cluster_key.h"
#include "client/engine/inspect.h"
#include "client/engine/map_news.h"
#include "client/engine/near/near.h"
#include "client/engine/operations/deadlines.h"
#include "client/engine/origin/origin_task.h"
#include "client/engine/raft/queue.h"
#include "client/engine/refused.h"
#include "client/engine/resolve.h"
#include "client/engine/routing.h"

enum {
    DEFAULT_TIMEOUT_MS = 5000,
    DEFAULT_STRAGGLER_MS = 200,
    DEFAULT_WINDOW_BYTES = 64 << 20,
    AWAY_US = 20000,    /* longer between two polls, nobody polled */
    TICK_US = 50000,    /* as the peers'; ours only while anything is under way */
    LINGER_US = 150000, /* and at most a tick more */
    DRAINS_MAX = 3,
    HITS_ONLY_US = 500, /* for so long after a turn, a poll that ends local hits needs no other */
};

_Static_assert((int)SHERD_TIMER_RUN != (int)SHERD_TIMER_CALL, "runs and calls share the timers");

/* A module calls only those that are listed before it. The ways back are through the handlers of
 * the peers, which lead to `routing`, and from `admission` and `results` to the two queues. */
struct sherd_engine {
    struct sherd_engine_stats stats;
    struct sherd_timers timers;
    struct sherd_peers peers; /* also holds the time of this turn */

    struct sherd_current_map current;
    struct sherd_connector connector;
    struct sherd_freshness freshness;
    struct sherd_identity identity;
    struct sherd_seeds seeds;
    struct sherd_timekeeper timekeeper;
    struct sherd_reporter reporter;

    struct sherd_waiting waiting;
    struct sherd_inbox inbox;
    struct sherd_flow flow;
    struct sherd_hedge hedge;
    struct sherd_pool pool;
    struct sherd_env_builder builder;
    struct sherd_results results;
    struct sherd_resolvers resolvers;
    struct sherd_stepper stepper;
    struct sherd_admission admission;

    struct sherd_calls calls;
    struct sherd_routing routing;

    struct sherd_alarms alarms;
    struct sherd_readiness readiness;

    struct sherd_relay relay;
    struct sherd_raft_queue raft, origin;

    struct sherd_near *near; /* NULL: there is no near cache */

    pid_t opener;
    bool is_polling;
    uint64_t flush_us; /* when something queued must leave */
    char refusal_text[SHERD_REFUSAL_TEXT_SIZE];
    uint8_t cluster_key[SHERD_CURVE_KEY_SIZE];
};

/* ---- opening and closing ---- */

static void init_cluster(struct sherd_engine *e, const struct sherd_engine_config *config)
{
    e->current = (struct sherd_current_map){.peers = &e->peers};
    e->connector = (struct sherd_connector){
        .peers = &e->peers,
        .current = &e->current,
        .self_node = config->self_node,
    };
    e->freshness = (struct sherd_freshness){.peers = &e->peers, .current = &e->current};
    e->identity = (struct sherd_identity){
        .peers = &e->peers,
        .current = &e->current,
        .self_node = config->self_node,
    };
    e->seeds = (struct sherd_seeds){
        .peers = &e->peers,
        .current = &e->current,
        .is_server = config->self_node >= 0,
    };
    e->timekeeper = (struct sherd_timekeeper){
        .peers = &e->peers,
        .current = &e->current,
        .identity = &e->identity,
        .connector = &e->connector,
    };
    e->timekeeper.has_key = config->keys != NULL;
    if (config->keys)
        memcpy(e->timekeeper.public_key, config->keys->public_key, SHERD_CURVE_KEY_SIZE);
    sherd_timekeeper_renew(&e->timekeeper);
    e->reporter = (struct sherd_reporter){
        .peers = &e->peers,
        .current = &e->current,
        .identity = &e->identity,
    };
    arc4random_buf(&e->reporter.random_state, sizeof(e->reporter.random_state));
}

static void init_operations(struct sherd_engine *e, const struct sherd_engine_config *config)
{
    uint32_t straggler_ms = config->straggler_ms ? config->straggler_ms : DEFAULT_STRAGGLER_MS;
    bool has_namespace = config->ns && config->ns[0] != '\0';

    e->waiting = (struct sherd_waiting){
        .timeout_ms = config->timeout_ms ? config->timeout_ms : DEFAULT_TIMEOUT_MS,
        .key_bytes_max = SHERD_KEY_BYTES_MAX - (has_namespace ? SHERD_KEY_PREFIX_BYTES : 0),
    };
    sherd_flow_init(&e->flow, &e->peers, MIN(straggler_ms, UINT32_MAX / 1000) * 1000);
    e->hedge.delay_us = SHERD_HEDGE_FIRST_US;
    e->pool = (struct sherd_pool){
        .timers = &e->timers,
        .flow = &e->flow,
        .inbox = &e->inbox,
        .other_timers = SHERD_CALLS_MAX,
    };
    e->builder = (struct sherd_env_builder){
        .peers = &e->peers,
        .current = &e->current,
        .timekeeper = &e->timekeeper,
        .pool = &e->pool,
        .flow = &e->flow,
        .hedge = &e->hedge,
    };
    arc4random_buf(&e->builder.random_state, sizeof(e->builder.random_state));
    e->results =
        (struct sherd_results){.pool = &e->pool, .flow = &e->flow, .reporter = &e->reporter};
    e->resolvers = (struct sherd_resolvers){.waiting = &e->waiting, .builder = &e->builder};
    e->stepper = (struct sherd_stepper){
        .peers = &e->peers,
        .timers = &e->timers,
        .current = &e->current,
        .identity = &e->identity,
        .inbox = &e->inbox,
        .pool = &e->pool,
        .flow = &e->flow,
        .hedge = &e->hedge,
        .builder = &e->builder,
        .resolvers = &e->resolvers,
        .results = &e->results,
    };
    e->admission = (struct sherd_admission){
        .peers = &e->peers,
        .current = &e->current,
        .connector = &e->connector,
        .timekeeper = &e->timekeeper,
        .freshness = &e->freshness,
        .waiting = &e->waiting,
        .pool = &e->pool,
        .flow = &e->flow,
        .stepper = &e->stepper,
        .results = &e->results,
        .is_server = config->self_node >= 0,
    };
}

static void init_routing(struct sherd_engine *e)
{
    e->calls = (struct sherd_calls){
        .peers = &e->peers,
        .timers = &e->timers,
        .current = &e->current,
        .connector = &e->connector,
        .identity = &e->identity,
    };
    e->routing = (struct sherd_routing){
        .peers = &e->peers,
        .current = &e->current,
        .connector = &e->connector,
        .freshness = &e->freshness,
        .identity = &e->identity,
        .seeds = &e->seeds,
        .waiting = &e->waiting,
        .inbox = &e->inbox,
        .pool = &e->pool,
        .builder = &e->builder,
        .stepper = &e->stepper,
        .calls = &e->calls,
    };
}

static void init_alarms(struct sherd_engine *e)
{
    sherd_alarms_init(&e->alarms);
    e->readiness = (struct sherd_readiness){
        .peers = &e->peers,
        .current = &e->current,
        .freshness = &e->freshness,
        .timekeeper = &e->timekeeper,
        .waiting = &e->waiting,
        .pool = &e->pool,
        .alarms = &e->alarms,
    };
}

static void divert(void *engine, struct sherd_op *op, const struct sherd_namespace *ns)
{
    struct sherd_engine *e = engine;

    sherd_raft_queue_add(ns->strategy == SHERD_STRATEGY_RAFT ? &e->raft : &e->origin, op, ns);
}

static bool take_miss(void *engine, struct sherd_op *op, const struct sherd_namespace *ns)
{
    struct sherd_engine *e = engine;

    if (e->admission.is_server || sherd_origin_is_attempt(op)) return false;
    sherd_raft_queue_add(&e->origin, op, ns);
    return true;
}

static void init_relay(struct sherd_engine *e)
{
    e->relay = (struct sherd_relay){
        .peers = &e->peers,
        .current = &e->current,
        .identity = &e->identity,
        .calls = &e->calls,
        .alarms = &e->alarms,
        .node = (uint16_t)arc4random(),
    };
    sherd_raft_queue_init(&e->raft, &e->relay, &e->results);
    e->admission.divert = divert;
    e->admission.divert_context = e;
    sherd_raft_queue_init(&e->origin, &e->relay, &e->results);
    e->origin.kind = &sherd_origin_task_kind;
    e->origin.context = &e->admission;
    e->admission.needs_origin = e->admission.is_server ? NULL : sherd_origin_takes;
    e->results.take_miss = take_miss;
    e->results.miss_context = e;
}

static int init_peers(struct sherd_engine *e, const struct sherd_engine_config *config)
{
    int rc;

    e->peers.on_refusal = config->on_refusal;
    e->peers.handlers = &sherd_routing_handlers;
    e->peers.owner = &e->routing;
    e->peers.stats = &e->stats;
    e->peers.clock = &e->timekeeper.clock;
    e->peers.straggler_us = e->flow.straggler_us;
    e->peers.window_bytes = config->window_bytes ? config->window_bytes : DEFAULT_WINDOW_BYTES;
    e->peers.now_us = sherd_clock_now_us();
    rc = sherd_peers_init(&e->peers, config->zmq_context);
    if (rc < 0 || !config->keys) return rc;
    memcpy(e->cluster_key, config->keys->cluster_key, sizeof(e->cluster_key));
    return sherd_links_use_keys(&e->peers.links, config->keys);
}

/* Returns false if the name, which may be NULL, does not fit. */
static bool copy_name(char *to, const char *name, size_t size)
{
    return !name || strlcpy(to, name, size) < size;
}

static int open_engine(struct sherd_engine *e, const struct sherd_engine_config *config)
{
    struct sherd_connector *c = &e->connector;
    int rc;

    if (!copy_name(e->current.ns_name, config->ns, sizeof(e->current.ns_name)) ||
        !copy_name(c->keeper, config->keeper, sizeof(c->keeper)) ||
        !copy_name(c->self_endpoint, config->self_endpoint, sizeof(c->self_endpoint)))
        return -EINVAL;
    rc = sherd_timers_reserve(&e->timers, SHERD_CALLS_MAX);
    return rc < 0 ? rc : sherd_connector_start(c, config->seeds, config->seed_count);
}

int sherd_engine_open(const struct sherd_engine_config *config, struct sherd_engine **out)
{
    struct sherd_engine *e = calloc(1, sizeof(*e));
    int rc;

    *out = NULL;
    if (!e) return -ENOMEM;
    e->opener = getpid();
    init_cluster(e, config);
    init_operations(e, config);
    init_routing(e);
    init_alarms(e);
    init_relay(e);
    rc = init_peers(e, config);
    if (rc == 0) rc = open_engine(e, config);
    if (rc < 0) {
        sherd_engine_close(e);
        return rc;
    }
    *out = e;
    return 0;
}

static bool has_hits(const struct sherd_engine *e)
{
    return e->near && sherd_near_has_hits(e->near);
}

static bool is_busy(const struct sherd_engine *e)
{
    return e->pool.active_runs > 0 || e->calls.active > 0 || e->waiting.first || has_hits(e) ||
           sherd_alarms_are_set(&e->alarms);
}

/* A write that is done may have a shard left for a straggler: if that goes now, nobody has to
 * repair it. Only where a poll calls nobody back. */
static void wait_for_credit(struct sherd_engine *e)
{
    uint64_t end_us = sherd_clock_now_us() + LINGER_US;

    if (is_busy(e) || e->routing.push) return;
    while (sherd_engine_is_holding(e) && sherd_clock_now_us() < end_us)
        if (sherd_engine_poll(e, TICK_US / 1000) < 0) return;
}

void sherd_engine_close(struct sherd_engine *e)
{
    if (!e) return;
    sherd_near_free(e->near);
    e->near = NULL;
    sherd_stepper_end_answered(&e->stepper);
    wait_for_credit(e);
    sherd_reporter_send(&e->reporter);
    sherd_reporter_fini(&e->reporter);
    sherd_alarms_fini(&e->alarms);
    sherd_raft_queue_fini(&e->raft);
    sherd_raft_queue_fini(&e->origin);
    sherd_peers_fini(&e->peers);
    sherd_pool_fini(&e->pool);
    sherd_calls_fini(&e->calls);
    sherd_resolvers_fini(&e->resolvers);
    sherd_timers_fini(&e->timers);
    sherd_current_map_fini(&e->current);
    free(e);
}

/* ---- the turn ---- */

/* The time of this turn, for everyone. */
static void read_clock(struct sherd_engine *e)
{
    uint64_t now_us = sherd_clock_now_us(), passed_us = now_us - e->peers.now_us;

    e->peers.now_us = now_us;
    e->peers.wall_ms = sherd_cluster_time_ms(&e->timekeeper.time, now_us);
    e->peers.polled_us += passed_us;
    sherd_flow_advance(&e->flow);
}

static void run_timers(struct sherd_engine *e)
{
    struct sherd_timer *timer;

    while ((timer = sherd_timers_pop(&e->timers, e->peers.now_us)) != NULL) {
        char *at = (char *)timer;
        if (timer->kind == SHERD_TIMER_RUN)
            sherd_deadlines_timer(
                &e->stepper, (struct sherd_run *)(void *)(at - offsetof(struct sherd_run, timer)));
        else
            sherd_calls_timer(&e->calls, timer);
    }
}

/* False: what is queued waits for the next wave. */
static bool flush(struct sherd_engine *e)
{
    bool gathers = e->pool.active_runs >= SHERD_WAVE_RUNS_MIN &&
                   sherd_pace_bytes(&e->flow.in_flight) <= SHERD_WAVE_BYTES_MAX;
    uint64_t until_us = gathers ? sherd_peers_gather_until(&e->peers) : 0;

    e->flush_us = until_us != 0 ? until_us : sherd_peers_flush(&e->peers, e->pool.active_runs == 0);
    return until_us == 0;
}

static void start_and_flush(struct sherd_engine *e)
{
    int drains = 0;
    bool flushed;

    if (sherd_timekeeper_must_renew(&e->timekeeper) && e->pool.active_runs == 0)
        sherd_timekeeper_renew(&e->timekeeper);
    sherd_admission_start(&e->admission);
    sherd_stepper_drain(&e->stepper);
    if (e->peers.now_us >= sherd_reporter_due_us(&e->reporter)) sherd_reporter_send(&e->reporter);
    do {
        flushed = flush(e);
    } while (sherd_stepper_drain(&e->stepper) && ++drains < DRAINS_MAX);
    if (flushed) sherd_hook_flushed(e->peers.now_us);
    sherd_calls_end_failed(&e->calls);
}

static void check_servers(struct sherd_engine *e)
{
    if (!e->current.map)
        sherd_seeds_recount(&e->seeds, sherd_waiting_can_wait(&e->waiting, e->peers.now_us));
    if (sherd_identity_check(&e->identity) && !e->current.map) sherd_seeds_break_tie(&e->seeds);
}

/* `away_us`: what passed since the last turn while nobody polled. It is not held against nodes:
 * only a part of it counts, and nothing for what they have sent meanwhile. Returns true if
 * something has happened that the poll should return for. */
static bool turn(struct sherd_engine *e, uint64_t away_us)
{
    bool was_holding = sherd_engine_is_holding(e), has_rung;

    sherd_peers_receive(&e->peers);
    e->peers.polled_us += away_us < AWAY_US ? away_us : AWAY_US;
    check_servers(e);
    sherd_connector_connect_if_due(&e->connector);
    sherd_stepper_drain(&e->stepper);
    /* A connection changed in the pause. Polled, this would have greeted that node by now. */
    if (e->peers.changed_us == e->peers.now_us) sherd_connector_await_greetings(&e->connector);
    run_timers(e);
    /* Servers write by no rules, so an old map does them no harm. */
    if (e->waiting.first && e->pool.active_runs == 0 && e->connector.self_node < 0)
        sherd_freshness_wake_up(&e->freshness);
    sherd_peers_tick(&e->peers, is_busy(e));
    if (e->peers.are_clocks_stale) sherd_timekeeper_update(&e->timekeeper);
    sherd_env_builder_survey(&e->builder);
    /* A server retries what fails, so its operations are paced by their deadlines. */
    if (e->connector.self_node < 0) sherd_refused_end_operations(&e->admission);
    if (e->waiting.first) sherd_admission_expire(&e->admission);
    sherd_current_map_ask_if_missing(&e->current);
    has_rung = sherd_alarms_run(&e->alarms, e->peers.now_us);
    if (e->near) {
        sherd_near_deliver(e->near);
        sherd_near_follow(e->near, e->peers.now_us);
    }
    start_and_flush(e);
    return has_rung || (was_holding && !sherd_engine_is_holding(e)) || e->results.finished > 0 ||
           e->calls.has_ended || e->routing.has_news;
}

static bool has_work(const struct sherd_engine *e)
{
    return e->connector.has_new_map || !sherd_inbox_is_empty(&e->inbox) || e->calls.first_failed ||
           sherd_peers_must_check(&e->peers) || has_hits(e) ||
           sherd_admission_can_start(&e->admission);
}

/* When the next turn is due, if nothing arrives before. */
static uint64_t due_us(const struct sherd_engine *e)
{
    uint64_t next_us = MIN(sherd_timers_next_us(&e->timers), e->alarms.due_us);
    uint64_t paced_us = sherd_flow_due_us(&e->flow);
    uint64_t look_us = sherd_peers_look_us(&e->peers);

    if (has_work(e)) return e->peers.now_us;
    if (look_us < next_us) next_us = look_us;
    if (e->near) next_us = MIN(next_us, sherd_near_due_us(e->near));
    next_us = MIN(next_us, sherd_reporter_due_us(&e->reporter));
    /* Often, as in a caller's loop long sleeps hardly count as polled time. */
    if (sherd_seeds_are_voting(&e->seeds))
        next_us = MIN(next_us, e->peers.now_us + SHERD_MAP_AGAIN_US);
    if (e->flush_us < next_us) next_us = e->flush_us;
    if (e->waiting.first && paced_us < next_us) next_us = paced_us;
    if (e->connector.retry_us != 0 && e->connector.retry_us < next_us)
        next_us = e->connector.retry_us;
    if ((is_busy(e) || !e->current.map || sherd_engine_is_holding(e)) &&
        e->peers.now_us + TICK_US < next_us)
        next_us = e->peers.now_us + TICK_US;
    return next_us;
}

/* True if a poll has nothing to do but to end local hits, which needs no system call. */
static bool has_only_hits(const struct sherd_engine *e, uint64_t away_us)
{
    return has_hits(e) && away_us < HITS_ONLY_US && !e->waiting.first && e->pool.active_runs == 0 &&
           e->flush_us == UINT64_MAX && !sherd_alarms_are_set(&e->alarms);
}

static int poll_until(struct sherd_engine *e, int timeout_ms)
{
    uint64_t begun_us = sherd_clock_now_us(), away_us = begun_us - e->peers.now_us;
    uint64_t end_us = UINT64_MAX, next_us;
    int rc;

    e->results.finished = 0;
    e->calls.has_ended = e->routing.has_news = false;
    if (has_only_hits(e, away_us)) {
        sherd_near_deliver(e->near);
        return e->results.finished;
    }
    e->peers.now_us = begun_us;
    if (timeout_ms >= 0) end_us = begun_us + (uint64_t)timeout_ms * 1000;
    for (;;) {
        uint64_t now_us = sherd_clock_now_us();
        next_us = due_us(e);
        if (end_us < next_us) next_us = end_us;
        if (timeout_ms < 0 && !is_busy(e)) next_us = now_us; /* nothing to wait for */
        rc = sherd_peers_wait(&e->peers, next_us > now_us ? next_us - now_us : 0);
        read_clock(e);
        e->peers.is_back = away_us > AWAY_US && e->pool.active_runs == 0;
        if (turn(e, away_us) || rc == -EINTR) break;
        away_us = 0;
        if (rc < 0) return rc;
        if (e->peers.now_us >= end_us || (timeout_ms < 0 && !is_busy(e))) break;
    }
    return e->results.finished;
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
    if (rc > 0 && !is_busy(e)) sherd_peers_withdraw(&e->peers);
    e->is_polling = false;
    return rc;
}

bool sherd_engine_is_holding(const struct sherd_engine *e)
{
    return sherd_peers_are_holding(&e->peers);
}

bool sherd_engine_has_waiting(const struct sherd_engine *e) { return e->waiting.first != NULL; }

uint64_t sherd_engine_round_trip_us(const struct sherd_engine *e) { return e->peers.round_trip_us; }

int sherd_engine_fd(const struct sherd_engine *e) { return e->peers.links.epoll; }

int sherd_engine_next_timeout_ms(const struct sherd_engine *e)
{
    uint64_t now_us = sherd_clock_now_us(), next_us = due_us(e);

    if (next_us == UINT64_MAX) return -1;
    if (next_us <= now_us || has_work(e)) return 0;
    next_us = (next_us - now_us + 999) / 1000;
    return next_us > INT32_MAX ? INT32_MAX : (int)next_us;
}

/* ---- operations and calls ---- */

int sherd_engine_submit(struct sherd_engine *e, struct sherd_op *op)
{
    int rc = sherd_waiting_add(&e->waiting, op);

    if (rc == 0 && e->near) sherd_near_note_submitted(e->near, op);
    return rc;
}

int sherd_engine_submit_counted(struct sherd_engine *e, struct sherd_op *op)
{
    if (e->near && sherd_near_take(e->near, op)) return 0;

    int rc = sherd_engine_submit(e, op);

    if (rc == 0) sherd_waiting_mark_counted(&e->waiting, op);
    return rc;
}

void sherd_engine_count(struct sherd_engine *e, uint32_t ns, enum sherd_usage_kind kind,
                        enum sherd_outcome outcome, uint64_t begun_us)
{
    enum sherd_read_source source = e->near ? SHERD_READ_SKIP : sherd_read_source_of(outcome);

    sherd_reporter_count(&e->reporter, ns, kind, outcome, begun_us);
    if (kind == SHERD_USAGE_GET) sherd_reporter_count_read(&e->reporter, ns, source);
}

void sherd_engine_note_key(struct sherd_engine *e, uint32_t ns, struct sherd_bytes key)
{
    sherd_reporter_note_key(&e->reporter, ns, key);
}

int sherd_engine_enable_near(struct sherd_engine *e, const struct sherd_near_options *options)
{
    const struct sherd_near_parts parts = {&e->calls, &e->current, &e->timekeeper, &e->results};

    return e->near ? -EEXIST : sherd_near_new(options, &parts, &e->near);
}

void sherd_engine_describe_near(const struct sherd_engine *e, struct sherd_near_stats *out)
{
    *out = (struct sherd_near_stats){0};
    memcpy(out->reads, e->reporter.reads, sizeof(out->reads));
    if (e->near) sherd_near_fill_stats(e->near, out);
}

void sherd_engine_forget(struct sherd_engine *e, struct sherd_op *op)
{
    if (e->near) sherd_near_forget(e->near, op);
    sherd_raft_queue_forget(&e->raft, op);
    sherd_raft_queue_forget(&e->origin, op);
    sherd_admission_forget(&e->admission, op);
}

void sherd_engine_withdraw(struct sherd_engine *e, struct sherd_op *op)
{
    if (!op->internal) return;
    sherd_raft_queue_withdraw(&e->raft, op);
    sherd_raft_queue_withdraw(&e->origin, op);
    sherd_admission_withdraw(&e->admission, op);
}

int sherd_resolve(struct sherd_engine *e, struct sherd_ballot id, enum sherd_asking how,
                  sherd_resolve_handler *told, void *context, uint64_t tag)
{
    return sherd_resolvers_ask(&e->resolvers, id, how, told, context, tag);
}

int sherd_engine_call(struct sherd_engine *e, uint16_t node, const struct sherd_request *request,
                      uint32_t timeout_ms, sherd_call_done *done, void *context)
{
    int rc = sherd_calls_make(&e->calls, node, request, timeout_ms, done, context);

    if (rc == 0) e->flush_us = 0; /* the next poll sends it before it waits */
    return rc;
}

void sherd_engine_exchange(struct sherd_engine *e, struct sherd_exchange *x)
{
    sherd_relay_send(&e->relay, x);
    e->flush_us = 0;
}

void sherd_engine_cancel_exchange(struct sherd_exchange *x) { sherd_relay_cancel(x); }

void sherd_engine_flush(struct sherd_engine *e)
{
    if (sherd_engine_check_poll(e) < 0) return;
    sherd_peers_flush(&e->peers, true);
    e->flush_us = 0; /* sending may have swallowed the news of an answer */
}

void sherd_engine_cancel(struct sherd_engine *e, const void *context)
{
    sherd_calls_cancel(&e->calls, context);
}

bool sherd_engine_take_frame(struct sherd_engine *e, struct sherd_bytes body, struct zmq_msg_t *out)
{
    return sherd_incoming_take(&e->peers.incoming, body, out);
}

void sherd_engine_on_push(struct sherd_engine *e, sherd_push_handler *handler, void *context)
{
    e->routing.push = handler;
    e->routing.push_context = context;
}

const struct sherd_engine_stats *sherd_engine_stats(const struct sherd_engine *e)
{
    return &e->stats;
}

/* ---- waiting without polling ---- */

void sherd_engine_set_alarm(struct sherd_engine *e, struct sherd_alarm *a, uint64_t due_us)
{
    sherd_alarms_set(&e->alarms, a, due_us);
}

void sherd_engine_cancel_alarm(struct sherd_engine *e, struct sherd_alarm *a)
{
    if (a->is_set) sherd_alarms_cancel(&e->alarms, a);
}

void sherd_engine_await_map(struct sherd_engine *e, struct sherd_wait *w, uint32_t timeout_ms,
                            void (*done)(void *context), void *context)
{
    uint64_t end_us = sherd_clock_now_us() + timeout_ms * UINT64_C(1000);

    sherd_readiness_await(&e->readiness, w, end_us, false, done, context);
}

void sherd_engine_await_pin(struct sherd_engine *e, struct sherd_wait *w, uint64_t end_us,
                            void (*done)(void *context), void *context)
{
    uint64_t latest_us = sherd_clock_now_us() + e->waiting.timeout_ms * UINT64_C(1000);

    sherd_readiness_await(&e->readiness, w, MIN(end_us, latest_us), true, done, context);
}

void sherd_engine_cancel_wait(struct sherd_engine *e, struct sherd_wait *w)
{
    sherd_engine_cancel_alarm(e, &w->alarm);
}

static void set_flag(void *flag) { *(bool *)flag = true; }

int sherd_engine_wait_for_map(struct sherd_engine *e, uint32_t timeout_ms)
{
    struct sherd_wait w = {0};
    bool is_done = false;
    int rc = sherd_engine_check_poll(e);

    if (rc < 0) return rc;
    sherd_engine_await_map(e, &w, timeout_ms, set_flag, &is_done);
    /* Only a turn can tell whether a refusal still holds. */
    if (sherd_engine_refusal(e) != SHERD_OK || !sherd_readiness_advance(&w))
        rc = sherd_engine_poll_until(e, &is_done);
    sherd_engine_cancel_wait(e, &w);
    return rc;
}

/* ---- the map ---- */

const struct sherd_map *sherd_engine_map(const struct sherd_engine *e) { return e->current.map; }

const struct sherd_namespace *sherd_engine_namespace(const struct sherd_engine *e)
{
    return e->current.ns;
}

struct sherd_ecc *sherd_engine_code(const struct sherd_engine *e, const struct sherd_partition *p,
                                    uint8_t k)
{
    return sherd_codes_of(&e->current.codes, p, k);
}

void sherd_engine_refresh(struct sherd_engine *e) { sherd_current_map_ask(&e->current, NULL, 0); }

bool sherd_engine_is_behind(const struct sherd_engine *e)
{
    return sherd_freshness_is_behind(&e->freshness);
}

bool sherd_engine_is_looking(const struct sherd_engine *e)
{
    return sherd_current_map_is_looking(&e->current);
}

int sherd_engine_take_map(struct sherd_engine *e, struct sherd_bytes encoded)
{
    return sherd_routing_take_map(&e->routing, encoded);
}

/* ---- the nodes ---- */

int sherd_engine_self_node(const struct sherd_engine *e) { return e->connector.self_node; }

bool sherd_engine_is_reachable(const struct sherd_engine *e, uint16_t node)
{
    return sherd_identity_is_reachable(&e->identity, node);
}

uint64_t sherd_engine_last_heard(const struct sherd_engine *e, uint16_t node)
{
    const struct sherd_peer *p = sherd_peers_of(&e->peers, node);

    return p ? p->heard_us : 0;
}

enum sherd_outcome sherd_engine_refusal(const struct sherd_engine *e)
{
    return sherd_refused_by_cluster(&e->peers);
}

enum sherd_outcome sherd_engine_node_refusal(const struct sherd_engine *e, uint16_t node)
{
    return sherd_peer_refusal(&e->peers, sherd_peers_of(&e->peers, node));
}

enum sherd_outcome sherd_engine_read_refusal(const struct sherd_engine *e,
                                             const struct sherd_partition *p)
{
    return sherd_refused_by_partition(&e->peers, p, sherd_partition_quorum(p).r);
}

enum sherd_outcome sherd_engine_map_outcome(const struct sherd_engine *e)
{
    enum sherd_outcome refusal = sherd_engine_refusal(e);

    return refusal != SHERD_OK || e->current.map ? refusal : SHERD_NO_CLUSTER;
}

const char *sherd_engine_refusal_text(struct sherd_engine *e)
{
    return sherd_refused_describe(&e->peers, e->refusal_text) ? e->refusal_text : NULL;
}

const struct sherd_shortages *sherd_engine_shortages(const struct sherd_engine *e)
{
    return &e->routing.shortages;
}

const uint8_t *sherd_engine_cluster_key(const struct sherd_engine *e)
{
    return e->peers.links.has_keys ? e->cluster_key : nullptr;
}

bool sherd_engine_is_slow(const struct sherd_engine *e, uint16_t node)
{
    const struct sherd_peer *p = sherd_peers_of(&e->peers, node);

    return p && p->slow;
}

bool sherd_engine_is_of_other_cluster(const struct sherd_engine *e, uint16_t node)
{
    const struct sherd_peer *p = sherd_peers_of(&e->peers, node);

    return p && sherd_identity_is_foreign(&e->identity, p);
}

bool sherd_engine_incarnation_of(const struct sherd_engine *e, uint16_t node, uint64_t *out)
{
    const struct sherd_peer *p = sherd_peers_of(&e->peers, node);

    if (p) *out = p->incarnation;
    return p != NULL;
}

const char *sherd_engine_seed(const struct sherd_engine *e, uint16_t place)
{
    const struct sherd_peer *p = place < e->peers.count ? e->peers.list[place] : NULL;

    return p && p != e->peers.keeper ? p->endpoint : NULL;
}

uint64_t sherd_engine_life_at(struct sherd_engine *e, const char *endpoint, uint64_t sought)
{
    struct sherd_peer *p;

    /* It may be a seed that was left when a map moved its node. */
    if (sherd_peers_connect(&e->peers, endpoint, SHERD_NO_PEER_NODE) < 0) return 0;
    p = sherd_peers_at(&e->peers, endpoint);
    if (sherd_identity_seek(&e->identity, p, sought)) e->flush_us = 0;
    return p->state == SHERD_PEER_READY ? p->incarnation : 0;
}

void sherd_engine_doubt_keeper(struct sherd_engine *e, bool doubts)
{
    sherd_identity_doubt_keeper(&e->identity, doubts);
}

int sherd_engine_connect_error(const struct sherd_engine *e) { return e->connector.error; }

/* ---- time and ballots ---- */

uint64_t sherd_engine_time_ms(const struct sherd_engine *e)
{
    return sherd_timekeeper_now_ms(&e->timekeeper);
}

uint64_t sherd_engine_turn_time_ms(const struct sherd_engine *e) { return e->peers.wall_ms; }

bool sherd_engine_clock_offset(const struct sherd_engine *e, int64_t *out)
{
    *out = e->timekeeper.time.offset_us / 1000;
    return e->timekeeper.time.is_known;
}

uint64_t sherd_engine_client(const struct sherd_engine *e) { return e->timekeeper.client; }

void sherd_engine_unpin(struct sherd_engine *e) { e->timekeeper.pins--; }

struct sherd_ballot sherd_engine_new_transaction_id(struct sherd_engine *e)
{
    return sherd_timekeeper_new_ballot(&e->timekeeper);
}

uint64_t sherd_engine_clock_in(const struct sherd_engine *e, uint64_t ms)
{
    return sherd_timekeeper_clock_in(&e->timekeeper, ms);
}

/* ---- inspect.h ---- */

struct sherd_peers *sherd_engine_peers(struct sherd_engine *e) { return &e->peers; }
struct sherd_current_map *sherd_engine_current_map(struct sherd_engine *e) { return &e->current; }
struct sherd_connector *sherd_engine_connector(struct sherd_engine *e) { return &e->connector; }
struct sherd_freshness *sherd_engine_freshness(struct sherd_engine *e) { return &e->freshness; }
struct sherd_identity *sherd_engine_identity(struct sherd_engine *e) { return &e->identity; }
struct sherd_seeds *sherd_engine_seeds(struct sherd_engine *e) { return &e->seeds; }
struct sherd_timekeeper *sherd_engine_timekeeper(struct sherd_engine *e) { return &e->timekeeper; }
struct sherd_waiting *sherd_engine_waiting(struct sherd_engine *e) { return &e->waiting; }
struct sherd_flow *sherd_engine_flow(struct sherd_engine *e) { return &e->flow; }
struct sherd_hedge *sherd_engine_hedge(struct sherd_engine *e) { return &e->hedge; }
struct sherd_pool *sherd_engine_pool(struct sherd_engine *e) { return &e->pool; }
struct sherd_env_builder *sherd_engine_env_builder(struct sherd_engine *e) { return &e->builder; }
struct sherd_stepper *sherd_engine_stepper(struct sherd_engine *e) { return &e->stepper; }
struct sherd_admission *sherd_engine_admission(struct sherd_engine *e) { return &e->admission; }
