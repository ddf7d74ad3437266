/* protocol.h - what a protocol gives to the gateway, and what it gets.
 *
 * A protocol folder only parses requests and writes replies. It runs requests through jobs.h. If it
 * reads a byte stream itself, connection.h does the buffering, ordering and limits for it. */
#ifndef SHERD_CLIENT_GATEWAY_CORE_PROTOCOL_H
#define SHERD_CLIENT_GATEWAY_CORE_PROTOCOL_H

#include "client/gateway/core/jobs.h"

/* What one thread offers to its protocols. */
struct gateway_thread {
    struct gateway_loop *loop;
    struct gateway_jobs *jobs;
    struct gateway_connections *connections;
    struct gateway_lobby *lobby;
};

struct gateway_protocol {
    const char *name;    /* of its option, and in messages */
    const char *refusal; /* sent to a connection beyond the limit, which is then closed */

    /* Both are optional. They make and free the protocol's state for one thread, in the main thread
     * while that thread does not run. `start` returns NULL after it has logged the reason. */
    void *(*start)(struct gateway_thread *thread);
    void *(*start_tls)(struct gateway_thread *thread); /* if it does TLS itself, for such ports */
    void (*stop)(void *state);

    /* Takes over a new non-blocking socket, which is counted in counters.connections. The protocol
     * subtracts it when it is closed, unless it hands it to gateway_connection_open(). */
    void (*accept)(struct gateway_thread *thread, void *state, int fd);
};

#endif
