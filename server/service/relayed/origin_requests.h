/* origin_requests.h - hands ORIGIN requests to the agent, and sends their results later.
 *
 * The agent is started when the map first has a namespace with an origin. */
#ifndef SHERD_SERVER_SERVICE_RELAYED_ORIGIN_REQUESTS_H
#define SHERD_SERVER_SERVICE_RELAYED_ORIGIN_REQUESTS_H

#include <jansson.h>

#include "client/base/conf.h"
#include "server/access/access.h"
#include "server/meter/meter.h"
#include "server/node/metadata.h"
#include "server/service/relayed/late_reply.h"

/* Set the first group, and zero the rest. */
struct sherd_origin_requests {
    const struct sherd_conf *conf;
    const struct sherd_access *access;
    const struct sherd_local_clock *clock;
    const struct sherd_partitions *partitions;
    const struct sherd_metadata *metadata;
    struct sherd_meter *meter;
    struct sherd_outlet outlet;
    int epoll; /* gets an event without data whenever there are results */

    struct sherd_agent *agent; /* NULL: none was needed yet */
    int notice;                /* an eventfd, while there is */
    uint64_t map_version;      /* that was last looked at */
    uint64_t retry_ms;
    bool has_ended;
};

/* For a server that is about to stop. Returns true while it should go on serving, so that the
 * journals are flushed. */
bool sherd_origin_requests_delay_stop(struct sherd_origin_requests *q);

/* Sends the last answers, so it comes before the router is closed. A request that a slow origin or
 * a missing quorum holds up gets none, as after a crash. It may be called again. */
void sherd_origin_requests_end(struct sherd_origin_requests *q);

/* After that. It waits for those requests, so it comes after the node's data is safe on disk. */
void sherd_origin_requests_fini(struct sherd_origin_requests *q);

/* Takes an ORIGIN that was admitted, and came in `session` with the message `in`. */
void sherd_origin_requests_serve(struct sherd_origin_requests *q, const struct sherd_request *r,
                                 uint64_t session, struct sherd_router_message *in,
                                 struct sherd_router_reply *reply);

/* Sends the results that have come, and follows the map. Call it in each turn. Returns true if it
 * may have used the router. */
bool sherd_origin_requests_step(struct sherd_origin_requests *q);

/* Sets "origin" in a node's statistics. `q` may be NULL. */
void sherd_origin_requests_report(const struct sherd_origin_requests *q, json_t *stats);

#endif
