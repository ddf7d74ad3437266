/* watch.c - sherd_watch_*: every change of the keys that begin with a prefix. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "client/api/nodes.h"
#include "client/api/watch_parts.h"
#include "client/base/clock.h"
#include "client/value/compute.h"

enum {
    POLL_MS = 10,
    DOUBT_US = 3000000, /* what nodes cannot tell among them is asked for after so long */
    CHECK_US = 200000,
    FORGET_MS = 300000, /* a key without a value: nothing that comes later can be older */
    EXPIRED_AGAIN_MS = 1000,
    EXPIRED_BEHIND_MS = 30000,
};

bool sherd_watch_has_namespace(const struct sherd_watch *w)
{
    const struct sherd_namespace *ns = sherd_engine_namespace(w->client->engine);

    return ns && ns->id == w->ns && ns->first == w->first && ns->partitions == w->part_count;
}

const struct sherd_partition *sherd_watch_partition_of(const struct sherd_watch *w, uint16_t part)
{
    return sherd_map_partition(sherd_engine_map(w->client->engine), (uint32_t)w->first + part);
}

struct sherd_watched *sherd_watch_learn(struct sherd_watch *w, uint16_t part, uint64_t hash,
                                        struct sherd_bytes key)
{
    struct sherd_watched *k = NULL;

    if (sherd_timers_reserve(&w->timers, w->keys + 1) < 0) return NULL;
    k = sherd_watch_index_add(&w->parts[part].keys, hash, key);
    if (!k) return NULL;
    k->part = part;
    w->keys++;
    sherd_timers_set(&w->timers, &k->timer, (sherd_now_ms(w->client) + FORGET_MS) * 1000);
    return k;
}

/* ---- telling ---- */

static int tell(struct sherd_watch *w, struct sherd_watched *k, enum sherd_watch_kind kind,
                const struct sherd_watch_state *state)
{
    struct sherd_bytes key = sherd_key_within(sherd_watched_key(k));

    memcpy(w->told_key, key.data, key.size);
    *w->out = (struct sherd_watch_event){
        .kind = kind,
        .found = state->found || k->has_missed,
        .existing = state->found && !w->parts[k->part].is_known,
        .key = {w->told_key, key.size},
        .version = sherd_version_of(state->mark.version),
        .size = kind == SHERD_WATCH_SET ? state->size : 0,
        .expires_ms = kind == SHERD_WATCH_SET ? state->expires_ms : 0,
    };
    k->has_missed = false;
    return 1;
}

static void set_timer(struct sherd_watch *w, struct sherd_watched *k, uint64_t expires_ms)
{
    uint64_t forget_ms = sherd_now_ms(w->client) + FORGET_MS;

    if (!k->exists)
        sherd_timers_set(&w->timers, &k->timer, forget_ms * 1000);
    else if (expires_ms != 0 && expires_ms < UINT64_MAX / 1000)
        sherd_timers_set(&w->timers, &k->timer, expires_ms * 1000);
    else
        sherd_timers_cancel(&w->timers, &k->timer);
}

int sherd_watch_take(struct sherd_watch *w, struct sherd_watched *k,
                     const struct sherd_watch_state *state)
{
    bool existed = k->exists, lost = (state->flags & SHERD_META_LOST) != 0;
    bool evicted = (state->flags & SHERD_META_EVICTED) != 0;

    if (sherd_ballot_compare(state->mark.version, k->last.version) <= 0 &&
        !sherd_ballot_is_zero(state->mark.version))
        return 0;
    /* A tombstone that was forgotten has no version any more. */
    if (!sherd_ballot_is_zero(state->mark.version)) k->last = state->mark;
    k->exists = !lost && (state->flags & SHERD_META_TOMBSTONE) == 0;
    set_timer(w, k, state->expires_ms);
    if (k->exists) return tell(w, k, SHERD_WATCH_SET, state);
    /* A value that came and went is told as gone, if it is known that there was one. */
    if (!existed && !(state->found && k->feed && sherd_feed_has_value(k->feed, k->last.version))) {
        k->has_missed = k->has_missed || state->found;
        return 0;
    }
    if (lost) return tell(w, k, SHERD_WATCH_LOSE, state);
    return tell(w, k, evicted ? SHERD_WATCH_EVICT : SHERD_WATCH_DELETE, state);
}

/* ---- what waits ---- */

static void leave_queue(struct sherd_watch *w, struct sherd_watched *k)
{
    TAILQ_REMOVE(k->is_fresh ? &w->fresh : &w->waiting, k, waits);
}

void sherd_watch_freshen(struct sherd_watch *w, struct sherd_watched *k)
{
    if (!k->feed || k->is_fresh) return;
    if (k->is_queued) leave_queue(w, k);
    k->is_queued = k->is_fresh = true;
    TAILQ_INSERT_TAIL(&w->fresh, k, waits);
}

