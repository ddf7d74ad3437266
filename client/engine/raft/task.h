/* task.h - carries out one operation on a key of a Raft namespace.
 *
 * The nodes offer only reads and conditional writes. What an operation makes of a value is decided
 * here by client/value/compute.h, as for any namespace. An operation that needs the old bytes reads
 * them, writes on the condition that their revision is still current, and otherwise starts over.
 * All others take one request. */
#ifndef SHERD_CLIENT_ENGINE_RAFT_TASK_H
#define SHERD_CLIENT_ENGINE_RAFT_TASK_H

#include "client/engine/operations/results.h"
#include "client/engine/raft/relay.h"

/* The owner sets the first group of members and zeroes the rest. */
struct sherd_raft_task {
    struct sherd_relay *relay;
    const struct sherd_op *op;
    struct sherd_bytes key; /* as the nodes know it */
    uint64_t deadline_us;
    uint64_t ttl_ms; /* the rules of its namespace */
    uint32_t value_bytes_max;
    /* Called once, perhaps from sherd_raft_task_start(). It may free the task. */
    void (*done)(struct sherd_raft_task *task, enum sherd_outcome outcome);

    struct sherd_op_yield yield; /* after OK; the owner takes its value */
    struct sherd_exchange exchange;
    uint8_t *made; /* the attributes and the bytes that are being written */
};

void sherd_raft_task_start(struct sherd_raft_task *t);

/* Breaks off what is under way, and frees what the task holds. */
void sherd_raft_task_fini(struct sherd_raft_task *t);

#endif
