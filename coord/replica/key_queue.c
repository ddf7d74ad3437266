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

static void move_to_front(struct sherd_key_queue *q, struct sherd_place *place)
{
    place->state = UNTOLD;
    q->untold++;
}

static void remove_at(struct sherd_key_queue *q, size_t at)
{
    uint64_t key_hash = q->places[at].key_hash;
    uint8_t state = q->places[at].state;

    q->count--;
    q->in_bucket[bucket_of(key_hash)]--;
    if (state == UNTOLD) q->untold--;
    memmove(&q->places[at], &q->places[at + 1], (q->count - at) * sizeof(q->places[0]));
    if (state == BEHIND) return;

    size_t next = find_key(q, key_hash, at);

    if (next < q->count) move_to_front(q, &q->places[next]);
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

    bool is_first = find_key(q, r->key_hash, 0) == q->count;
    struct sherd_place *place = &q->places[q->count++];

    *place = (struct sherd_place){
        .key_hash = r->key_hash,
        .client = r->ballot.client,
        .operation = r->ballot.clock,
        .id = r->id,
        .end_ms = now_ms + (r->since < WAIT_MS_MAX ? r->since : WAIT_MS_MAX),
        .address = *from,
        .slot = r->slot,
    };
    q->in_bucket[bucket_of(r->key_hash)]++;
    if (is_first) move_to_front(q, place);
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
    for (size_t i = find_key(q, key_hash, 0); i < q->count; i = find_key(q, key_hash, i + 1))
        if (q->places[i].client != client) return SHERD_ANSWER_QUEUE;
    return 0;
}