static void wait_at_end(struct sherd_watch *w, struct sherd_watched *k)
{
    leave_queue(w, k);
    k->is_fresh = false;
    TAILQ_INSERT_TAIL(&w->waiting, k, waits);
}

static void drop_feed(struct sherd_watch *w, struct sherd_watched *k)
{
    leave_queue(w, k);
    k->is_queued = k->is_fresh = false;
    free(k->feed);
    k->feed = NULL;
    w->feeds--;
}

static int judge(struct sherd_watch *w, struct sherd_watched *k)
{
    const struct sherd_partition *p = sherd_watch_partition_of(w, k->part);
    uint64_t looked = w->parts[k->part].looked;
    struct sherd_feed_entry change;
    enum sherd_feed_verdict verdict = SHERD_FEED_WAIT;

    if (looked != 0)
        verdict =
            sherd_feed_next(k->feed, p, sherd_watch_told_slots(w, p, looked), &k->last, &change);
    if (verdict == SHERD_FEED_NEXT) {
        const struct sherd_watch_state state = {
            .mark = {change.ballot, change.version},
            .size = change.meta.size,
            .expires_ms = change.meta.expires_ms,
            .flags = change.meta.flags,
        };
        k->heard_us = sherd_clock_now_us();
        return sherd_watch_take(w, k, &state);
    }
    if (verdict == SHERD_FEED_NONE) {
        drop_feed(w, k);
        return 0;
    }
    wait_at_end(w, k);
    return 0;
}

static int judge_fresh(struct sherd_watch *w)
{
    struct sherd_watched *k;
    int rc = 0;

    while (rc == 0 && (k = TAILQ_FIRST(&w->fresh)) != NULL)
        rc = judge(w, k);
    return rc;
}

/* Nobody may ever tell more about them. */
static int ask_about_old(struct sherd_watch *w)
{
    uint64_t now_us = sherd_clock_now_us();
    struct sherd_watched *k;

    if (now_us < w->check_us) return 0;
    TAILQ_FOREACH(k, &w->waiting, waits)
    {
        /* What did not fit is not said again: to wait for more is in vain. */
        uint64_t wait_us = k->feed->overflow ? CHECK_US : DOUBT_US;
        int rc;
        if (w->parts[k->part].looked == 0 || now_us - k->heard_us < wait_us) continue;
        k->heard_us = now_us; /* if it cannot be told now: later */
        rc = sherd_watch_look_at(w, k);
        if (w->has_waited) w->check_us = sherd_clock_now_us() + CHECK_US; /* expiry has a turn */
        if (rc == -EAGAIN && !k->is_fresh) wait_at_end(w, k);
        return rc == -EAGAIN ? 0 : rc; /* the queue has changed */
    }
    w->check_us = now_us + CHECK_US;
    return 0;
}

/* ---- time ---- */

/* Unless it was renewed in time, which may not have been heard of yet: only a look tells. */
static int expire_one(struct sherd_watch *w, struct sherd_watched *k, uint64_t wall_ms)
{
    const struct sherd_watch_state state = {.mark = k->last};
    int rc = 0;

    sherd_timers_set(&w->timers, &k->timer, (wall_ms + EXPIRED_AGAIN_MS) * 1000);
    rc = sherd_watch_look_at(w, k);
    if (rc != 0) return rc;
    k->exists = false;
    set_timer(w, k, 0);
    return tell(w, k, SHERD_WATCH_EXPIRE, &state);
}

static int expire(struct sherd_watch *w)
{
    uint64_t wall_ms = sherd_now_ms(w->client);
    struct sherd_timer *timer = NULL;
    int rc = 0;

    while (rc == 0 && (timer = sherd_timers_pop(&w->timers, wall_ms * 1000)) != NULL) {
        struct sherd_watched *k =
            (struct sherd_watched *)((char *)timer - offsetof(struct sherd_watched, timer));
        if (k->exists) {
            rc = expire_one(w, k, wall_ms);
            if (rc == -EAGAIN && !w->has_waited) rc = 0;
        } else if (k->feed) {
            set_timer(w, k, 0);
        } else {
            sherd_watch_index_remove(&w->parts[k->part].keys, k);
            w->keys--;
        }
    }
    return rc == -EAGAIN ? 0 : rc; /* so may the others: later */
}

/* They may go on for minutes, and changes are not to wait for that. But those bring more keys, so
 * they do wait where expiries cannot be told as fast as they come. */
static bool is_among_expiries(const struct sherd_watch *w, int rc)
{
    return rc == 1 && w->out->kind == SHERD_WATCH_EXPIRE &&
           sherd_timers_next_us(&w->timers) / 1000 + EXPIRED_BEHIND_MS > sherd_now_ms(w->client);
}

/* ---- the map ---- */

