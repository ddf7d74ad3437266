#include "server/recovery/heartbeat.h"

#include <sys/param.h>

#include "client/base/log.h"
#include "coord/base/bytes.h"
#include "coord/membership/map_codec.h"

enum {
    BEAT_MS = 200,
    BEAT_BUSY_MS = 100,
    BEAT_GAP_MS = 10, /* between reports with news, but for a seal */
    BEAT_TIMEOUT_MS = 400,
    ASK_MS = 200,        /* between two questions for a newer map */
    ASK_FIRST_MS = 1000, /* after the start: by then the newest term is known */
    ASK_TIMEOUT_MS = 1000,
    PASSED_MS_MAX = 200, /* between two turns; if more, the whole process was stopped */
};

static void heard_keeper(struct sherd_heartbeat *h)
{
    atomic_store(&h->progress->keeper_heard_ms, h->now_ms ? h->now_ms : 1);
}

static void on_push(void *context, uint16_t from, const struct sherd_request *request)
{
    struct sherd_heartbeat *h = context;

    if (from != SHERD_KEEPER) return; /* nobody else may say what is the map */
    heard_keeper(h);
    if (request->kind == SHERD_SEAL) sherd_sealed_offer(h->sealed, request->body);
    if (request->kind != SHERD_LIVE) return;
    if (request->since <= h->sealed->report.live)
        h->sealed->urgent = true; /* it wants to hear us */
    sherd_sealed_offer_live(h->sealed, request->since);
}

void sherd_heartbeat_init(struct sherd_heartbeat *h, struct sherd_engine *engine,
                          struct sherd_sealed *sealed, struct sherd_progress *progress,
                          struct sherd_signals *signals)
{
    *h = (struct sherd_heartbeat){
        .engine = engine, .sealed = sealed, .progress = progress, .signals = signals};
    h->opened = atomic_load(&signals->serial);
    sherd_engine_on_push(engine, on_push, h);
}

static void note_serial(struct sherd_heartbeat *h, struct sherd_bytes body)
{
    struct sherd_bytes_reader in = sherd_bytes_read(body);
    uint64_t serial = sherd_bytes_take_u64(&in);
    bool is_followed = sherd_bytes_take_u8(&in) != 0;

    if (in.broken || sherd_bytes_left(&in) != 0) return;
    sherd_signals_hear_serial(h->signals, serial, h->is_heard ? UINT64_MAX : h->opened);
    h->is_heard = true;
    atomic_store(&h->signals->is_followed, is_followed);
    atomic_store(&h->signals->is_serial_wanted, !is_followed);
}

/* Until the keeper has answered, that of the start (confirmation.h). */
static uint64_t serial_to_tell(const struct sherd_heartbeat *h)
{
    return h->is_heard ? atomic_load(&h->signals->serial) : h->opened;
}

/* The keeper counts this node as a candidate if both see the same lease, so it is told at once. */
static void watch_lease(struct sherd_heartbeat *h)
{
    struct sherd_keeper_news news;
    uint64_t told;

    sherd_keeper_post_get(&h->signals->keeper, &news);
    told = news.problem[0] == '\0' ? news.term : 0;
    if (h->sealed->report.lease_term != told) h->sealed->urgent = true;
    h->sealed->report.lease_term = told;
    if (news.term == 0 || news.term == h->lease_term) return;
    if (h->lease_term != 0) atomic_fetch_add(&h->progress->keeper_changes, 1);
    h->lease_term = news.term;
}

/* The server stops as it does for its operator. */
static void leave_cluster(struct sherd_heartbeat *h)
{
    log_warn("this node was removed from the cluster, so its server stops; its state_dir is "
             "not needed any more");
    atomic_store(&h->signals->is_removed, true);
}

static void on_reported(void *context, const struct sherd_answer *answer)
{
    struct sherd_heartbeat *h = context;

    h->reporting = false;
    if (!answer) {
        h->is_map_wanted = false; /* the next keeper may be another, and says what it wants */
        return;
    }
    heard_keeper(h);
    if (answer->kind == SHERD_NACK && answer->reason == SHERD_REASON_MISSING) {
        leave_cluster(h);
        return;
    }
    sherd_engine_doubt_keeper(h->engine, answer->kind == SHERD_NACK &&
                                             answer->reason == SHERD_REASON_STRANGER);
    if (answer->kind == SHERD_HEARD) note_serial(h, answer->body);
    atomic_store(&h->signals->replaced_in, answer->epoch); /* a takeover takes it back */
    atomic_store(&h->signals->is_answered, true);          /* an old copy would have got no NACK */
    if (answer->kind == SHERD_NACK && answer->reason == SHERD_REASON_SESSION)
        atomic_store(&h->signals->is_superseded, true);
    h->is_map_wanted = answer->kind == SHERD_NACK && answer->reason == SHERD_REASON_EPOCH;
    if (h->is_map_wanted) return;
    if (answer->kind == SHERD_NACK && answer->reason == SHERD_REASON_SEALING) {
        h->sealed->urgent = true; /* it cannot judge this life yet */
        return;
    }
    if (answer->kind == SHERD_NACK && !h->is_refused)
        log_warn("the keeper refuses this node: its log says why");
    h->is_refused = answer->kind == SHERD_NACK;
}

