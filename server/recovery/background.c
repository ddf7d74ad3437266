#include "server/recovery/background.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/base/clock.h"
#include "client/base/log.h"
#include "coord/membership/newcomer.h"
#include "coord/membership/nodes.h"
#include "server/common/mount.h"
#include "server/common/versions.h"
#include "server/recovery/census.h"
#include "server/recovery/compare.h"
#include "server/recovery/heartbeat.h"
#include "server/recovery/large/claims.h"
#include "server/recovery/move/copier.h"
#include "server/recovery/recovery.h"
#include "server/recovery/standing/confirmation.h"
#include "server/recovery/standing/offer.h"
#include "server/recovery/standing/vouchers.h"
#include "server/recovery/sweep.h"
#include "server/recovery/user_exchange.h"
#include "server/settings/reload.h"

enum {
    WINDOW_BYTES_MAX = 64 << 20,
    OP_TIMEOUT_MS = 3000,
    TURN_MS_MAX = 50,
    CONFIRM_MS = 10,     /* between turns, while the store is not confirmed */
    AWAY_MS = 1000,      /* a turn this late, or nobody heard for this long: writes were missed */
    LOOKBACK_MS = 60000, /* PROTOCOL 7.6 */
    GREETING_MS = 1000,  /* after the start: who runs has answered */
};

struct sherd_background {
    const struct sherd_conf *conf;
    struct sherd_access *access;
    atomic_bool stopping;
    bool started;
    pthread_t thread;
    const char **seeds;

    struct sherd_turn turn;
    struct sherd_jobs jobs;
    struct sherd_sealed sealed;
    struct sherd_heartbeat heartbeat;
    struct sherd_confirmation confirmation;
    struct sherd_vouchers vouchers;
    struct sherd_offer offer;
    bool has_changed; /* the map or the own slots, since the last turn of `recovery` */
    struct sherd_recovery *recovery;
    struct sherd_sweep *sweep;
    struct sherd_claims claims; /* has the client, whose engine is that of `turn` */
    struct sherd_compare compare;
    struct sherd_copier copier;
    struct sherd_census census;
    struct sherd_user_exchange user_exchange;
    uint64_t reload_count; /* that the report reflects */
    uint64_t started_ms;
    uint64_t heard_ms;    /* when another node could be reached last */
    uint64_t heard_clock; /* ... as a clock of ballots, LOOKBACK_MS before */
};

static bool counts(const struct sherd_background *b, uint16_t node)
{
    return sherd_progress_counts_node(b->turn.progress, b->conf->node_count, node);
}

/* Whether any other node can be reached; alone, there is nobody to be heard. */
static bool hears_anybody(const struct sherd_background *b)
{
    bool is_alone = true;

    for (uint16_t node = 0; node < SHERD_NODES_MAX; node++) {
        if (node == b->conf->self || !counts(b, node)) continue;
        if (sherd_engine_is_reachable(b->turn.engine, node)) return true;
        is_alone = false;
    }
    return is_alone;
}

/* A stopped process does not know that it was; a cut cable looks the same from here. Whatever was
 * written meanwhile may be missing. */
static void note_absence(struct sherd_background *b)
{
    const struct sherd_turn *t = &b->turn;

    if (!hears_anybody(b)) return;
    if (b->heard_ms != 0 && t->now_ms - b->heard_ms > AWAY_MS) {
        log_info("heard nobody for %llu ms: catching up",
                 (unsigned long long)(t->now_ms - b->heard_ms));
        sherd_recovery_catch_up(b->recovery, b->heard_clock);
    }
    b->heard_ms = t->now_ms;
    b->heard_clock = sherd_turn_clock_before(t, LOOKBACK_MS);
}

