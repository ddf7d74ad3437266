#include "client/api/watch/watch_resync.h"

#include <errno.h>
#include <string.h>

#include "client/api/client.h"
#include "client/base/clock.h"
#include "client/value/compute.h"

enum {
    AGAIN_US = 20000, /* after a listing that came to nothing */
    STAT_MS = 200,    /* for one key, for which the caller has to wait */
    STAT_TRIPS = 6,   /* beside that: it may have to read twice, and to finish a write */
};

void sherd_watch_resync_init(struct sherd_watch_resync *r, struct sherd_client *client,
                             struct sherd_watch_coverage *coverage, struct sherd_watch_keys *keys,
                             const struct sherd_watch_streams *streams)
{
    *r = (struct sherd_watch_resync){.client = client,
                                     .scope = coverage->scope,
                                     .coverage = coverage,
                                     .keys = keys,
                                     .streams = streams};
}

void sherd_watch_resync_fini(struct sherd_watch_resync *r) { sherd_listing_close(r->listing); }

static int take_found(struct sherd_watch_resync *r, struct sherd_watched *k,
                      struct sherd_watch_state state)
{
    state.found = true;
    state.existing = !r->coverage->parts[k->part].is_known;
    return sherd_watch_keys_take(r->keys, k, &state);
}

/* ---- a key ---- */

static bool can_be_read(const struct sherd_watch_resync *r, uint16_t part)
{
    const struct sherd_partition *p = sherd_watch_scope_partition(r->scope, part);
    uint8_t reachable = 0;

    for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1)
        reachable += sherd_engine_is_reachable(r->scope->engine, p->node[sherd_slots_first(rest)]);
    return p->lost || reachable >= sherd_partition_quorum(p).r;
}

static int stat_key(struct sherd_watch_resync *r, struct sherd_watched *k,
                    struct sherd_watch_state *out)
{
    uint64_t trip_ms = sherd_engine_round_trip_us(r->scope->engine) / 1000;
    struct sherd_op op = {.kind = SHERD_OP_LOOK,
                          .ns = r->scope->ns + 1U,
                          .key = sherd_key_within(sherd_watched_key(k)),
                          .timeout_ms = (uint32_t)(STAT_MS + STAT_TRIPS * trip_ms),
                          .tell_deletion = true,
                          .skip_origin = true};
    int rc = can_be_read(r, k->part) ? sherd_client_run_inner(r->client, &op) : -EAGAIN;

    if (rc < 0) return rc;
    k->heard_us = sherd_clock_now_us();
    if (op.outcome != SHERD_OK && op.outcome != SHERD_NOT_FOUND && op.outcome != SHERD_LOST) {
        r->has_waited = true;
        return -EAGAIN;
    }
    *out = (struct sherd_watch_state){.size = op.size, .expires_ms = op.result.expires_ms};
    out->mark.ballot = out->mark.version = sherd_ballot_of(op.result.version);
    if (op.outcome == SHERD_NOT_FOUND) out->flags = SHERD_META_TOMBSTONE;
    if (op.outcome == SHERD_LOST) out->flags = SHERD_META_LOST;
    return 0;
}

/* What stood before a stat that finds no version any more must not be told after it. */
static void skip_up_to(struct sherd_watched *k, struct sherd_feed_mark stood)
{
    if (sherd_ballot_compare(stood.version, k->last.version) > 0) k->last = stood;
}

/* Whether the value that was told last has expired, and a stat finds that it was collected. */
static bool has_expired(const struct sherd_watch_resync *r, const struct sherd_watched *k,
                        const struct sherd_watch_state *state)
{
    return k->exists && !k->feed && k->expires_ms != 0 &&
           k->expires_ms <= sherd_now_ms(r->client) && state->flags == SHERD_META_TOMBSTONE &&
           sherd_ballot_is_zero(state->mark.version);
}

