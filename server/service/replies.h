/* replies.h - builds the messages in which the service answers, and stamps them with the node's
 * incarnation, map version and clock. What cannot be answered is counted. Nothing is sent here. */
#ifndef SHERD_SERVER_SERVICE_REPLIES_H
#define SHERD_SERVER_SERVICE_REPLIES_H

#include "coord/replica/partition.h"
#include "server/common/router.h"
#include "server/node/counters.h"
#include "server/node/local_clock.h"

struct sherd_replies {
    const struct sherd_partitions *partitions;
    struct sherd_local_clock *clock;
    struct sherd_counters *counters;
    const bool
        *is_waiting; /* then the request in hand is parked, and gets no answer; may be null */
};

/* Begins a message of answers. False: no memory. */
bool sherd_replies_begin(struct sherd_replies *replies, struct sherd_router_reply *reply,
                         uint64_t session, uint64_t credit);

/* Adds the answer to a request, if its sender waits for one. `framed` is as in router.h. Shards
 * that pass a strict allowance are not sent: `a` becomes a NACK, on which the reader asks again. */
void sherd_replies_add(struct sherd_replies *replies, const struct sherd_request *r,
                       struct sherd_answer *a, zmq_msg_t *const *framed,
                       struct sherd_router_reply *reply);

/* Adds an answer that has only a kind and a reason. */
void sherd_replies_add_small(struct sherd_replies *replies, const struct sherd_request *r,
                             enum sherd_message_kind kind, enum sherd_reason reason,
                             struct sherd_router_reply *reply);

#endif