/* Without a map it cannot be told who is which node, and nobody is missed. */
static void note_reached(struct sherd_background *b)
{
    const struct sherd_map *map = sherd_engine_map(b->turn.engine);
    struct sherd_progress *progress = b->turn.progress;
    size_t count = map ? map->node_count : b->conf->node_count;

    for (uint16_t node = 0; node < count; node++) {
        bool is_counted = map && sherd_map_counts_node(map, node);

        if (!map || sherd_engine_is_reachable(b->turn.engine, node))
            atomic_store_explicit(&progress->reached_ms[node], b->turn.now_ms,
                                  memory_order_relaxed);
        atomic_store_explicit(&progress->counts[node], is_counted, memory_order_relaxed);
    }
    if (map && !progress->has_map) progress->has_map = true;
}

static bool hears_everybody(const struct sherd_background *b)
{
    for (uint16_t node = 0; node < SHERD_NODES_MAX; node++)
        if (counts(b, node) && !sherd_engine_is_reachable(b->turn.engine, node)) return false;
    return true;
}

/* A node that starts alone has only its own clock, but first the others have time to answer. One
 * that is cut off keeps what it knew of them. */
static void note_clocks(struct sherd_background *b)
{
    const struct sherd_turn *t = &b->turn;
    int64_t offset_ms = 0;

    if (atomic_load(&t->signals->has_clock_offset)) {
        if (b->heard_ms != 0 && !hears_anybody(b)) return;
    } else if (t->now_ms - b->started_ms < GREETING_MS && !hears_everybody(b)) {
        return;
    }
    if (!sherd_engine_clock_offset(t->engine, &offset_ms)) return;
    atomic_store(&t->signals->clock_offset_ms, offset_ms);
    atomic_store(&t->signals->has_clock_offset, true);
}

/* How far back this node must look if it ends now, for its store to remember. */
static void note_seen(struct sherd_background *b)
{
    _Atomic uint64_t *seen = &b->turn.signals->seen;
    uint64_t missed = sherd_recovery_missed_since(b->recovery);

    if (!b->sealed.map) return;
    if (missed == UINT64_MAX)
        atomic_store(seen, b->heard_clock);
    else if (missed < atomic_load(seen))
        atomic_store(seen, missed);
}

static void note_backlog(struct sherd_background *b)
{
    uint32_t partitions = sherd_recovery_backlog(b->recovery);

    atomic_store(&b->turn.signals->is_backlog_new, !sherd_recovery_suspects_gaps(b->recovery) &&
                                                       !sherd_sweep_has_overdue_repairs(b->sweep));
    atomic_store(&b->turn.signals->backlog, sherd_sweep_backlog(b->sweep) + partitions);
}

static void take_census(struct sherd_background *b)
{
    struct sherd_census_store store = {
        .is_confirmed = b->confirmation.is_confirmed,
        .is_catching_up = sherd_recovery_missed_since(b->recovery) != UINT64_MAX,
    };

    sherd_census_turn(&b->census, &b->sealed, store, &b->turn);
}

/* Without keys, only its answer to a heartbeat shows that a keeper is of this cluster. */
static bool is_keeper_ours(const struct sherd_background *b)
{
    return b->access->credential || (b->heartbeat.is_heard && !b->heartbeat.is_refused);
}

/* The service decides on the node's own settings. The shared ones of its file go to the keeper. */
static void follow_settings(struct sherd_background *b)
{
    const struct sherd_signals *signals = b->turn.signals;
    uint64_t reload_count = sherd_reload_count();
    struct sherd_settings configured;

    b->jobs.spare_bytes = atomic_load(&signals->spare_bytes);
    sherd_recovery_tune(b->recovery, atomic_load(&signals->recovery_rate_bytes),
                        b->jobs.spare_bytes);
    sherd_compare_switch(&b->compare, atomic_load(&signals->scrub_rate_bytes) != 0);
    if (reload_count == b->reload_count || !sherd_reload_settings(&configured)) return;
    b->reload_count = reload_count;
    b->sealed.report.configured = sherd_settings_shared(&configured);
}

