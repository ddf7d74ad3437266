/* key_queue.h - clients that compete for a key, in the order of their arrival (PROTOCOL 3.5). Pure.
 *
 * The first client of each key has the turn. It keeps the turn until it leaves the queue, or for
 * SHERD_TURN_MS. A turn is only a hint that keeps writers from spoiling each other's rounds: the
 * node serves requests alike with and without one, so nothing here affects safety.
 *
 * A few plain sets get along, and finish sooner together than one after the other. So neighbours at
 * the front of a queue have their turns at once if they all offer to share. */
#ifndef SHERD_COORD_REPLICA_KEY_QUEUE_H
#define SHERD_COORD_REPLICA_KEY_QUEUE_H

#include "coord/wire/message.h"

enum {
    SHERD_TURN_MS = 100,
    SHERD_TURN_SHARERS_MAX = 4,
    SHERD_PLACE_ADDRESS_MAX = 16,
    SHERD_KEY_QUEUE_BUCKETS = 256,
};

/* Where the answer to a QUEUE goes. It means nothing to the queue. */
struct sherd_place_address {
    uint64_t session;
    uint8_t size, bytes[SHERD_PLACE_ADDRESS_MAX];
};

struct sherd_place {
    uint64_t key_hash;
    uint64_t client, operation; /* the client and the clock of the request's ballot */
    uint64_t id;                /* of the request */
    uint64_t end_ms;            /* when its client stops waiting, or its turn ends */
    struct sherd_place_address address;
    uint8_t slot;
    uint8_t state;
    bool shares;
};

/* Set `places` and `capacity`, and zero the rest. The places need not be initialized. */
struct sherd_key_queue {
    struct sherd_place *places; /* of all keys, the oldest first */
    uint16_t capacity;
    uint16_t count, untold;
    uint64_t swept_ms;
    uint16_t in_bucket[SHERD_KEY_QUEUE_BUCKETS]; /* so that most keys need no search */
};

/* Carries out a QUEUE, by which a client joins or leaves. Returns false if there is no place for
 * it; the owner then answers at once with NACK(full). */
bool sherd_key_queue_serve(struct sherd_key_queue *q, const struct sherd_request *r,
                           const struct sherd_place_address *from, uint64_t now_ms);

/* Returns a place whose turn has come, or NULL. The owner answers its request with ACK. Call it
 * after requests, and at least every SHERD_TURN_MS. The place is valid until the queue changes. */
const struct sherd_place *sherd_key_queue_next(struct sherd_key_queue *q, uint64_t now_ms);

/* Gives the turn to the next client, because this one could not be told. */
void sherd_key_queue_skip(struct sherd_key_queue *q, const struct sherd_place *place);

/* Returns SHERD_ANSWER_QUEUE if another client waits for a turn on the key or has one to itself,
 * and otherwise 0. */
uint8_t sherd_key_queue_flags(const struct sherd_key_queue *q, uint64_t key_hash, uint64_t client);

#endif