int sherd_watch_resync_stat(struct sherd_watch_resync *r, struct sherd_watched *k)
{
    struct sherd_feed_mark stood = k->feed ? sherd_feed_last_stood(k->feed) : k->last;
    struct sherd_watch_state state;
    int rc = stat_key(r, k, &state);

    if (rc < 0) return rc;

    bool is_blank = sherd_ballot_is_zero(state.mark.version) && state.flags == SHERD_META_TOMBSTONE;

    k->blank_us = is_blank ? sherd_clock_now_us() : 0;
    if (has_expired(r, k, &state)) return sherd_watch_keys_expire(r->keys, k, k->last);
    /* The tombstone was collected, but a node has reported it and its version. */
    if (is_blank && k->feed && sherd_feed_ends_deleted(k->feed) &&
        sherd_ballot_compare(stood.version, k->last.version) > 0)
        state.mark = stood;
    if (sherd_ballot_is_zero(state.mark.version)) skip_up_to(k, stood);
    /* Without a version, a change that was reported during the stat may lie before or after it. */
    if (k->feed)
        k->feed->overflow = is_blank && sherd_ballot_compare(sherd_feed_last_stood(k->feed).ballot,
                                                             stood.ballot) > 0;
    sherd_watch_keys_freshen(r->keys, k);
    return take_found(r, k, state);
}

/* ---- a partition ---- */

static bool needs_listing(const struct sherd_watch_resync *r, uint16_t part,
                          const struct sherd_partition *p)
{
    uint64_t listed = r->coverage->parts[part].listed;

    return listed == 0 || sherd_watch_streams_begun_by(r->streams, p, listed) !=
                              sherd_watch_streams_begun_by(r->streams, p, UINT64_MAX);
}

/* The next partition that needs a listing and can have one, or part_count. It goes round, so that a
 * partition that cannot be listed now does not hold up the others. */
static uint16_t next_part(struct sherd_watch_resync *r)
{
    uint16_t count = r->scope->part_count;

    sherd_watch_coverage_note_gaps(r->coverage, false);
    for (uint16_t i = 1; i <= count; i++) {
        uint16_t part = (uint16_t)((r->coverage->listing.part + i) % count);
        const struct sherd_partition *p = sherd_watch_scope_partition(r->scope, part);

        if (!needs_listing(r, part, p)) continue;
        sherd_watch_coverage_note_gaps(r->coverage, true);
        if (sherd_watch_streams_have_begun(r->streams, p)) return part;
    }
    return count;
}

/* If it fails, the caller ends the listing. */
static int begin(struct sherd_watch_resync *r)
{
    struct sherd_listing_options options = {
        .prefix = sherd_watch_scope_prefix(r->scope),
        .passes_late = true,
        .passes_behind = true,
        .timeout_ms = sherd_client_timeout_ms(r->client),
    };
    uint16_t part = next_part(r);

    if (part == r->scope->part_count) {
        r->again_us = sherd_clock_now_us() + AGAIN_US;
        return 0;
    }
    sherd_watch_coverage_begin_listing(r->coverage, part);
    r->hash = r->key_size = 0;
    r->has_key = false;
    r->is_at_end = r->coverage->parts[part].is_lost; /* only what is known here can be asked for */
    options.partition = (uint16_t)(r->scope->first + part);
    options.passes_slow = !r->coverage->parts[part].has_failed;
    return r->is_at_end ? 0 : sherd_listing_open(r->scope->engine, &options, &r->listing);
}

static void end(struct sherd_watch_resync *r, bool is_done)
{
    bool was_lost = r->listing == NULL;

    sherd_listing_close(r->listing);
    r->listing = NULL;
    if (sherd_watch_coverage_end_listing(r->coverage, is_done, was_lost))
        sherd_watch_keys_freshen_part(r->keys, r->coverage->listing.part);
    else
        r->again_us = sherd_clock_now_us() + AGAIN_US;
}

static void note_done(struct sherd_watch_resync *r, uint64_t hash, struct sherd_bytes key)
{
    r->hash = hash;
    r->key_size = key.size;
    memcpy(r->key, key.data, key.size);
}

/* Whether a value of it was told, or may be about to. */
static bool may_have_value(const struct sherd_watched *k) { return k && (k->exists || k->feed); }

