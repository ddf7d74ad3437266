/* waiting.h - the queue of operations that were submitted and have not been started.
 *
 * The queue is linked through the callers' operations, so submitting allocates nothing. Deadlines
 * run from submission. Urgent operations go to the head, and all others to the tail. */
#ifndef SHERD_CLIENT_ENGINE_OPERATIONS_WAITING_H
#define SHERD_CLIENT_ENGINE_OPERATIONS_WAITING_H

#include <sherd/sherd.h>

#include "client/value/key_space.h"
#include "coord/map/decision.h"

/* The owner sets the first group of members and zeroes the rest. */
struct sherd_waiting {
    uint32_t timeout_ms; /* of operations that have none of their own */
    size_t key_bytes_max;

    struct sherd_op *first, *last;
    /* Up to this one they are writes that found no place, or urgent: those are at the head, and
     * never passed. NULL: none are. */
    struct sherd_op *passed_last;
    size_t count;
};

/* An operation on a decision record is urgent: it ends a transaction, for which all others may be
 * waiting. */
static inline bool sherd_op_is_urgent(const struct sherd_op *op)
{
    struct sherd_ballot id;

    return !sherd_ns_is_reserved(op->ns) && sherd_decision_parse(op->key, &id);
}

/* Checks an operation and queues it. Returns 0, -EINVAL or -EMSGSIZE. */
int sherd_waiting_add(struct sherd_waiting *w, struct sherd_op *op);

/* `before` is the operation in front of `op`, or NULL if that is the first. */
void sherd_waiting_remove(struct sherd_waiting *w, struct sherd_op *op, struct sherd_op *before);

/* Lets later operations pass this one, which is the first that has not been passed. */
static inline void sherd_waiting_pass(struct sherd_waiting *w, struct sherd_op *op)
{
    w->passed_last = op;
}

/* The operation behind `before`, or the first if that is NULL. Returns NULL at the end. */
struct sherd_op *sherd_waiting_after(const struct sherd_waiting *w, const struct sherd_op *before);

/* The deadline is kept in `size`, so it is valid until the operation's results are written. */
static inline uint64_t sherd_waiting_deadline_us(const struct sherd_op *op) { return op->size; }

/* Marks a queued operation as one that must not be started, by a deadline that no other has. */
static inline void sherd_waiting_withdraw(struct sherd_op *op) { op->size = 0; }
static inline bool sherd_waiting_is_withdrawn(const struct sherd_op *op) { return op->size == 0; }

/* When an operation that is to be counted was submitted; 0 for any other. It is kept in `uploader`,
 * and so is valid as long as the deadline is. */
static inline uint64_t sherd_waiting_counted_from_us(const struct sherd_op *op)
{
    return op->uploader;
}

/* Marks an operation that was just queued as one that is to be counted. */
void sherd_waiting_mark_counted(const struct sherd_waiting *w, struct sherd_op *op);

uint64_t sherd_waiting_timeout_us(const struct sherd_waiting *w, const struct sherd_op *op);

/* True if the operation has more than half of its time left. */
bool sherd_waiting_has_half_left(const struct sherd_waiting *w, const struct sherd_op *op,
                                 uint64_t now_us);

/* True if the queue is empty, or its first operation has more than half of its time left. */
bool sherd_waiting_can_wait(const struct sherd_waiting *w, uint64_t now_us);

#endif
