#include "client/api/walk.h"

#include <string.h>

#include "client/base/clock.h"

enum { AGAIN_US = 20000, NEWER_MAP_US = 100000 };

static const struct sherd_map *map_of(const struct sherd_walk *w)
{
    return sherd_engine_map(sherd_client_engine(w->client));
}

void sherd_walk_fini(struct sherd_walk *w)
{
    sherd_listing_close(w->listing);
    w->listing = NULL;
}

static enum sherd_walk_state end(struct sherd_walk *w, enum sherd_outcome outcome)
{
    sherd_walk_fini(w);
    w->outcome = outcome;
    return SHERD_WALK_END;
}

static int open_listing(struct sherd_walk *w)
{
    const struct sherd_listing_options options = {
        .partition = w->partition,
        .what = w->what,
        .after = {w->last, w->last_size},
        .from_hash = w->from_hash,
        .prefix = w->prefix,
        .with_passed = true,
        .passes_late = true,
 /* A lock may be on one node alone. */
        .passes_slow = !w->has_failed && w->what == SHERD_LIST_KEYS,
        .passes_behind = w->what == SHERD_LIST_KEYS,
        .timeout_ms = sherd_client_timeout_ms(w->client),
    };
    int rc = sherd_listing_open(sherd_client_engine(w->client), &options, &w->listing);

    if (rc == 0) sherd_listing_ask(w->listing, w->first_records);
    w->first_records = 0;
    return rc;
}

void sherd_walk_prefetch(struct sherd_walk *w)
{
    const struct sherd_partition *p = sherd_map_partition(map_of(w), w->partition);

    /* A failure comes up again when the walk has its turn. */
    if (!w->listing && p->k != 0 && !p->lost) (void)open_listing(w);
}

/* Gives nodes the time to come back, or a newer map the time to arrive. */
static enum sherd_walk_state pause_for(struct sherd_walk *w, uint64_t pause_us)
{
    w->pause_end_us = sherd_clock_now_us() + pause_us;
    w->pause_map = map_of(w)->version;
    return SHERD_WALK_WAIT;
}

static bool is_pausing(const struct sherd_walk *w)
{
    return w->pause_map == map_of(w)->version && sherd_clock_now_us() < w->pause_end_us;
}

/* A loss may have been accepted since the map was made, and a client that asks none of the
 * partition's nodes is not told so. */
static enum sherd_walk_state meet_loss(struct sherd_walk *w)
{
    if (!w->has_looked) pause_for(w, NEWER_MAP_US);
    w->has_looked = true;
    if (!is_pausing(w)) return end(w, SHERD_LOST);
    sherd_engine_refresh(sherd_client_engine(w->client));
    return SHERD_WALK_WAIT;
}

static uint64_t waited_us(struct sherd_walk *w)
{
    uint64_t now_us = sherd_clock_now_us();

    if (w->waiting_us == 0) w->waiting_us = now_us;
    return now_us - w->waiting_us;
}

/* One page may take all of its time because of one node; the listing after it does without. */
static enum sherd_walk_state break_off(struct sherd_walk *w)
{
    enum sherd_outcome refusal = sherd_engine_read_refusal(
        sherd_client_engine(w->client), sherd_map_partition(map_of(w), w->partition));

    if (refusal != SHERD_OK) return end(w, refusal);
    /* The first listing may have done without slow nodes that would serve it. */
    if (w->has_failed && sherd_listing_is_denied(w->listing)) return end(w, SHERD_DENIED);
    if (waited_us(w) > sherd_client_timeout_ms(w->client) * UINT64_C(2000))
        return end(w, SHERD_NO_QUORUM);
    sherd_walk_fini(w);
    w->has_failed = true;
    return pause_for(w, AGAIN_US);
}

enum sherd_walk_state sherd_walk_next(struct sherd_walk *w, struct sherd_listed *out)
{
    if (!w->listing) {
        const struct sherd_partition *p = sherd_map_partition(map_of(w), w->partition);

        if (p->k == 0) return end(w, SHERD_NO_NAMESPACE);
        if (p->lost) return meet_loss(w);
        if (is_pausing(w)) return SHERD_WALK_WAIT;
        if (open_listing(w) < 0) return end(w, SHERD_NO_MEMORY);
    }

    enum sherd_listing_state state = sherd_listing_next(w->listing, out);

    if (state == SHERD_LISTING_END) return end(w, SHERD_OK);
    if (state == SHERD_LISTING_WAIT) {
        (void)waited_us(w);
        return SHERD_WALK_WAIT;
    }
    /* Nobody goes back behind a key that was taken, so none before it may be missing. */
    if (state != SHERD_LISTING_KEY || !sherd_listing_is_whole(w->listing)) return break_off(w);
    w->last_size = out->key.size;
    memcpy(w->last, out->key.data, out->key.size);
    sherd_walk_resume(w);
    return SHERD_WALK_KEY;
}
