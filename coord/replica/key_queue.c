#include "coord/replica/key_queue.h"

#include <string.h>

enum state { BEHIND, UNTOLD, HAS_TURN };

enum { WAIT_MS_MAX = 60000 };

static size_t bucket_of(uint64_t key_hash) { return key_hash % SHERD_KEY_QUEUE_BUCKETS; }

/* The index of the key's first place from `from` on, or q->count. */
static size_t find_key(const struct sherd_key_queue *q, uint64_t key_hash, size_t from)
{
    if (q->in_bucket[bucket_of(key_hash)] == 0) return q->count;
    while (from < q->count && q->places[from].key_hash != key_hash)
        from++;
    return from;
}

/* Marks the places at the front of the key's queue whose turn has come. */
static void advance(struct sherd_key_queue *q, uint64_t key_hash)
{
    size_t at = find_key(q, key_hash, 0);

    for (unsigned ahead = 0; at < q->count && ahead < SHERD_TURN_SHARERS_MAX; ahead++) {
        struct sherd_place *place = &q->places[at];

        if (ahead > 0 && !place->shares) return;
        if (place->state == BEHIND) {
            place->state = UNTOLD;
            q->untold++;
        }
        if (!place->shares) return;
        at = find_key(q, key_hash, at + 1);
    }
}

static void remove_at(struct sherd_key_queue *q, size_t at)
{
    uint64_t key_hash = q->places[at].key_hash;

    q->count--;
    q->in_bucket[bucket_of(key_hash)]--;
    if (q->places[at].state == UNTOLD) q->untold--;
    memmove(&q->places[at], &q->places[at + 1], (q->count - at) * sizeof(q->places[0]));
    advance(q, key_hash);
}

static void leave(struct sherd_key_queue *q, const struct sherd_request *r)
{
    for (size_t i = find_key(q, r->key_hash, 0); i < q->count;
         i = find_key(q, r->key_hash, i + 1)) {
        if (q->places[i].client != r->ballot.client || q->places[i].operation != r->ballot.clock)
            continue;
        remove_at(q, i);
        return;
    }
}

bool sherd_key_queue_serve(struct sherd_key_queue *q, const struct sherd_request *r,
                           const struct sherd_place_address *from, uint64_t now_ms)
{
    leave(q, r);
    if (r->since == 0) return true;
    if (q->count == q->capacity) return false;
    q->places[q->count++] = (struct sherd_place){
        .key_hash = r->key_hash,
        .client = r->ballot.client,
        .operation = r->ballot.clock,
        .id = r->id,
        .end_ms = now_ms + (r->since < WAIT_MS_MAX ? r->since : WAIT_MS_MAX),
        .address = *from,
        .slot = r->slot,
        .shares = (r->flags & SHERD_SHARES_TURN) != 0,
    };
    q->in_bucket[bucket_of(r->key_hash)]++;
    advance(q, r->key_hash);
    return true;
}

static void sweep(struct sherd_key_queue *q, uint64_t now_ms)
{
    q->swept_ms = now_ms;
    for (size_t i = q->count; i-- > 0;)
        if (q->places[i].end_ms <= now_ms) remove_at(q, i);
}

const struct sherd_place *sherd_key_queue_next(struct sherd_key_queue *q, uint64_t now_ms)
{
    struct sherd_place *place = q->places;

    if (now_ms != q->swept_ms) sweep(q, now_ms);
    if (q->untold == 0) return NULL;
    while (place->state != UNTOLD)
        place++;
    q->untold--;
    place->state = HAS_TURN;
    place->end_ms = now_ms + SHERD_TURN_MS;
    return place;
}

void sherd_key_queue_skip(struct sherd_key_queue *q, const struct sherd_place *place)
{
    remove_at(q, (size_t)(place - q->places));
}

uint8_t sherd_key_queue_flags(const struct sherd_key_queue *q, uint64_t key_hash, uint64_t client)
{
    for (size_t i = find_key(q, key_hash, 0); i < q->count; i = find_key(q, key_hash, i + 1)) {
        const struct sherd_place *place = &q->places[i];

        if (place->client != client && (place->state == BEHIND || !place->shares))
            return SHERD_ANSWER_QUEUE;
    }
    return 0;
}
