#include "client/api/watch/watch_keys.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "client/base/clock.h"
#include "client/engine/listing.h"
#include "client/value/compute.h"

enum {
    FORGET_US = 300000000, /* a key without a value: nothing that comes later can be older */
    EXPIRED_AGAIN_MS = 1000,
};

/* ---- the index ---- */

/* The timer follows the cluster's time, which can leap, so `forget_us` has the last word. */
static void forget_later(struct sherd_watch_keys *keys, struct sherd_watched *k)
{
    k->forget_us = sherd_clock_now_us() + FORGET_US;
    sherd_timers_set(&keys->timers, &k->timer,
                     sherd_engine_time_ms(keys->scope->engine) * 1000 + FORGET_US);
}

static int compare(struct sherd_watched *a, struct sherd_watched *b)
{
    return sherd_listing_compare(a->hash, sherd_watched_key(a), b->hash, sherd_watched_key(b));
}

RB_GENERATE_INTERNAL(sherd_watch_tree, sherd_watched, tree, compare, static __attribute__((unused)))

struct sherd_watched *sherd_watch_keys_above(struct sherd_watch_keys *keys, uint16_t part,
                                             uint64_t hash, struct sherd_bytes key)
{
    struct sherd_watched *at = RB_ROOT(&keys->trees[part]), *above = NULL;

    while (at) {
        if (sherd_listing_compare(hash, key, at->hash, sherd_watched_key(at)) < 0) {
            above = at;
            at = RB_LEFT(at, tree);
        } else {
            at = RB_RIGHT(at, tree);
        }
    }
    return above;
}

struct sherd_watched *sherd_watch_keys_find(struct sherd_watch_keys *keys, uint16_t part,
                                            uint64_t hash, struct sherd_bytes key)
{
    struct sherd_watched *at = RB_ROOT(&keys->trees[part]);

    while (at) {
        int order = sherd_listing_compare(hash, key, at->hash, sherd_watched_key(at));
        if (order == 0) break;
        at = order < 0 ? RB_LEFT(at, tree) : RB_RIGHT(at, tree);
    }
    return at;
}

struct sherd_watched *sherd_watch_keys_add(struct sherd_watch_keys *keys, uint16_t part,
                                           uint64_t hash, struct sherd_bytes key)
{
    struct sherd_watched *k = NULL;

    if (sherd_timers_reserve(&keys->timers, keys->count + 1) < 0) return NULL;
    k = calloc(1, sizeof(*k) + key.size);
    if (!k) return NULL;
    k->hash = hash;
    k->part = part;
    k->key_size = (uint16_t)key.size;
    memcpy(k->key, key.data, key.size);
    RB_INSERT(sherd_watch_tree, &keys->trees[part], k);
    keys->count++;
    forget_later(keys, k);
    return k;
}

static void remove_key(struct sherd_watch_keys *keys, struct sherd_watched *k)
{
    RB_REMOVE(sherd_watch_tree, &keys->trees[k->part], k);
    keys->count--;
    free(k->feed);
    free(k);
}

int sherd_watch_keys_init(struct sherd_watch_keys *keys, const struct sherd_watch_scope *scope)
{
    *keys = (struct sherd_watch_keys){.scope = scope};
    TAILQ_INIT(&keys->fresh);
    TAILQ_INIT(&keys->waiting);
    keys->trees = calloc(scope->part_count, sizeof(*keys->trees));
    return keys->trees ? 0 : -ENOMEM;
}

void sherd_watch_keys_fini(struct sherd_watch_keys *keys)
{
    for (uint16_t i = 0; keys->trees && i < keys->scope->part_count; i++) {
        struct sherd_watched *k;

        while ((k = sherd_watch_keys_above(keys, i, 0, (struct sherd_bytes){"", 0})) != NULL)
            remove_key(keys, k);
    }
    sherd_timers_fini(&keys->timers);
    free(keys->trees);
}

/* ---- events ---- */

static int report(struct sherd_watch_keys *keys, struct sherd_watched *k,
                  enum sherd_watch_kind kind, const struct sherd_watch_state *state)
{
    struct sherd_bytes key = sherd_key_within(sherd_watched_key(k));

    memcpy(keys->event_key, key.data, key.size);
    keys->event = (struct sherd_watch_event){
        .kind = kind,
        .found = state->found || k->has_missed,
        .existing = state->existing,
        .key = {keys->event_key, key.size},
        .version = sherd_version_of(state->mark.version),
        .size = kind == SHERD_WATCH_SET ? state->size : 0,
        .expires_ms = kind == SHERD_WATCH_SET ? state->expires_ms : 0,
    };
    k->has_missed = false;
    return 1;
}

static void set_timer(struct sherd_watch_keys *keys, struct sherd_watched *k, uint64_t expires_ms)
{
    if (!k->exists)
        forget_later(keys, k);
    else if (expires_ms != 0 && expires_ms < UINT64_MAX / 1000)
        sherd_timers_set(&keys->timers, &k->timer, expires_ms * 1000);
    else
        sherd_timers_cancel(&keys->timers, &k->timer);
}

