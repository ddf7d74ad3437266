/* queue.h - keys to look at later: a bounded FIFO of (due time, partition, hash of the key,
 * ballot).
 *
 * Keys themselves are not copied: two keys with one hash are both looked at, which does no harm. */
#ifndef SHERD_SERVER_NODE_QUEUE_H
#define SHERD_SERVER_NODE_QUEUE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "coord/base/ballot.h"

struct sherd_queue_item {
    uint64_t due_ms; /* monotonic */
    uint64_t hash;
    struct sherd_ballot ballot; /* of the entry that is meant; zero: whatever is there */
    uint16_t partition;
    bool is_again; /* it was due before, and is not done with */
};

/* Zero it, set count_max. */
struct sherd_queue {
    struct sherd_queue_item *items;
    size_t first, count, capacity, count_max;
};

/* False: full, or no memory; then nothing was added. */
bool sherd_queue_push(struct sherd_queue *q, struct sherd_queue_item item);
/* 0 is the oldest; `nth` is less than the count. Valid until the queue changes. */
const struct sherd_queue_item *sherd_queue_at(const struct sherd_queue *q, size_t nth);
/* The oldest item if it is due. */
bool sherd_queue_pop_due(struct sherd_queue *q, uint64_t now_ms, struct sherd_queue_item *out);
void sherd_queue_fini(struct sherd_queue *q);

#endif
