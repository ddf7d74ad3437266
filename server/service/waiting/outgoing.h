/* outgoing.h - the replies of the service, from their first answer until they are sent.
 *
 * A reply leaves once the group of changes that it depends on is durable (store.h), and is dropped
 * if that group is undone. The answers to one message are spread over up to three replies, so that
 * none waits for the disk because of its neighbours. */
#ifndef SHERD_SERVER_SERVICE_WAITING_OUTGOING_H
#define SHERD_SERVER_SERVICE_WAITING_OUTGOING_H

#include <bsd/sys/queue.h>

#include "server/common/unread.h"
#include "server/service/replies.h"

/* Who has sent a request, and where its answer goes. */
struct sherd_caller {
    void *socket;
    zmq_msg_t *identity;
    int connection;
    uint64_t session, incarnation; /* of the message */
    uint64_t credit;               /* that the reply tells; 0: none */
    bool is_local;
};

enum sherd_lane : uint8_t {
    SHERD_LANE_MEMORY,  /* requests that do not use the disk */
    SHERD_LANE_SETTLED, /* reads of what is durable */
    SHERD_LANE_COMMIT,  /* the rest */
};

enum { SHERD_LANES = 3 };

struct sherd_outgoing_reply {
    TAILQ_ENTRY(sherd_outgoing_reply) link;
    struct sherd_router_reply reply;
    uint64_t group; /* its user raises this */
    void *socket;
    zmq_msg_t identity;
    int connection;
    bool is_local;
};

struct sherd_outgoing {
    struct sherd_replies *replies;
    struct sherd_unread *unread; /* set by the owner, as is `held_bytes_max` */

    const struct sherd_caller *sender;
    struct sherd_outgoing_reply *lanes[SHERD_LANES];
    TAILQ_HEAD(sherd_outgoing_list, sherd_outgoing_reply) ready, held, spare;
    size_t ready_count, ready_bytes; /* the bytes of those that go through TCP */
    size_t held_count, held_bytes, spare_count;
    size_t held_bytes_max; /* beyond which reads of shards are put off */
    uint64_t awaited;      /* the last group that a reply has depended on */
};

void sherd_outgoing_init(struct sherd_outgoing *o, struct sherd_replies *replies);
void sherd_outgoing_fini(struct sherd_outgoing *o);

/* Answers to one sender are added between these two. `durable` is the store's. */
static inline void sherd_outgoing_begin(struct sherd_outgoing *o, const struct sherd_caller *sender)
{
    o->sender = sender;
}

void sherd_outgoing_end(struct sherd_outgoing *o, uint64_t durable);

/* Returns null if there is no memory. */
struct sherd_outgoing_reply *sherd_outgoing_lane(struct sherd_outgoing *o, enum sherd_lane lane);

/* Whether the replies to the present sender are large enough to be ended. */
bool sherd_outgoing_is_full(const struct sherd_outgoing *o);

/* Makes up to `most` held replies ready. Returns whether more could be. */
bool sherd_outgoing_release(struct sherd_outgoing *o, uint64_t durable, size_t most);

/* Drops the replies that depend on a later group than this one. */
void sherd_outgoing_drop(struct sherd_outgoing *o, uint64_t durable);

/* Sends those that are ready. Returns whether there were any. */
bool sherd_outgoing_send(struct sherd_outgoing *o);

#endif
