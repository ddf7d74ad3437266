/* watch.c - the sherd_watch_* functions: every change of the keys that begin with a prefix.
 *
 * Each node streams its changes. Each partition is listed once after the streams of its nodes have
 * begun, and from then on the streams say all there is (coord/operation/feed.h). It is listed again
 * when its epoch changes, or when a stream has to begin again.
 *
 * This file decides what is done next. Calls run one way: watch.c, watch_resync.h, watch_streams.h,
 * then watch_keys.h and watch_coverage.h, and last watch_scope.h. */
#include <errno.h>
#include <stdlib.h>

#include "client/api/client.h"
#include "client/api/nodes.h"
#include "client/api/watch/watch_resync.h"
#include "client/base/clock.h"

enum {
    POLL_MS = 10,
    DOUBT_US = 3000000, /* what nodes cannot tell among them is asked for after so long */
    CHECK_US = 200000,
    EXPIRED_BEHIND_MS = 30000,
};

struct sherd_watch {
    struct sherd_client *client;
    struct sherd_watch_scope scope;
    struct sherd_watch_coverage coverage;
    struct sherd_watch_keys keys;
    struct sherd_watch_streams streams;
    struct sherd_watch_resync resync;
    uint64_t check_us; /* when the waiting keys are next checked for their age */
    bool is_ready;     /* READY was reported */
    bool is_over;      /* only END is reported from now on */
    enum sherd_watch_cause cause;
};

/* ---- changes ---- */

static int judge_fresh(struct sherd_watch *w)
{
    struct sherd_watched *k;
    int rc = 0;

    while (rc == 0 && (k = TAILQ_FIRST(&w->keys.fresh)) != NULL) {
        const struct sherd_partition *p = sherd_watch_scope_partition(&w->scope, k->part);
        uint64_t listed = w->coverage.parts[k->part].listed;

        if (listed == 0)
            sherd_watch_keys_defer(&w->keys, k);
        else
            rc = sherd_watch_keys_judge(&w->keys, k,
                                        sherd_watch_streams_begun_by(&w->streams, p, listed));
    }
    return rc;
}

/* Nobody may ever tell more about them. */
static int ask_about_old(struct sherd_watch *w)
{
    uint64_t now_us = sherd_clock_now_us();
    struct sherd_watched *k;

    if (now_us < w->check_us) return 0;
    TAILQ_FOREACH(k, &w->keys.waiting, waits)
    {
        /* What did not fit is not said again: to wait for more is in vain. */
        uint64_t wait_us = k->feed->overflow ? CHECK_US : DOUBT_US;
        int rc;
        if (w->coverage.parts[k->part].listed == 0 || now_us - k->heard_us < wait_us) continue;
        k->heard_us = now_us; /* if it cannot be told now: later */
        rc = sherd_watch_resync_stat(&w->resync, k);
        if (w->resync.has_waited)
            w->check_us = sherd_clock_now_us() + CHECK_US; /* expiry has a turn */
        if (rc == -EAGAIN && !k->is_fresh) sherd_watch_keys_defer(&w->keys, k);
        return rc == -EAGAIN ? 0 : rc; /* the queue has changed */
    }
    w->check_us = now_us + CHECK_US;
    return 0;
}

/* ---- time ---- */

/* A value may have been renewed in time without that being heard of yet, so each gets a stat. */
static int expire(struct sherd_watch *w)
{
    uint64_t wall_ms = sherd_now_ms(w->client);
    struct sherd_watched *k = NULL;
    int rc = 0;

    while (rc == 0 && (k = sherd_watch_keys_next_due(&w->keys, wall_ms)) != NULL) {
        struct sherd_feed_mark due = k->last;

        rc = sherd_watch_resync_stat(&w->resync, k);
        if (rc == 0) rc = sherd_watch_keys_expire(&w->keys, k, due);
        if (rc == -EAGAIN && !w->resync.has_waited) rc = 0;
    }
    return rc == -EAGAIN ? 0 : rc; /* the others may take as long, so they are left for later */
}

/* They may go on for minutes, and changes are not to wait for that. But those bring more keys, so
 * they do wait where expiries cannot be told as fast as they come. */
static bool is_among_expiries(const struct sherd_watch *w, const struct sherd_watch_event *event)
{
    return event->kind == SHERD_WATCH_EXPIRE &&
           sherd_timers_next_us(&w->keys.timers) / 1000 + EXPIRED_BEHIND_MS >
               sherd_now_ms(w->client);
}

/* ---- the next event ---- */

