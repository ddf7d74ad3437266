/* contention.h - what a node keeps in memory for keys that several clients write at once: the
 * history that answers RECALL, and the queues that QUEUE joins (PROTOCOL 3.5 and 3.6).
 *
 * The rules are in coord/replica. This module gives them their memory, and tells a waiting client
 * when its turn has come. */
#ifndef SHERD_SERVER_SERVICE_CONTENTION_H
#define SHERD_SERVER_SERVICE_CONTENTION_H

#include "coord/replica/history.h"
#include "coord/replica/key_queue.h"
#include "server/service/replies.h"

enum { SHERD_HISTORY_PROPOSALS = 2048, SHERD_QUEUE_PLACES = 2048 };

struct sherd_contention {
    const struct sherd_local_clock *clock;
    struct sherd_replies *replies;

    struct sherd_history history;
    struct sherd_key_queue queue;
    struct sherd_proposal proposals[SHERD_HISTORY_PROPOSALS];
    struct sherd_place places[SHERD_QUEUE_PLACES];
};

/* The arrays are left untouched, so they take no memory until keys are contended. */
void sherd_contention_init(struct sherd_contention *c, const struct sherd_local_clock *clock,
                           struct sherd_replies *replies);

/* Carries out a QUEUE that came in `session`, over the connection `identity`. */
void sherd_contention_queue(struct sherd_contention *c, const struct sherd_request *r,
                            uint64_t session, zmq_msg_t *identity,
                            struct sherd_router_reply *reply);

/* Tells the clients whose turn has come. Returns true if it may have used `router`. */
bool sherd_contention_hand_out_turns(struct sherd_contention *c, void *router);

#endif