static uint32_t run_turn(struct sherd_background *b)
{
    struct sherd_turn *t = &b->turn;
    uint32_t wait_ms = CONFIRM_MS, sweep_ms = UINT32_MAX, copy_ms = UINT32_MAX, news_ms;
    bool changed;

    t->now_us = sherd_clock_now_us();
    t->now_ms = t->now_us / 1000;
    t->wall_ms = sherd_engine_time_ms(t->engine);
    if (t->wall_ms == 0) t->wall_ms = sherd_clock_wall_ms_now(); /* before the first answer */
    follow_settings(b);
    note_absence(b);
    note_reached(b);
    note_clocks(b);
    sherd_turn_answer_sightings(t, b->conf, b->sealed.report.incarnation);
    sherd_jobs_turn(&b->jobs, t->now_ms, t->signals);
    changed = sherd_sealed_turn(&b->sealed, t);
    if (changed)
        log_info("map %llu, live %llu", (unsigned long long)b->sealed.report.map_version,
                 (unsigned long long)b->sealed.report.live);
    if (sherd_sealed_note_forgotten(&b->sealed, t->signals) || changed) b->has_changed = true;
    sherd_vouchers_turn(&b->vouchers, &b->sealed, t);
    /* Until then the own service refuses their requests, and they would back off. */
    if (sherd_confirmation_turn(&b->confirmation, &b->sealed, t)) {
        wait_ms = sherd_recovery_turn(b->recovery, &b->sealed, b->has_changed, t);
        b->has_changed = false;
        sweep_ms = sherd_sweep_turn(b->sweep, &b->sealed, t);
        sherd_claims_turn(&b->claims, t);
        sherd_compare_turn(&b->compare, &b->sealed, t);
        copy_ms = sherd_copier_turn(&b->copier, &b->sealed, t);
        if (sherd_offer_turn(&b->offer, &b->sealed, t)) wait_ms = 0;
    }
    b->sealed.report.is_unconfirmed = !b->confirmation.is_confirmed;
    news_ms = sherd_heartbeat_turn(&b->heartbeat, t, sherd_recovery_is_busy(b->recovery));
    sherd_user_exchange_turn(&b->user_exchange, t->now_ms, is_keeper_ours(b));
    if (b->access->keyed)
        sherd_connections_end_revoked(b->access->keyed, b->access->users, t->now_ms);
    note_backlog(b);
    note_seen(b);
    take_census(b);
    if (sweep_ms < wait_ms) wait_ms = sweep_ms;
    if (copy_ms < wait_ms) wait_ms = copy_ms;
    if (news_ms < wait_ms) wait_ms = news_ms;
    return wait_ms < TURN_MS_MAX ? wait_ms : TURN_MS_MAX;
}

static void *run(void *context)
{
    struct sherd_background *b = context;

    while (!atomic_load(&b->stopping)) {
        uint32_t wait_ms = run_turn(b);
        int rc = sherd_engine_poll(b->turn.engine, (int)wait_ms);

        if (rc >= 0) continue;
        log_error("background: %s", strerror(-rc));
        atomic_store(&b->turn.signals->failure, rc);
        break;
    }
    return NULL;
}

/* Everybody but this node, and those that were removed before it joined. */
static size_t fill_seeds(struct sherd_background *b)
{
    size_t count = 0;

    for (size_t i = 0; i < b->conf->node_count; i++)
        if ((int)i != b->conf->self && b->conf->nodes[i].weight != 0)
            b->seeds[count++] = b->conf->nodes[i].endpoint;
    return count;
}

