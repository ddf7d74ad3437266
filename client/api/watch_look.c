#include <errno.h>
#include <string.h>

#include "client/api/watch_parts.h"
#include "client/base/clock.h"
#include "client/value/compute.h"

enum {
    AGAIN_US = 20000, /* after a look that came to nothing */
    LOOK_MS = 200,    /* at one key, for which the caller has to wait */
    LOOK_TRIPS = 6,   /* beside that: it may have to read twice, and to finish a write */
};

static bool can_be_read(const struct sherd_watch *w, uint16_t part)
{
    const struct sherd_partition *p = sherd_watch_partition_of(w, part);
    uint8_t reachable = 0;

    for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1)
        reachable += sherd_engine_is_reachable(w->client->engine, p->node[sherd_slots_first(rest)]);
    return p->lost || reachable >= sherd_partition_quorum(p).r;
}

static int look(struct sherd_watch *w, struct sherd_watched *k, struct sherd_watch_state *out)
{
    uint64_t trip_ms = sherd_engine_round_trip_us(w->client->engine) / 1000;
    struct sherd_op op = {.kind = SHERD_OP_LOOK,
                          .ns = w->ns + 1U,
                          .key = sherd_key_within(sherd_watched_key(k)),
                          .timeout_ms = (uint32_t)(LOOK_MS + LOOK_TRIPS * trip_ms),
                          .tell_deletion = true};
    int rc = can_be_read(w, k->part) ? sherd_run(w->client, &op) : -EAGAIN;

    if (rc < 0) return rc;
    k->heard_us = sherd_clock_now_us();
    if (op.outcome != SHERD_OK && op.outcome != SHERD_NOT_FOUND && op.outcome != SHERD_LOST) {
        w->has_waited = true;
        return -EAGAIN;
    }
    *out = (struct sherd_watch_state){
        .size = op.size, .expires_ms = op.result.expires_ms, .found = true};
    out->mark.ballot = out->mark.version = sherd_ballot_of(op.result.version);
    if (op.outcome == SHERD_NOT_FOUND) out->flags = SHERD_META_TOMBSTONE;
    if (op.outcome == SHERD_LOST) out->flags = SHERD_META_LOST;
    return 0;
}

/* What stood before a look that finds no version any more must not be told after it. */
static void skip_up_to(struct sherd_watched *k, struct sherd_feed_mark stood)
{
    if (sherd_ballot_compare(stood.version, k->last.version) > 0) k->last = stood;
}

int sherd_watch_look_at(struct sherd_watch *w, struct sherd_watched *k)
{
    struct sherd_feed_mark stood = k->feed ? sherd_feed_last_stood(k->feed) : k->last;
    struct sherd_watch_state state;
    int rc = look(w, k, &state);

    if (rc < 0) return rc;
    if (sherd_ballot_is_zero(state.mark.version)) skip_up_to(k, stood);
    if (k->feed) k->feed->overflow = false;
    sherd_watch_freshen(w, k);
    return sherd_watch_take(w, k, &state);
}

/* ---- a partition ---- */

static bool needs_look(const struct sherd_watch *w, uint16_t part, const struct sherd_partition *p)
{
    uint64_t looked = w->parts[part].looked;

    if (looked == 0) return true;
    for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1) {
        const struct sherd_watch_stream *s = w->streams[p->node[sherd_slots_first(rest)]];
        if (s && s->position != 0 && s->began > looked) return true;
    }
    return false;
}

/* The next one that needs a look and can have one; part_count: there is none. Goes round, so that
 * none that cannot be looked through now is in the way of others. */
static uint16_t next_part(struct sherd_watch *w)
{
    w->must_check = false;
    for (uint16_t i = 1; i <= w->part_count; i++) {
        uint16_t part = (uint16_t)((w->look.part + i) % w->part_count);
        const struct sherd_partition *p = sherd_watch_partition_of(w, part);
        if (!needs_look(w, part, p)) continue;
        w->must_check = true;
        if (sherd_watch_is_heard(w, p)) return part;
    }
    return w->part_count;
}

static int begin(struct sherd_watch *w)
{
    struct sherd_watch_look *l = &w->look;
    struct sherd_listing_options options = {
        .prefix = {w->prefix, w->prefix_size},
        .passes_late = true,
        .passes_behind = true,
        .timeout_ms = w->client->timeout_ms,
    };
    uint16_t part = next_part(w);
    int rc = 0;

    if (part == w->part_count) {
        l->again_us = sherd_clock_now_us() + AGAIN_US;
        return 0;
    }
    l->part = part;
    l->epoch = sherd_watch_partition_of(w, part)->epoch;
    l->moment = ++w->moment;
    l->hash = l->key_size = 0;
    l->has_key = false;
    l->is_at_end = w->parts[part].is_lost; /* only what is known here can be asked for */
    options.partition = (uint16_t)(w->first + part);
    options.passes_slow = !w->parts[part].has_failed;
    if (!l->is_at_end) rc = sherd_listing_open(w->client->engine, &options, &l->listing);
    l->is_open = rc == 0;
    return rc;
}

