/* late_reply.h - sends the RESULTs of requests that another thread has carried out. Results for one
 * sender share a message. */
#ifndef SHERD_SERVER_SERVICE_RELAYED_LATE_REPLY_H
#define SHERD_SERVER_SERVICE_RELAYED_LATE_REPLY_H

#include "server/common/sender.h"
#include "server/common/unread.h"
#include "server/service/replies.h"

/* The way to the clients. */
struct sherd_outlet {
    struct sherd_replies *replies;
    struct sherd_counters *counters;
    struct sherd_unread *unread;
    void *router;
};

struct sherd_late_reply {
    const struct sherd_outlet *outlet;
    struct sherd_sender to;
    struct sherd_router_reply reply;
    bool has_begun;
};

/* Of a request that came in `session` with the message `in`. False: its address is too long. */
bool sherd_sender_of(const struct sherd_request *r, uint64_t session,
                     struct sherd_router_message *in, struct sherd_sender *out);

/* Answers a request at once, in the reply to its own message. */
void sherd_outlet_add_result(const struct sherd_outlet *outlet, const struct sherd_request *r,
                             struct sherd_bytes result, struct sherd_router_reply *reply);

void sherd_late_reply_begin(struct sherd_late_reply *late, const struct sherd_outlet *outlet,
                            const struct sherd_sender *to);

/* Whether a result for this sender may be added. The first always may. */
bool sherd_late_reply_takes(const struct sherd_late_reply *late, const struct sherd_sender *to);

/* False, which is counted, if the sender reads too slowly for so many more bytes. */
bool sherd_late_reply_allows(struct sherd_late_reply *late, size_t size);

void sherd_late_reply_add(struct sherd_late_reply *late, const struct sherd_sender *to,
                          struct sherd_bytes result);

/* Also frees it. */
void sherd_late_reply_send(struct sherd_late_reply *late);

#endif