static int open_engine(struct sherd_background *b, void *zmq_context, uint64_t spare_bytes)
{
    struct sherd_engine_config config = {
        .zmq_context = zmq_context,
        .keeper = b->conf->keeper[0] ? b->conf->keeper : NULL,
        .self_node = b->conf->self,
        .self_endpoint = SHERD_SERVICE_ENDPOINT,
        .keys = sherd_access_keys(b->access),
        .on_refusal = sherd_versions_log_refusal,
        .timeout_ms = OP_TIMEOUT_MS,
        .straggler_ms = b->conf->straggler_ms,
        .window_bytes = MIN(spare_bytes, WINDOW_BYTES_MAX), /* what a stopped node keeps here */
    };

    b->seeds = calloc(b->conf->node_count, sizeof(*b->seeds));
    if (!b->seeds) return -ENOMEM;
    config.seeds = b->seeds;
    config.seed_count = fill_seeds(b);

    int rc = sherd_client_open(&config, &b->claims.client);

    if (rc == 0) b->turn.engine = sherd_client_engine(b->claims.client);
    return rc;
}

/* A memory from before this process has a map already, and missed what came meanwhile. */
static int take_up(struct sherd_background *b, const struct sherd_service_life *life)
{
    int rc = sherd_sealed_resume(&b->sealed, life->map, life->live);

    if (rc < 0) return rc;
    sherd_recovery_catch_up(b->recovery, atomic_load(&b->turn.signals->seen));
    note_backlog(b); /* nobody is told in the meantime that nothing is missing */
    return 0;
}

int sherd_background_start(const struct sherd_conf *conf, struct sherd_access *access,
                           void *zmq_context, const struct sherd_service_life *life,
                           struct sherd_progress *progress, struct sherd_signals *signals,
                           struct sherd_background **out)
{
    struct sherd_background *b = calloc(1, sizeof(*b));
    int rc;

    if (!b) return -ENOMEM;
    b->conf = conf;
    b->access = access;
    b->started_ms = sherd_clock_now_us() / 1000;
    sherd_sealed_init(&b->sealed, (uint16_t)conf->self, life->incarnation);
    b->sealed.report.endpoint = sherd_newcomer_hash(conf->nodes[conf->self].endpoint);
    b->sealed.report.is_in_memory = strcmp(conf->store, "lmdb") != 0;
    if (!b->sealed.report.is_in_memory) b->sealed.report.mount = sherd_mount_id(conf->state_dir);
    b->sealed.report.is_store_lost = conf->is_store_lost;
    b->sealed.report.configured = sherd_settings_shared(&conf->settings);
    sherd_compare_init(&b->compare, conf->scrub_rate_bytes != 0);
    rc = open_engine(b, zmq_context, life->spare_bytes);
    if (rc == 0)
        rc = sherd_recovery_new(conf->recovery_rate_bytes, life->spare_bytes, &b->recovery);
    if (rc == 0) rc = sherd_sweep_new(&b->sweep);
    if (rc == 0) {
        b->jobs.engine = b->turn.engine;
        b->turn.jobs = &b->jobs;
        b->turn.progress = progress;
        b->turn.signals = signals;
        b->turn.self = (uint16_t)conf->self;
        sherd_heartbeat_init(&b->heartbeat, b->turn.engine, &b->sealed, progress, signals);
        sherd_user_exchange_init(&b->user_exchange, b->turn.engine, conf, access->users);
        sherd_confirmation_init(&b->confirmation, signals, life->kept, conf->accepts_old_store);
        if (life->kept) rc = take_up(b, life);
    }
    if (rc == 0) rc = -pthread_create(&b->thread, NULL, run, b);
    b->started = rc == 0;
    if (rc < 0)
        sherd_background_stop(b);
    else
        *out = b;
    return rc;
}

void sherd_background_stop(struct sherd_background *b)
{
    if (!b) return;
    atomic_store(&b->stopping, true);
    if (b->started) pthread_join(b->thread, NULL);
    sherd_copier_fini(&b->copier);
    sherd_offer_fini(&b->offer);
    sherd_recovery_free(b->recovery);
    sherd_claims_fini(&b->claims);
    sherd_close(b->claims.client);
    sherd_jobs_fini(&b->jobs);
    sherd_sweep_free(b->sweep);
    sherd_sealed_fini(&b->sealed);
    free(b->seeds);
    free(b);
}
