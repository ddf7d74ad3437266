/* meter.h - the bodies of a METER request and of its RESULT (docs/formats.md).
 *
 * The accountant sends each node the budgets of the tenants, and the node answers with what it has
 * counted. Counters only grow within one start of a node, so a lost answer loses nothing. Byte-time
 * is that of shards, in byte-milliseconds. A malformed request gets a NACK with BAD. */
#ifndef SHERD_COORD_WIRE_METER_H
#define SHERD_COORD_WIRE_METER_H

#include <sherd/base.h>

#include "coord/base/limits.h"

__extension__ typedef unsigned __int128 sherd_meter_byte_ms;

enum {
    /* A node sees only its shard of an operation, so it counts its part of one: a write among all
     * holders, and a read among a read quorum. So many parts make one operation. */
    SHERD_METER_PARTS = 720720,
    SHERD_METER_BUDGETS_MAX = SHERD_NAMESPACES_MAX, /* only tenants with a namespace need one */
    SHERD_METER_REQUEST_BYTES_MAX = 19 + 42 * SHERD_METER_BUDGETS_MAX,
    SHERD_METER_RESULT_BYTES_MAX = 18 + 85 * SHERD_NAMESPACES_MAX,
};

/* What one tenant may spend, in all of its namespaces together. The price of a write is
 * `price_write`, plus the byte-time of all of its shards if it has a TTL. */
struct sherd_meter_budget {
    uint16_t tenant;
    /* All of the tenant's available credit; 0 if it is in debt. A write ends with NO_CREDIT if this
     * is 0, or less than the whole prices of that write and of those that the node has accepted
     * since the reading `basis`. If all prices are 0, nothing is refused. */
    uint64_t credit;
    /* This node's part of the credit. Once its own shards have cost more, writes wait for the next
     * budget. That bounds the overdraft when there are more nodes than shards of a value. */
    uint64_t share;
    uint64_t price_mib_hour, price_read, price_write;
};

/* The numbers are wire format. */
enum sherd_meter_mode {
    SHERD_METER_READ,   /* only answer; the node keeps its budgets */
    SHERD_METER_BUDGET, /* replace all budgets. The writes of a tenant without one wait */
    SHERD_METER_OFF,    /* accounting is off: refuse nothing, until the node starts again */
};

struct sherd_meter_request {
    uint8_t mode;
    /* `start` and `number` of this node's newest result that the credits take into account, or 0.
     */
    uint64_t start, basis;
    uint16_t count;
    struct sherd_meter_budget budgets[SHERD_METER_BUDGETS_MAX];
};

/* Of one namespace. Without a tenant only `held` and `bytes` are counted. Shards count on the
 * voters of their partition, so the copy of a rebuild or a move does not. */
struct sherd_meter_reading {
    uint16_t ns, tenant;
    /* The node is still counting what it holds, after its start or the namespace's assignment. The
     * levels are unknown and 0: keep those of the reading before. */
    bool is_counting;

    /* Counters since the node's start. They go on when the namespace changes its tenant. */
    uint64_t writes, reads, deletes; /* in SHERD_METER_PARTS */
    sherd_meter_byte_ms held;        /* by shards without a TTL */
    sherd_meter_byte_ms held_ttl;    /* by shards with one, until they expired */

    /* Levels. */
    uint64_t bytes;             /* of all shards, also of expired ones that are not freed yet */
    sherd_meter_byte_ms future; /* the sum of bytes x time left, over the shards with a TTL */
};

struct sherd_meter_result {
    uint64_t start;  /* random and not 0; another one means that the counters began at 0 again */
    uint64_t number; /* of this result within that start, from 1 */
    uint16_t count;  /* one for each namespace of the node's map; a dropped one has none */
    struct sherd_meter_reading readings[SHERD_NAMESPACES_MAX];
};

/* The encoders return the size of the body, and the decoders 0 or -EBADMSG. */
size_t sherd_meter_request_encode(const struct sherd_meter_request *r,
                                  uint8_t out[SHERD_METER_REQUEST_BYTES_MAX]);
int sherd_meter_request_decode(struct sherd_bytes body, struct sherd_meter_request *out);

size_t sherd_meter_result_encode(const struct sherd_meter_result *r,
                                 uint8_t out[SHERD_METER_RESULT_BYTES_MAX]);
int sherd_meter_result_decode(struct sherd_bytes body, struct sherd_meter_result *out);

#endif
