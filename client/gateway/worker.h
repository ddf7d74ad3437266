/* worker.h - one thread of the gateway: it accepts connections on all listeners, and serves them
 * with a client of its own. */
#ifndef SHERD_CLIENT_GATEWAY_WORKER_H
#define SHERD_CLIENT_GATEWAY_WORKER_H

#include "client/gateway/core/protocol.h"
#include "client/gateway/listener.h"

/* A protocol, and where it is served. */
struct gateway_endpoint {
    const struct gateway_protocol *protocol;
    struct gateway_listener listener;
};

struct gateway_mqtt;
struct gateway_worker;

/* Starts the thread, which also serves `mqtt` unless that is NULL. Returns 0, or a negative errno,
 * which is logged. */
int gateway_worker_start(struct gateway *gateway, const struct gateway_endpoint *endpoints,
                         size_t count, struct gateway_mqtt *mqtt, struct gateway_worker **out);

/* It accepts nothing more, and finishes the requests in flight. */
void gateway_worker_stop(struct gateway_worker *worker);

/* Waits for its end. Returns whether all requests were finished; only then is it freed. */
bool gateway_worker_join(struct gateway_worker *worker);

#endif