static void check_end(struct sherd_watch *w)
{
    enum sherd_outcome refusal;

    if (w->is_over) return;
    refusal = sherd_watch_streams_refusal(&w->streams);
    if (!sherd_watch_scope_exists(&w->scope))
        w->cause = SHERD_WATCH_DROPPED;
    else if (refusal != SHERD_OK)
        w->cause = refusal == SHERD_DENIED ? SHERD_WATCH_DENIED : SHERD_WATCH_INCOMPATIBLE;
    else if (sherd_nodes_are_mostly_foreign(w->client) && !sherd_watch_hears(w))
        w->cause = SHERD_WATCH_REPLACED;
    else if (sherd_watch_streams_are_rolled_back(&w->streams))
        w->cause = SHERD_WATCH_ROLLED_BACK;
    else
        return;
    w->is_over = true;
}

static int advance(struct sherd_watch *w, struct sherd_watch_event *out)
{
    int rc = 0;

    check_end(w);
    if (w->is_over) {
        *out = (struct sherd_watch_event){.kind = SHERD_WATCH_END, .cause = w->cause};
        return 1;
    }
    sherd_watch_coverage_follow_map(&w->coverage);
    rc = judge_fresh(w);
    /* expire() comes last: it alone does not pause after a wait in vain. */
    if (rc == 0 && !w->resync.has_waited) rc = sherd_watch_resync_list(&w->resync);
    if (rc == 0 && !w->resync.has_waited) rc = ask_about_old(w);
    if (rc == 0 && !w->resync.has_waited) rc = expire(w);
    if (rc == 1) *out = w->keys.event;
    if (rc == 0 && !w->is_ready && sherd_watch_coverage_is_complete(&w->coverage)) {
        w->is_ready = true;
        *out = (struct sherd_watch_event){.kind = SHERD_WATCH_READY};
        return 1;
    }
    if (rc == 0 || (rc == 1 && is_among_expiries(w, out))) sherd_watch_streams_ask(&w->streams);
    return rc;
}

/* ---- the calls ---- */

int sherd_watch_begin(struct sherd_client *c, struct sherd_bytes prefix, struct sherd_watch **out,
                      enum sherd_outcome *outcome)
{
    const struct sherd_map *map = NULL;
    const struct sherd_namespace *ns = NULL;
    struct sherd_watch *w = NULL;
    int rc = prefix.size > SHERD_KEY_MAX
                 ? -EINVAL
                 : sherd_client_wait_for_map(c, sherd_client_timeout_ms(c), &map);

    *out = NULL;
    if (rc < 0) return rc;
    ns = sherd_engine_namespace(sherd_client_engine(c));
    *outcome = map && !ns ? SHERD_NO_NAMESPACE : sherd_engine_map_outcome(sherd_client_engine(c));
    if (*outcome == SHERD_OK && ns && ns->strategy == SHERD_STRATEGY_RAFT)
        *outcome = SHERD_UNSUPPORTED;
    if (*outcome != SHERD_OK) return 0;
    w = calloc(1, sizeof(*w));
    if (!w) return -ENOMEM;
    w->client = c;
    sherd_client_add_watch(c);
    sherd_watch_scope_init(&w->scope, sherd_client_engine(c), prefix);
    sherd_watch_streams_init(&w->streams, &w->scope, &w->coverage, &w->keys);
    rc = sherd_watch_coverage_init(&w->coverage, &w->scope);
    if (rc == 0) rc = sherd_watch_keys_init(&w->keys, &w->scope);
    if (rc < 0) {
        sherd_watch_end(w);
        return rc;
    }
    sherd_watch_resync_init(&w->resync, c, &w->coverage, &w->keys, &w->streams);
    *out = w;
    return 0;
}

int sherd_watch_next(struct sherd_watch *w, int timeout_ms, struct sherd_watch_event *out)
{
    uint64_t end_us =
        timeout_ms < 0 ? UINT64_MAX : sherd_clock_now_us() + (uint64_t)timeout_ms * 1000;
    bool is_last = false;
    int rc = 0;

    w->resync.has_waited = false;
    while ((rc = advance(w, out)) == 0 && !is_last) { /* polls once, if there is no time at all */
        is_last = sherd_clock_now_us() >= end_us;
        rc = sherd_engine_poll(w->scope.engine, is_last ? 0 : POLL_MS);
        if (rc < 0) break;
        if (!is_last) w->resync.has_waited = false; /* the time is up: no second wait */
    }
    return rc;
}

bool sherd_watch_hears(const struct sherd_watch *w)
{
    return sherd_watch_streams_have_quorums(&w->streams);
}

void sherd_watch_end(struct sherd_watch *w)
{
    if (!w) return;
    sherd_client_remove_watch(w->client);
    sherd_watch_resync_fini(&w->resync);
    sherd_watch_streams_fini(&w->streams);
    sherd_watch_keys_fini(&w->keys);
    sherd_watch_coverage_fini(&w->coverage);
    free(w);
}
