#include "client/api/walk.h"

#include <string.h>

#include "client/base/clock.h"

enum { POLL_MS = 100, AGAIN_MS = 20, NEWER_MS = 100 };

void sherd_walk_end(struct sherd_walk *w, enum sherd_outcome outcome)
{
    w->outcome = outcome;
    w->is_over = true;
}

static int take(struct sherd_walk *w, uint16_t partition, const struct sherd_listed *key)
{
    const struct sherd_partition *p =
        sherd_map_partition(sherd_engine_map(sherd_client_engine(w->client)), partition);
    int rc = 0;

    w->last_size = key->key.size;
    memcpy(w->last, key->key.data, key->key.size);
    if (key->answers.count > 0) rc = w->take(w, p, key);
    w->progress_us = sherd_clock_now_us(); /* however long the caller took */
    return rc;
}

/* One page may take all of its time because of one node; the listing after it does without. */
static bool is_out_of_time(const struct sherd_walk *w)
{
    return sherd_clock_now_us() - w->progress_us >
           sherd_client_timeout_ms(w->client) * UINT64_C(2000);
}

/* One listing. *again: it could not be brought to its end. */
static int list(struct sherd_walk *w, struct sherd_listing *l, uint16_t partition, bool *again)
{
    struct sherd_engine *e = sherd_client_engine(w->client);
    struct sherd_listed key;
    int rc = 0;

    *again = false;
    while (rc >= 0 && !w->is_over) {
        enum sherd_listing_state state = sherd_listing_next(l, &key);
        /* Nobody goes back behind a key that was taken: so none before it may be missing. */
        if (state == SHERD_LISTING_KEY && sherd_listing_is_whole(l)) {
            rc = take(w, partition, &key);
        } else if (state == SHERD_LISTING_WAIT) {
            rc = sherd_engine_poll(e, POLL_MS);
        } else {
            *again = state != SHERD_LISTING_END;
            break;
        }
    }
    return rc < 0 ? rc : 0;
}

static int list_once(struct sherd_walk *w, uint16_t partition, bool is_first, bool *again)
{
    const struct sherd_listing_options options = {
        .partition = partition,
        .what = w->what,
        .after = {w->last, w->last_size},
        .prefix = w->prefix,
        .with_passed = true,
        .passes_late = true,
        .passes_slow = is_first && w->what == SHERD_LIST_KEYS, /* a lock may be on one node alone */
        .passes_behind = w->what == SHERD_LIST_KEYS,
        .timeout_ms = sherd_client_timeout_ms(w->client),
    };
    struct sherd_listing *l = NULL;
    int rc = sherd_listing_open(sherd_client_engine(w->client), &options, &l);

    if (rc == 0) sherd_listing_ask(l, w->first_records);
    w->first_records = 0;
    if (rc == 0) rc = list(w, l, partition, again);
    sherd_listing_close(l);
    return rc;
}

/* A loss may have been accepted since the map was made, and who asks none of the partition's nodes
 * is not told so. */
static int look_for_newer_map(struct sherd_walk *w)
{
    struct sherd_engine *e = sherd_client_engine(w->client);
    uint64_t version = sherd_engine_map(e)->version;
    uint64_t end_us = sherd_clock_now_us() + NEWER_MS * UINT64_C(1000);
    int rc = 0;

    w->has_looked = true;
    while (rc >= 0 && sherd_engine_map(e)->version == version && sherd_clock_now_us() < end_us) {
        sherd_engine_refresh(e);
        rc = sherd_engine_poll(e, AGAIN_MS);
    }
    return rc;
}

int sherd_walk_partition(struct sherd_walk *w, uint16_t partition)
{
    struct sherd_engine *e = sherd_client_engine(w->client);
    bool again = true, is_first = true;
    int rc = 0;

    w->progress_us = sherd_clock_now_us();
    while (again && rc >= 0 && !w->is_over) {
        const struct sherd_partition *p = sherd_map_partition(sherd_engine_map(e), partition);
        if (p->k == 0) {
            sherd_walk_end(w, SHERD_NO_NAMESPACE);
            break;
        }
        if (p->lost && !w->has_looked) {
            rc = look_for_newer_map(w);
            continue;
        }
        if (p->lost) {
            w->outcome = SHERD_LOST; /* the others are walked through nevertheless */
            break;
        }
        rc = list_once(w, partition, is_first, &again);
        is_first = false;
        if (!again || rc < 0) break;
        if (is_out_of_time(w)) sherd_walk_end(w, SHERD_NO_QUORUM);
        rc = sherd_engine_poll(e, AGAIN_MS); /* nodes come back, or a newer map comes */
    }
    w->last_size = 0;
    return rc < 0 ? rc : 0;
}