static void check_end(struct sherd_watch *w)
{
    if (w->is_over) return;
    if (!sherd_watch_has_namespace(w))
        w->cause = SHERD_WATCH_DROPPED;
    else if (sherd_nodes_are_mostly_foreign(w->client) && !sherd_watch_hears(w))
        w->cause = SHERD_WATCH_REPLACED;
    else if (sherd_watch_is_rolled_back(w))
        w->cause = SHERD_WATCH_ROLLED_BACK;
    else
        return;
    w->is_over = true;
}

/* What a partition's nodes say holds for one epoch. */
static void follow_map(struct sherd_watch *w)
{
    const struct sherd_map *map = sherd_engine_map(w->client->engine);

    if (map->version == w->map_version) return;
    w->map_version = map->version;
    for (uint16_t i = 0; i < w->part_count; i++) {
        const struct sherd_partition *p = sherd_watch_partition_of(w, i);
        struct sherd_watch_partition *part = &w->parts[i];
        if (part->epoch != p->epoch || part->is_lost != (p->lost != 0)) part->looked = 0;
        part->epoch = p->epoch;
        part->is_lost = p->lost != 0;
    }
    w->must_check = true;
}

static int tell_whether_ready(struct sherd_watch *w)
{
    if (w->is_ready || w->must_check || w->look.is_open) return 0;
    w->is_ready = true;
    *w->out = (struct sherd_watch_event){.kind = SHERD_WATCH_READY};
    return 1;
}

static int advance(struct sherd_watch *w)
{
    int rc = 0;

    check_end(w);
    if (w->is_over) {
        *w->out = (struct sherd_watch_event){.kind = SHERD_WATCH_END, .cause = w->cause};
        return 1;
    }
    follow_map(w);
    rc = judge_fresh(w);
    /* expire() comes last: it alone does not pause after a wait in vain. */
    if (rc == 0 && !w->has_waited) rc = sherd_watch_look_on(w);
    if (rc == 0 && !w->has_waited) rc = ask_about_old(w);
    if (rc == 0 && !w->has_waited) rc = expire(w);
    if (rc == 0) rc = tell_whether_ready(w);
    if (rc == 0 || is_among_expiries(w, rc)) sherd_watch_ask(w);
    return rc;
}

/* ---- the calls ---- */

int sherd_watch_begin(struct sherd_client *c, struct sherd_bytes prefix, struct sherd_watch **out,
                      enum sherd_outcome *outcome)
{
    const struct sherd_map *map = NULL;
    const struct sherd_namespace *ns = NULL;
    struct sherd_watch *w = NULL;
    int rc =
        prefix.size > SHERD_KEY_MAX ? -EINVAL : sherd_client_wait_for_map(c, c->timeout_ms, &map);

    *out = NULL;
    if (rc < 0) return rc;
    ns = sherd_engine_namespace(c->engine);
    *outcome = !map ? SHERD_NO_CLUSTER : !ns ? SHERD_NO_NAMESPACE : SHERD_OK;
    if (*outcome != SHERD_OK) return 0;
    w = calloc(1, sizeof(*w));
    if (!w) return -ENOMEM;
    w->client = c;
    w->ns = ns->id;
    w->first = ns->first;
    w->part_count = ns->partitions;
    w->prefix_size = sherd_key_in(ns->id, prefix, w->prefix);
    TAILQ_INIT(&w->fresh);
    TAILQ_INIT(&w->waiting);
    w->parts = calloc(ns->partitions, sizeof(*w->parts));
    if (!w->parts) {
        free(w);
        return -ENOMEM;
    }
    c->watches++;
    *out = w;
    return 0;
}

int sherd_watch_next(struct sherd_watch *w, int timeout_ms, struct sherd_watch_event *out)
{
    uint64_t end_us =
        timeout_ms < 0 ? UINT64_MAX : sherd_clock_now_us() + (uint64_t)timeout_ms * 1000;
    bool is_last = false;
    int rc = 0;

    w->out = out;
    w->has_waited = false;
    while ((rc = advance(w)) == 0 && !is_last) { /* polls once, if there is no time at all */
        is_last = sherd_clock_now_us() >= end_us;
        rc = sherd_engine_poll(w->client->engine, is_last ? 0 : POLL_MS);
        if (rc < 0) break;
        if (!is_last) w->has_waited = false; /* the time is up: no second wait */
    }
    return rc;
}

void sherd_watch_end(struct sherd_watch *w)
{
    if (!w) return;
    w->client->watches--;
    sherd_listing_close(w->look.listing);
    for (uint16_t i = 0; i < SHERD_NODES_MAX; i++) {
        if (w->streams[i]) sherd_engine_cancel(w->client->engine, w->streams[i]);
        free(w->streams[i]);
    }
    for (uint16_t i = 0; i < w->part_count; i++) {
        struct sherd_watched *k;
        while ((k = sherd_watch_index_above(&w->parts[i].keys, 0, (struct sherd_bytes){"", 0})) !=
               NULL)
            sherd_watch_index_remove(&w->parts[i].keys, k);
    }
    sherd_timers_fini(&w->timers);
    free(w->parts);
    free(w);
}