static void end(struct sherd_watch *w, bool is_done)
{
    struct sherd_watch_look *l = &w->look;
    struct sherd_watched *k, *next;
    bool was_lost = l->listing == NULL;

    sherd_listing_close(l->listing);
    l->listing = NULL;
    l->is_open = false;
    w->parts[l->part].has_failed = !is_done;
    if (!is_done || l->epoch != sherd_watch_partition_of(w, l->part)->epoch ||
        was_lost != w->parts[l->part].is_lost) {
        l->again_us = sherd_clock_now_us() + AGAIN_US;
        return;
    }
    w->parts[l->part].looked = l->moment;
    w->parts[l->part].is_known = true;
    for (k = TAILQ_FIRST(&w->waiting); k; k = next) {
        next = TAILQ_NEXT(k, waits);
        if (k->part == l->part) sherd_watch_freshen(w, k);
    }
}

static void note_done(struct sherd_watch_look *l, uint64_t hash, struct sherd_bytes key)
{
    l->hash = hash;
    l->key_size = key.size;
    memcpy(l->key, key.data, key.size);
}

/* Whether a value of it was told, or may be about to. */
static bool may_have_value(const struct sherd_watched *k) { return k && (k->exists || k->feed); }

/* A key that the nodes list. */
static int take_listed(struct sherd_watch *w, struct sherd_listed *listed)
{
    const struct sherd_partition *p = sherd_watch_partition_of(w, w->look.part);
    struct sherd_watched *k =
        sherd_watch_index_find(&w->parts[w->look.part].keys, listed->key_hash, listed->key);
    uint64_t wall_ms = sherd_now_ms(w->client);
    struct sherd_watch_state state = {.found = true};
    struct sherd_choice choice;

    if (!sherd_client_is_key(sherd_key_within(listed->key))) return 0;
    sherd_choose(p, &listed->answers, wall_ms, &choice);
    if (choice.verdict == SHERD_CHOICE_COMPLETE) {
        bool is_none = !choice.seen || sherd_meta_is_absent(&choice.seen->meta, wall_ms);
        /* A deletion since the last look: there was a value that was never told. */
        bool is_news = choice.seen && w->parts[w->look.part].is_known;
        if (is_none && !is_news && !may_have_value(k)) return 0;
    }
    if (!k) k = sherd_watch_learn(w, w->look.part, listed->key_hash, listed->key);
    if (!k) return -ENOMEM;
    if (choice.verdict != SHERD_CHOICE_COMPLETE || !choice.seen) return sherd_watch_look_at(w, k);
    state.mark = (struct sherd_feed_mark){choice.seen->ballot, choice.seen->version};
    state.flags = choice.seen->meta.flags;
    if (!may_have_value(k) && sherd_meta_is_absent(&choice.seen->meta, wall_ms))
        state.flags |= SHERD_META_TOMBSTONE; /* it may have expired before the watch began */
    state.size = choice.seen->meta.size;
    state.expires_ms = choice.seen->meta.expires_ms;
    return sherd_watch_take(w, k, &state);
}

/* The next key of what is known or listed, whichever comes first. */
static int step(struct sherd_watch *w)
{
    struct sherd_watch_look *l = &w->look;
    const struct sherd_watch_state lost = {.found = true, .flags = SHERD_META_LOST};
    const struct sherd_bytes last = {l->key, l->key_size};
    struct sherd_watched *known = sherd_watch_index_above(&w->parts[l->part].keys, l->hash, last);

    if (known && (l->is_at_end || sherd_listing_compare(known->hash, sherd_watched_key(known),
                                                        l->at.key_hash, l->at.key) < 0)) {
        note_done(l, known->hash, sherd_watched_key(known));
        if (!may_have_value(known)) return 0; /* it is not listed */
        if (!w->parts[l->part].is_lost) return sherd_watch_look_at(w, known);
        if (known->feed) skip_up_to(known, sherd_feed_last_stood(known->feed));
        return sherd_watch_take(w, known, &lost);
    }
    if (l->is_at_end) {
        end(w, true);
        return 0;
    }
    l->has_key = false;
    note_done(l, l->at.key_hash, l->at.key);
    return take_listed(w, &l->at);
}

static bool can_begin(const struct sherd_watch *w)
{
    return w->must_check && sherd_clock_now_us() >= w->look.again_us;
}

/* As far as the answers that are here go. 1: there is something to tell. */
static int look_through(struct sherd_watch *w)
{
    struct sherd_watch_look *l = &w->look;
    int rc = 0;

    while (rc == 0 && l->is_open && sherd_watch_has_namespace(w)) {
        enum sherd_listing_state state = SHERD_LISTING_KEY;
        if (!l->has_key && !l->is_at_end) state = sherd_listing_next(l->listing, &l->at);
        if (state == SHERD_LISTING_WAIT) return 0;
        if (state == SHERD_LISTING_STALE || state == SHERD_LISTING_FAILED) {
            end(w, false);
            return 0;
        }
        l->is_at_end = l->is_at_end || state == SHERD_LISTING_END;
        l->has_key = !l->is_at_end;
        rc = step(w);
    }
    return rc;
}

int sherd_watch_look_on(struct sherd_watch *w)
{
    struct sherd_watch_look *l = &w->look;
    int rc = 0;

    /* One partition after the other: to wait between them would take longer than to look. */
    while (rc == 0 && (l->is_open || can_begin(w)) && sherd_watch_has_namespace(w)) {
        if (!l->is_open) rc = begin(w);
        if (!l->is_open) break;
        rc = look_through(w);
        if (l->is_open) break; /* an answer is on its way, or something is to be told */
    }
    if (rc < 0) end(w, false); /* what stands there cannot be told now: all of it again */
    return rc == -EAGAIN || rc == -ENOTCONN ? 0 : rc;
}
