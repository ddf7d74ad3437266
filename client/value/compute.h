/* compute.h - what an operation makes of the value it finds: its goal, and the new value. Pure. */
#ifndef SHERD_CLIENT_VALUE_COMPUTE_H
#define SHERD_CLIENT_VALUE_COMPUTE_H

#include <sherd/sherd.h>

#include "client/value/kinds.h"
#include "coord/operation/operation.h"

static inline struct sherd_ballot sherd_ballot_of(struct sherd_version v)
{
    return (struct sherd_ballot){v.clock, v.client, v.epoch};
}

static inline struct sherd_version sherd_version_of(struct sherd_ballot b)
{
    return (struct sherd_version){b.clock, b.client, b.epoch};
}

/* How an operation of this kind is carried out. */
struct sherd_plan {
    enum sherd_goal goal;
    bool want_value; /* the bytes there are needed to compute the new ones */
    bool ask_all;
    bool is_write;
    bool is_join;  /* the value is `number` bytes in the chunks of the upload `large` */
    bool is_task;  /* of a transaction: `context` points to a struct sherd_transaction_task */
    bool is_known; /* there is such a kind */
};
struct sherd_plan sherd_plan_of(enum sherd_op_kind kind);

/* The chunks of a large value. */
struct sherd_chunks_name {
    uint64_t stamp;    /* 0: the value is not large */
    uint64_t uploader; /* 0: the client that writes the value */
    uint64_t size;
};

/* The value that is there now, and how long new ones last where nothing is said of that (0: for
 * ever). */
struct sherd_current {
    bool exists;
    struct sherd_version version;
    struct sherd_bytes bytes, attributes; /* only with want_value */
    struct sherd_chunks_name chunks;
    uint64_t expires_ms, ttl_ms;
};

/* The value to write, in two parts that follow each other (APPEND: the second is what was added).
 */
struct sherd_new_value {
    struct sherd_bytes head, tail;
    struct sherd_chunks_name chunks; /* in their place */
    struct sherd_bytes attributes;
    bool tombstone;
    uint64_t expires_ms;
    uint64_t kept_until_ms; /* of a tombstone: garbage collection leaves it so long */
    int64_t number;         /* INCREMENT */
    char digits[24];        /* its text: `head` points here */
};

static inline size_t sherd_new_value_size(const struct sherd_new_value *v)
{
    return v->head.size + v->tail.size + v->chunks.size;
}

/* SHERD_OK: *out is the new value, whose parts point into the operation's value, the current bytes
 * and *out itself. Else why there is none: CONFLICT, NOT_FOUND, BAD_VALUE, TOO_BIG.
 * INCREMENT, APPEND and PREPEND keep the value's attributes, and its expiry unless they have one.
 * A value that would have expired already becomes a tombstone. */
enum sherd_outcome sherd_compute(const struct sherd_op *op, const struct sherd_current *current,
                                 uint64_t wall_ms, struct sherd_new_value *out);

#endif
