/* raft_requests.h - hands RAFT requests to the Raft thread, and sends their results later.
 *
 * The thread runs while the candidate finds the cluster's map in etcd (keeper_post.h), and is
 * started anew when the settings for etcd change. Without it each request ends with NO_QUORUM. */
#ifndef SHERD_SERVER_SERVICE_RAFT_REQUESTS_H
#define SHERD_SERVER_SERVICE_RAFT_REQUESTS_H

#include <jansson.h>

#include "client/base/conf.h"
#include "server/common/signals.h"
#include "server/service/relayed/late_reply.h"

/* Set the first group, and zero the rest. */
struct sherd_raft_requests {
    const struct sherd_conf *conf;
    const struct sherd_local_clock *clock;
    const struct sherd_partitions *partitions;
    struct sherd_signals *signals;
    struct sherd_outlet outlet;
    int epoll; /* gets an event without data whenever there are results */

    struct sherd_raft *raft; /* NULL: there is no thread */
    int notice;              /* an eventfd, while there is */
    uint64_t etcd_changes, retry_ms, told_ms;
};

/* Answers all that is under way, so it comes before the router is closed. */
void sherd_raft_requests_fini(struct sherd_raft_requests *q);

/* Takes a RAFT that was admitted, and came in `session` with the message `in`. */
void sherd_raft_requests_serve(struct sherd_raft_requests *q, const struct sherd_request *r,
                               uint64_t session, struct sherd_router_message *in,
                               struct sherd_router_reply *reply);

/* Sends the results that have come, and follows the map and the settings. Call it in each turn.
 * Returns true if it may have used the router. */
bool sherd_raft_requests_step(struct sherd_raft_requests *q);

/* Sets "etcd" in a node's statistics, if this server surveys it. `q` may be NULL. */
void sherd_raft_requests_report(const struct sherd_raft_requests *q, json_t *stats);

#endif
