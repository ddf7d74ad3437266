#include "server/origin/backlog.h"

#include <stdlib.h>
#include <sys/param.h>

#include "coord/base/bytes.h"

enum {
    BYTES_MAX = 4 << 20,
    BUSY_PAUSE_US = 100000,
    PAUSE_MS_MIN = 100,
    PAUSE_MS_MAX = 2000,
    BUCKET_SHIFT = 16, /* the low bits of a hash choose the partition */
};

static size_t bytes_of(const struct sherd_origin_key *key)
{
    return sizeof(struct sherd_backlog_item) + key->name.size;
}

void sherd_backlog_fini(struct sherd_backlog *b)
{
    for (size_t i = 0; i < SHERD_BACKLOG_BUCKETS; i++) {
        struct sherd_backlog_item *item = LIST_FIRST(&b->buckets[i]);

        while (item) {
            struct sherd_backlog_item *next = LIST_NEXT(item, bucket_link);

            free(item);
            item = next;
        }
    }
}

static struct sherd_backlog_lane *lane_of(struct sherd_backlog *b, uint16_t ns)
{
    struct sherd_backlog_lane *unused = NULL;

    for (struct sherd_backlog_lane *lane = b->lanes; lane < b->lanes + SHERD_NAMESPACES_MAX;
         lane++) {
        if (lane->count != 0 && lane->ns == ns) return lane;
        if (lane->count == 0 && !unused) unused = lane;
    }
    if (!unused) return NULL;
    *unused = (struct sherd_backlog_lane){.ns = ns};
    TAILQ_INIT(&unused->waiting);
    return unused;
}

bool sherd_backlog_add(struct sherd_backlog *b, const struct sherd_origin_key *key)
{
    size_t bucket = (key->hash >> BUCKET_SHIFT) % SHERD_BACKLOG_BUCKETS;
    struct sherd_backlog_item *item;

    LIST_FOREACH(item, &b->buckets[bucket], bucket_link)
    {
        if (!sherd_origin_key_equals(&item->key, key)) continue;
        item->was_added_again = true;
        return true;
    }

    struct sherd_backlog_lane *lane = lane_of(b, key->ns);

    /* The last half is for namespaces that have few keys here, so one outage holds up no other. */
    if (!lane || b->bytes > (lane->count > b->count / 2 ? BYTES_MAX / 2 : BYTES_MAX)) return false;
    item = malloc(bytes_of(key));
    if (!item) return false;
    *item = (struct sherd_backlog_item){.lane = lane, .key = *key};
    sherd_bytes_put(item->name, key->name);
    item->key.name.data = item->name;
    LIST_INSERT_HEAD(&b->buckets[bucket], item, bucket_link);
    TAILQ_INSERT_TAIL(&lane->waiting, item, link);
    lane->count++;
    b->count++;
    b->bytes += bytes_of(key);
    return true;
}

struct sherd_backlog_item *sherd_backlog_take(struct sherd_backlog *b, uint64_t now_us)
{
    for (size_t i = 0; b->count > b->taken && i < SHERD_NAMESPACES_MAX; i++) {
        struct sherd_backlog_lane *lane = &b->lanes[b->next_lane++ % SHERD_NAMESPACES_MAX];
        struct sherd_backlog_item *item = TAILQ_FIRST(&lane->waiting);

        if (!item || item->due_us > now_us || lane->resume_us > now_us) continue;
        if (lane->pause_ms != 0 && lane->taken != 0) continue; /* one key finds out for all */
        TAILQ_REMOVE(&lane->waiting, item, link);
        item->was_added_again = false;
        lane->taken++;
        b->taken++;
        return item;
    }
    return NULL;
}

void sherd_backlog_give_back(struct sherd_backlog *b, struct sherd_backlog_item *item,
                             enum sherd_outcome outcome, uint64_t now_us)
{
    struct sherd_backlog_lane *lane = item->lane;
    bool is_done = outcome == SHERD_OK || outcome == SHERD_NO_NAMESPACE;
    bool has_failed = !is_done && outcome != SHERD_TIMEOUT && outcome != SHERD_CONFLICT;

    lane->taken--;
    b->taken--;
    if (is_done) lane->pause_ms = 0;
    if (has_failed) lane->pause_ms = MIN(MAX(2 * lane->pause_ms, PAUSE_MS_MIN), PAUSE_MS_MAX);
    if (is_done || has_failed) lane->resume_us = now_us + lane->pause_ms * UINT64_C(1000);
    if (!is_done || item->was_added_again) {
        item->due_us = outcome == SHERD_TIMEOUT ? now_us + BUSY_PAUSE_US : 0;
        TAILQ_INSERT_TAIL(&lane->waiting, item, link);
        return;
    }
    LIST_REMOVE(item, bucket_link);
    lane->count--;
    b->count--;
    b->bytes -= bytes_of(&item->key);
    free(item);
}