static void report(struct sherd_heartbeat *h, const struct sherd_turn *t)
{
    uint8_t body[SHERD_REPORT_BYTES_MAX];
    struct sherd_request r = {.kind = SHERD_HEARTBEAT, .shard_frame = -1};

    h->sealed->report.is_sealing = h->sealed->next != NULL;
    h->sealed->report.serial = serial_to_tell(h);
    h->sealed->report.refuses = atomic_load(&h->signals->refuses);
    h->sealed->report.is_serving = atomic_load(&h->signals->is_serving);
    h->sealed->report.is_full = t->now_ms < atomic_load(&h->signals->full_until_ms);
    h->sealed->report.pressed_tiers = atomic_load(&h->signals->pressed_tiers);
    h->sealed->report.strain.busy_percent = atomic_load(&h->signals->busy_percent);
    h->sealed->report.strain.full_percent = atomic_load(&h->signals->full_percent);
    r.body.data = body;
    r.body.size = sherd_report_encode(&h->sealed->report, body, sizeof(body));
    h->sent_ms = t->now_ms;
    h->sent_version = h->sealed->report.map_version;
    if (sherd_engine_call(t->engine, SHERD_KEEPER, &r, BEAT_TIMEOUT_MS, on_reported, h) == 0) {
        h->reporting = true;
        h->sealed->urgent = false;
    }
}

/* If it is lost on the way, the keeper asks again. */
static void show_map(struct sherd_heartbeat *h, const struct sherd_turn *t)
{
    struct sherd_request r = {.kind = SHERD_SEAL, .shard_frame = -1};

    r.body = (struct sherd_bytes){h->sealed->bytes, h->sealed->size};
    h->is_map_wanted = false;
    sherd_engine_call(t->engine, SHERD_KEEPER, &r, BEAT_TIMEOUT_MS, NULL, NULL);
}

static bool is_stuck(const struct sherd_heartbeat *h) { return h->stuck_ms >= SHERD_STUCK_MS; }

static void watch_service(struct sherd_heartbeat *h, uint64_t passed_ms)
{
    uint64_t ticks = atomic_load(&h->signals->ticks);
    bool was_stuck = is_stuck(h);

    if (ticks != h->ticks)
        h->stuck_ms = 0;
    else if (ticks != 0) /* it has begun */
        h->stuck_ms += MIN(passed_ms, PASSED_MS_MAX);
    h->ticks = ticks;
    atomic_store(&h->progress->stuck_ms, h->stuck_ms);
    if (is_stuck(h) && !was_stuck)
        log_warn("no request was served for %d s (does the disk hang?): this node counts as down",
                 SHERD_STUCK_MS / 1000);
    if (was_stuck && !is_stuck(h)) log_info("requests are served again");
}

static bool is_due(const struct sherd_heartbeat *h, const struct sherd_turn *t, bool busy)
{
    const struct sherd_report *r = &h->sealed->report;
    uint64_t since_ms = t->now_ms - h->sent_ms;

    if (h->sent_ms == 0) return true;
    /* A partition whose epoch changes stands still until the keeper has heard who sealed it. */
    if (h->sealed->urgent) return since_ms >= BEAT_GAP_MS || r->map_version > h->sent_version;
    if (h->reporting) return false;
    return since_ms >= (busy || r->live < r->map_version ? (uint64_t)BEAT_BUSY_MS : BEAT_MS);
}

/* Maps of peers */

static void on_map(void *context, const struct sherd_answer *answer)
{
    struct sherd_heartbeat *h = context;

    h->asking = false;
    if (!answer || answer->kind != SHERD_MAP) return;
    /* Any but the needed one may be a map that a takeover has missed: a dead end. */
    if (sherd_map_peek_version(answer->body) == h->needed_version)
        sherd_sealed_offer(h->sealed, answer->body);
}

/* The engine met a map that this node needs. Its encoded form is what must be sealed,
 * since a successor names its hash: so it is fetched as it is, from one node after the other. */
static void ask_for_map(struct sherd_heartbeat *h, const struct sherd_turn *t)
{
    const struct sherd_map *map = sherd_engine_map(t->engine);
    struct sherd_request r = {.kind = SHERD_GET_MAP, .shard_frame = -1};

    h->needed_version = map && sherd_sealed_needs(h->sealed, map) ? map->version : 0;
    if (h->needed_version == 0 || h->asking || t->now_ms < h->ask_ms) return;

    h->ask_node = (uint16_t)((h->ask_node + 1) % map->node_count);
    if (h->ask_node == t->self || !sherd_engine_is_reachable(t->engine, h->ask_node)) return;
    h->ask_ms = t->now_ms + ASK_MS;
    if (sherd_engine_call(t->engine, h->ask_node, &r, ASK_TIMEOUT_MS, on_map, h) == 0)
        h->asking = true;
}

uint32_t sherd_heartbeat_turn(struct sherd_heartbeat *h, const struct sherd_turn *t, bool busy)
{
    uint32_t wait_ms = UINT32_MAX;

    watch_service(h, t->now_ms - h->now_ms);
    h->now_ms = t->now_ms;
    watch_lease(h);
    if (is_stuck(h)) return wait_ms;
    if (h->sent_ms == 0) h->ask_ms = t->now_ms + ASK_FIRST_MS;
    if (h->is_map_wanted) show_map(h, t);
    if (h->sealed->report.serial != serial_to_tell(h)) h->sealed->urgent = true;
    if (sherd_frozen_report(&h->signals->frozen, h->sealed->map, &h->sealed->report))
        h->sealed->urgent = true;
    if (is_due(h, t, busy))
        report(h, t);
    else if (h->sealed->urgent)
        wait_ms = (uint32_t)(h->sent_ms + BEAT_GAP_MS - t->now_ms);
    ask_for_map(h, t);
    return wait_ms;
}
