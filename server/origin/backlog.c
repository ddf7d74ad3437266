#include "server/origin/backlog.h"

#include <stdlib.h>
#include <sys/param.h>

#include "coord/base/bytes.h"
#include "server/origin/lock.h"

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
    TAILQ_INIT(&unused->fresh.waiting);
    TAILQ_INIT(&unused->failed.waiting);
    return unused;
}

static struct sherd_backlog_queue *queue_of(const struct sherd_backlog_item *item)
{
    return item->has_failed ? &item->lane->failed : &item->lane->fresh;
}

static void set_failed(struct sherd_backlog *b, struct sherd_backlog_item *item, bool has_failed)
{
    b->failed = b->failed - item->has_failed + has_failed;
    item->has_failed = has_failed;
}

static void add_again(struct sherd_backlog *b, struct sherd_backlog_item *item, bool was_found)
{
    item->was_added_again = true;
    item->was_found |= was_found;
    item->was_written |= !was_found;
    if (was_found || item->is_taken || !item->has_failed) return;
    TAILQ_REMOVE(&item->lane->failed.waiting, item, link);
    set_failed(b, item, false);
    item->due_us = 0;
    TAILQ_INSERT_TAIL(&item->lane->fresh.waiting, item, link);
}

bool sherd_backlog_add(struct sherd_backlog *b, const struct sherd_origin_key *key, bool was_found)
{
    size_t bucket = (key->hash >> BUCKET_SHIFT) % SHERD_BACKLOG_BUCKETS;
    struct sherd_backlog_item *item;

    LIST_FOREACH(item, &b->buckets[bucket], bucket_link)
    {
        if (!sherd_origin_key_equals(&item->key, key)) continue;
        add_again(b, item, was_found);
        return true;
    }

    struct sherd_backlog_lane *lane = lane_of(b, key->ns);

    /* The last half is for namespaces that have few keys here, so one outage holds up no other. */
    if (!lane || b->bytes > (lane->count > b->count / 2 ? BYTES_MAX / 2 : BYTES_MAX)) return false;
    item = malloc(bytes_of(key));
    if (!item) return false;
    *item = (struct sherd_backlog_item){.lane = lane, .key = *key, .was_found = was_found};
    sherd_bytes_put(item->name, key->name);
    item->key.name.data = item->name;
    LIST_INSERT_HEAD(&b->buckets[bucket], item, bucket_link);
    TAILQ_INSERT_TAIL(&lane->fresh.waiting, item, link);
    lane->count++;
    b->count++;
    b->bytes += bytes_of(key);
    return true;
}

static struct sherd_backlog_item *first_due(const struct sherd_backlog_queue *q, uint64_t now_us)
{
    struct sherd_backlog_item *item = TAILQ_FIRST(&q->waiting);

    return item && item->due_us <= now_us && !(q->is_failing && q->taken != 0) ? item : nullptr;
}

/* While both queues have work, each gets a worker. */
static struct sherd_backlog_item *next_of(const struct sherd_backlog_lane *lane, uint64_t now_us)
{
    struct sherd_backlog_item *fresh = first_due(&lane->fresh, now_us);
    struct sherd_backlog_item *failed =
        lane->resume_us <= now_us ? first_due(&lane->failed, now_us) : nullptr;

    return failed && (!fresh || lane->failed.taken < lane->fresh.taken) ? failed : fresh;
}

struct sherd_backlog_item *sherd_backlog_take(struct sherd_backlog *b, uint64_t now_us)
{
    struct sherd_backlog_item *item = nullptr;

    for (size_t i = 0; !item && b->count > b->taken && i < SHERD_NAMESPACES_MAX; i++)
        item = next_of(&b->lanes[b->next_lane++ % SHERD_NAMESPACES_MAX], now_us);
    if (!item) return nullptr;
    TAILQ_REMOVE(&queue_of(item)->waiting, item, link);
    item->was_added_again = item->was_written = false;
    item->is_taken = true;
    queue_of(item)->taken++;
    b->taken++;
    return item;
}

void sherd_backlog_give_back(struct sherd_backlog *b, struct sherd_backlog_item *item,
                             enum sherd_outcome outcome, uint64_t now_us)
{
    struct sherd_backlog_lane *lane = item->lane;
    bool is_done = outcome == SHERD_OK || outcome == SHERD_NO_NAMESPACE;
    bool has_failed = !is_done && outcome != SHERD_TIMEOUT && outcome != SHERD_CONFLICT;

    item->is_taken = false;
    queue_of(item)->taken--;
    b->taken--;
    if (has_failed) lane->failed.is_failing = true;
    if (is_done || has_failed) {
        queue_of(item)->is_failing = has_failed;
        if (item->has_failed || lane->pause_ms == 0) {
            lane->pause_ms = is_done ? 0 : MIN(MAX(2 * lane->pause_ms, PAUSE_MS_MIN), PAUSE_MS_MAX);
            lane->resume_us = now_us + lane->pause_ms * UINT64_C(1000);
        }
    }
    set_failed(b, item, !is_done && !item->was_written && (has_failed || item->has_failed));
    if (!is_done || item->was_added_again) {
        item->due_us = outcome == SHERD_TIMEOUT ? now_us + BUSY_PAUSE_US : 0;
        if (outcome == SHERD_UNCERTAIN && item->has_failed) /* its lock lingers */
            item->due_us = now_us + SHERD_LOCK_MARGIN_MS * UINT64_C(1000);
        TAILQ_INSERT_TAIL(&queue_of(item)->waiting, item, link);
        return;
    }
    LIST_REMOVE(item, bucket_link);
    lane->count--;
    b->count--;
    b->bytes -= bytes_of(&item->key);
    free(item);
}
