/* sampler.h - one recent survey of the cluster, which all requests of the process share.
 *
 * A helper thread asks the nodes when a request finds the last sample too old, so the load on them
 * does not depend on how many clients poll. It keeps its connections and the nodes' counters from
 * one survey to the next, and ends when nobody has asked for a while. Any server's thread may call
 * these functions. */
#ifndef SHERD_CLIENT_GATEWAY_HTTP_STATE_SAMPLER_H
#define SHERD_CLIENT_GATEWAY_HTTP_STATE_SAMPLER_H

#include "client/gateway/http/server.h"
#include "client/report/moves.h"

/* It does not change. The client in `health` belongs to the helper, so nothing may use it. */
struct http_sample {
    enum sherd_outcome outcome; /* the rest is valid only if this is OK */
    struct report_health health;
    struct report_space spaces[SHERD_NS_MAX];
    size_t space_count;
    enum sherd_outcome rebalance_outcome;
    struct sherd_rebalance rebalance;
    json_t *history;  /* the nodes' answers before this survey */
    json_t *snapshot; /* for a user who may see everything */

    /* For sampler.c. */
    uint64_t ended_ms;
    _Atomic unsigned holders;
};

/* Returns a sample that is recent enough for a request that came at `asked_ms`, by
 * gateway_now_ms(). The caller releases it. NULL: a survey is on its way, so ask again. */
struct http_sample *http_sample_hold(struct http_server *server, uint64_t asked_ms);
void http_sample_release(struct http_sample *sample);

/* Whether http_sample_hold() would return one. */
bool http_sample_is_ready(uint64_t asked_ms);

#endif