int sherd_watch_keys_take(struct sherd_watch_keys *keys, struct sherd_watched *k,
                          const struct sherd_watch_state *state)
{
    bool existed = k->exists, lost = (state->flags & SHERD_META_LOST) != 0;
    bool evicted = (state->flags & SHERD_META_EVICTED) != 0;
    /* A tombstone that was garbage-collected has no version any more. */
    bool has_version = !sherd_ballot_is_zero(state->mark.version);
    bool follows_another = has_version && !sherd_ballot_is_zero(k->last.version);

    if (has_version && sherd_ballot_compare(state->mark.version, k->last.version) <= 0) return 0;
    if (has_version) k->last = state->mark;
    k->exists = !lost && (state->flags & SHERD_META_TOMBSTONE) == 0;
    k->expires_ms = state->expires_ms;
    set_timer(keys, k, state->expires_ms);
    if (k->exists) return report(keys, k, SHERD_WATCH_SET, state);

    /* A value that came and went is told as gone. Its reports may still be on their way, and will
     * be dropped as old, so a second deletion counts as a sign of one. */
    bool had_value = follows_another || (k->feed && sherd_feed_has_value(k->feed, k->last.version));

    if (!existed && !(state->found && had_value)) {
        k->has_missed = k->has_missed || state->found;
        return 0;
    }
    if (lost) return report(keys, k, SHERD_WATCH_LOSE, state);
    return report(keys, k, evicted ? SHERD_WATCH_EVICT : SHERD_WATCH_DELETE, state);
}

/* ---- feeds ---- */

static void leave_queue(struct sherd_watch_keys *keys, struct sherd_watched *k)
{
    TAILQ_REMOVE(k->is_fresh ? &keys->fresh : &keys->waiting, k, waits);
}

void sherd_watch_keys_freshen(struct sherd_watch_keys *keys, struct sherd_watched *k)
{
    if (!k->feed || k->is_fresh) return;
    if (k->is_queued) leave_queue(keys, k);
    k->is_queued = k->is_fresh = true;
    TAILQ_INSERT_TAIL(&keys->fresh, k, waits);
}

void sherd_watch_keys_defer(struct sherd_watch_keys *keys, struct sherd_watched *k)
{
    leave_queue(keys, k);
    k->is_fresh = false;
    TAILQ_INSERT_TAIL(&keys->waiting, k, waits);
}

static void drop_feed(struct sherd_watch_keys *keys, struct sherd_watched *k)
{
    leave_queue(keys, k);
    k->is_queued = k->is_fresh = false;
    free(k->feed);
    k->feed = NULL;
    keys->feeds--;
}

void sherd_watch_keys_freshen_part(struct sherd_watch_keys *keys, uint16_t part)
{
    struct sherd_watched *k, *next;

    for (k = TAILQ_FIRST(&keys->waiting); k; k = next) {
        next = TAILQ_NEXT(k, waits);
        if (k->part == part) sherd_watch_keys_freshen(keys, k);
    }
}

bool sherd_watch_keys_feed(struct sherd_watch_keys *keys, struct sherd_watched *k, uint8_t slot,
                           const struct sherd_entry *entries, uint8_t count)
{
    if (!k->feed) {
        k->feed = calloc(1, sizeof(*k->feed));
        k->heard_us = sherd_clock_now_us();
        if (!k->feed) return false;
        keys->feeds++;
    }
    sherd_feed_add(k->feed, slot, entries, count);
    sherd_watch_keys_freshen(keys, k);
    return true;
}

int sherd_watch_keys_judge(struct sherd_watch_keys *keys, struct sherd_watched *k, uint32_t covered)
{
    const struct sherd_partition *p = sherd_watch_scope_partition(keys->scope, k->part);
    struct sherd_feed_entry change;
    enum sherd_feed_verdict verdict = sherd_feed_next(k->feed, p, covered, &k->last, &change);

    if (verdict == SHERD_FEED_NEXT) {
        const struct sherd_watch_state state = {
            .mark = {change.ballot, change.version},
            .size = sherd_meta_value_size(&change.meta),
            .expires_ms = change.meta.expires_ms,
            .flags = (uint8_t)change.meta.flags,
        };
        k->heard_us = sherd_clock_now_us();
        return sherd_watch_keys_take(keys, k, &state);
    }
    if (verdict == SHERD_FEED_NONE)
        drop_feed(keys, k);
    else
        sherd_watch_keys_defer(keys, k);
    return 0;
}

/* ---- expiry ---- */

struct sherd_watched *sherd_watch_keys_next_due(struct sherd_watch_keys *keys, uint64_t wall_ms)
{
    struct sherd_timer *timer = NULL;

    while ((timer = sherd_timers_pop(&keys->timers, wall_ms * 1000)) != NULL) {
        struct sherd_watched *k =
            (struct sherd_watched *)((char *)timer - offsetof(struct sherd_watched, timer));

        if (k->exists) {
            sherd_timers_set(&keys->timers, &k->timer, (wall_ms + EXPIRED_AGAIN_MS) * 1000);
            return k;
        }

        uint64_t now_us = sherd_clock_now_us();

        if (k->feed) k->forget_us = now_us + FORGET_US;
        if (now_us < k->forget_us)
            sherd_timers_set(&keys->timers, &k->timer, wall_ms * 1000 + (k->forget_us - now_us));
        else
            remove_key(keys, k);
    }
    return NULL;
}

int sherd_watch_keys_expire(struct sherd_watch_keys *keys, struct sherd_watched *k,
                            struct sherd_feed_mark expired)
{
    const struct sherd_watch_state state = {.mark = expired};

    k->exists = false;
    set_timer(keys, k, 0);
    return report(keys, k, SHERD_WATCH_EXPIRE, &state);
}
