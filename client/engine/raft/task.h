/* task.h - carries out one operation on a key of a Raft namespace.
 *
 * The nodes offer only reads and conditional writes. What an operation makes of a value is decided
 * here by client/value/compute.h, as for any namespace. An operation that needs the old bytes reads
 * them, writes on the condition that their revision is still current, and otherwise starts over.
 * All others take one request, unless that comes late (coord/wire/raft.h). */
#ifndef SHERD_CLIENT_ENGINE_RAFT_TASK_H
#define SHERD_CLIENT_ENGINE_RAFT_TASK_H

#include "client/engine/operations/results.h"
#include "client/engine/raft/relay.h"

/* One operation that is relayed to a node, of this or another kind. The owner sets the first group
 * of members and zeroes the rest. */
struct sherd_task {
    struct sherd_relay *relay;
    void *context; /* of its kind */
    const struct sherd_op *op;
    struct sherd_bytes key; /* as the nodes know it */
    uint64_t deadline_us;
    uint64_t ttl_ms; /* the rules of its namespace */
    uint32_t value_bytes_max;
    /* Called once, perhaps from `start`. It may free the task. */
    void (*done)(struct sherd_task *task, enum sherd_outcome outcome);

    struct sherd_op_yield yield; /* after OK; the owner takes its value */
    struct sherd_op *results;    /* if not NULL, it has the results instead, of any outcome */
    struct sherd_exchange exchange;
    uint8_t *made; /* the attributes and the bytes that are being written */
    bool was_late; /* so its write is conditional on a read, although the operation is not */
};

struct sherd_task_kind {
    size_t size; /* of a task, which begins with a struct sherd_task */
    size_t running_max;
    bool (*supports)(const struct sherd_op *op); /* NULL: any */
    void (*start)(struct sherd_task *task);
    void (*withdraw)(struct sherd_task *task); /* what it runs beside its exchange; may be NULL */
    void (*fini)(struct sherd_task *task); /* breaks off what is under way; frees what it holds */
};

extern const struct sherd_task_kind sherd_raft_task_kind;

#endif
