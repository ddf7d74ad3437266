#include "client/gateway/core/lanes.h"

#include <bsd/stdlib.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

enum { BUCKETS_MIN = 1024 };

void gateway_lanes_init(struct gateway_lanes *lanes)
{
    *lanes = (struct gateway_lanes){0};
    arc4random_buf(&lanes->seed, sizeof(lanes->seed));
    STAILQ_INIT(&lanes->ready);
}

void gateway_lanes_fini(struct gateway_lanes *lanes) { free(lanes->buckets); }

static struct gateway_lane **bucket_of(const struct gateway_lanes *lanes, uint64_t hash)
{
    return &lanes->buckets[hash & (lanes->bucket_count - 1)];
}

static void insert(struct gateway_lanes *lanes, struct gateway_lane *lane)
{
    struct gateway_lane **bucket = bucket_of(lanes, lane->hash);

    lane->next = *bucket;
    *bucket = lane;
}

/* Without memory the table stays as it is, and its chains grow. */
static void grow(struct gateway_lanes *lanes)
{
    struct gateway_lane **old = lanes->buckets;
    size_t old_count = lanes->bucket_count, count = old ? 2 * old_count : BUCKETS_MIN;
    struct gateway_lane **buckets = calloc(count, sizeof(struct gateway_lane *));

    if (!buckets) return;
    lanes->buckets = buckets;
    lanes->bucket_count = count;
    for (size_t i = 0; old && i < old_count; i++)
        for (struct gateway_lane *lane = old[i], *next; lane; lane = next) {
            next = lane->next;
            insert(lanes, lane);
        }
    free(old);
}

static struct gateway_lane *lane_of(struct gateway_lanes *lanes, const struct gateway_key *key)
{
    uint64_t hash = XXH3_64bits_withSeed(key->key.data, key->key.size, lanes->seed + key->ns);
    struct gateway_lane *lane;

    if (lanes->count >= lanes->bucket_count) grow(lanes);
    if (!lanes->buckets) return NULL;
    for (lane = *bucket_of(lanes, hash); lane; lane = lane->next)
        if (lane->hash == hash && lane->ns == key->ns && lane->key_size == key->key.size &&
            memcmp(lane->key, key->key.data, key->key.size) == 0)
            return lane;
    lane = malloc(sizeof(*lane) + key->key.size);
    if (!lane) return NULL;
    *lane = (struct gateway_lane){.hash = hash, .ns = key->ns, .key_size = key->key.size};
    memcpy(lane->key, key->key.data, key->key.size);
    TAILQ_INIT(&lane->queue);
    insert(lanes, lane);
    lanes->count++;
    return lane;
}

static void remove_lane(struct gateway_lanes *lanes, struct gateway_lane *lane)
{
    struct gateway_lane **at = bucket_of(lanes, lane->hash);

    while (*at != lane)
        at = &(*at)->next;
    *at = lane->next;
    lanes->count--;
    free(lane);
}

static void leave_lane(struct gateway_lanes *lanes, struct gateway_key *key)
{
    bool was_first = TAILQ_FIRST(&key->lane->queue) == key;

    TAILQ_REMOVE(&key->lane->queue, key, link);

    struct gateway_key *first = TAILQ_FIRST(&key->lane->queue);
    if (!first)
        remove_lane(lanes, key->lane);
    else if (was_first && --first->job->lanes_ahead == 0)
        STAILQ_INSERT_TAIL(&lanes->ready, first->job, link);
}

static void leave(struct gateway_lanes *lanes, struct gateway_key *keys, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (keys[i].is_queued) leave_lane(lanes, &keys[i]);
}

void gateway_lanes_leave(struct gateway_lanes *lanes, struct gateway_job *job)
{
    leave(lanes, job->keys, job->key_count);
}

bool gateway_lanes_join(struct gateway_lanes *lanes, struct gateway_job *job)
{
    job->lanes_ahead = job->lane_count = 0;
    for (size_t i = 0; i < job->key_count; i++) {
        struct gateway_key *key = &job->keys[i], *last;

        key->job = job;
        key->lane = lane_of(lanes, key);
        if (!key->lane) {
            leave(lanes, job->keys, i);
            return false;
        }
        last = TAILQ_LAST(&key->lane->queue, gateway_key_list);
        key->is_queued = !last || last->job != job;
        key->index = key->is_queued ? job->lane_count++ : last->index;
        if (!key->is_queued) continue;
        job->lanes_ahead += last != NULL;
        TAILQ_INSERT_TAIL(&key->lane->queue, key, link);
    }
    if (job->lanes_ahead == 0) STAILQ_INSERT_TAIL(&lanes->ready, job, link);
    return true;
}