/* A key that the nodes list. */
static int take_listed(struct sherd_watch_resync *r, struct sherd_listed *listed)
{
    uint16_t part = r->coverage->listing.part;
    const struct sherd_partition *p = sherd_watch_scope_partition(r->scope, part);
    struct sherd_watched *k = sherd_watch_keys_find(r->keys, part, listed->key_hash, listed->key);
    uint64_t wall_ms = sherd_now_ms(r->client);
    struct sherd_watch_state state = {0};
    struct sherd_choice choice;

    if (!sherd_client_is_key(sherd_key_within(listed->key))) return 0;
    sherd_choose(p, &listed->answers, wall_ms, &choice);
    if (choice.verdict == SHERD_CHOICE_COMPLETE) {
        bool is_none = !choice.seen || sherd_meta_is_absent(&choice.seen->meta, wall_ms);
        /* A deletion since the last listing: there was a value that was never told. */
        bool is_news = choice.seen && r->coverage->parts[part].is_known;
        if (is_none && !is_news && !may_have_value(k)) return 0;
    }
    if (!k) k = sherd_watch_keys_add(r->keys, part, listed->key_hash, listed->key);
    if (!k) return -ENOMEM;
    if (choice.verdict != SHERD_CHOICE_COMPLETE || !choice.seen)
        return sherd_watch_resync_stat(r, k);
    state.mark = (struct sherd_feed_mark){choice.seen->ballot, choice.seen->version};
    state.flags = (uint8_t)choice.seen->meta.flags;
    if (!may_have_value(k) && sherd_meta_is_absent(&choice.seen->meta, wall_ms))
        state.flags |= SHERD_META_TOMBSTONE; /* it may have expired before the watch began */
    state.size = sherd_meta_value_size(&choice.seen->meta);
    state.expires_ms = choice.seen->meta.expires_ms;
    return take_found(r, k, state);
}

/* The next key of what is known or listed, whichever comes first. */
static int step(struct sherd_watch_resync *r)
{
    uint16_t part = r->coverage->listing.part;
    const struct sherd_watch_state lost = {.flags = SHERD_META_LOST};
    const struct sherd_bytes last = {r->key, r->key_size};
    struct sherd_watched *known = sherd_watch_keys_above(r->keys, part, r->hash, last);

    if (known && (r->is_at_end || sherd_listing_compare(known->hash, sherd_watched_key(known),
                                                        r->at.key_hash, r->at.key) < 0)) {
        note_done(r, known->hash, sherd_watched_key(known));
        if (!may_have_value(known)) return 0; /* it is not listed */
        if (!r->coverage->parts[part].is_lost) return sherd_watch_resync_stat(r, known);
        if (known->feed) skip_up_to(known, sherd_feed_last_stood(known->feed));
        return take_found(r, known, lost);
    }
    if (r->is_at_end) {
        end(r, true);
        return 0;
    }
    r->has_key = false;
    note_done(r, r->at.key_hash, r->at.key);
    return take_listed(r, &r->at);
}

static bool is_listing(const struct sherd_watch_resync *r) { return r->coverage->listing.is_open; }

static bool can_begin(const struct sherd_watch_resync *r)
{
    return r->coverage->may_have_gaps && sherd_clock_now_us() >= r->again_us;
}

/* As far as the answers that are here go. 1: there is something to tell. */
static int list_part(struct sherd_watch_resync *r)
{
    int rc = 0;

    while (rc == 0 && is_listing(r) && sherd_watch_scope_exists(r->scope)) {
        enum sherd_listing_state state = SHERD_LISTING_KEY;
        if (!r->has_key && !r->is_at_end) state = sherd_listing_next(r->listing, &r->at);
        if (state == SHERD_LISTING_WAIT) return 0;
        if (state == SHERD_LISTING_STALE || state == SHERD_LISTING_FAILED) {
            end(r, false);
            return 0;
        }
        r->is_at_end = r->is_at_end || state == SHERD_LISTING_END;
        r->has_key = !r->is_at_end;
        rc = step(r);
    }
    return rc;
}

int sherd_watch_resync_list(struct sherd_watch_resync *r)
{
    int rc = 0;

    /* One partition after the other: to wait between them would take longer than to list. */
    while (rc == 0 && (is_listing(r) || can_begin(r)) && sherd_watch_scope_exists(r->scope)) {
        if (!is_listing(r)) rc = begin(r);
        if (rc < 0 || !is_listing(r)) break;
        rc = list_part(r);
        if (is_listing(r)) break; /* an answer is on its way, or something is to be told */
    }
    if (rc < 0) end(r, false); /* what stands there cannot be told now: all of it again */
    return rc == -EAGAIN || rc == -ENOTCONN ? 0 : rc;
}
