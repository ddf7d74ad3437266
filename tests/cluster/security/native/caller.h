/* caller.h - one connection to a server, on which a test sends any request that it likes.
 *
 * It has none of the library's manners: it neither checks nor repeats a request. Everything here
 * fails the running cmocka test if it does not succeed. */
#ifndef SHERD_TESTS_CLUSTER_SECURITY_NATIVE_CALLER_H
#define SHERD_TESTS_CLUSTER_SECURITY_NATIVE_CALLER_H

#include <zmq.h>

#include "client/base/keys.h"
#include "coord/wire/wire.h"

struct caller {
    void *socket, *monitor;
    struct sherd_envelope envelope; /* of the last message that was sent */
    struct sherd_envelope answered; /* of the last one that arrived */
    zmq_msg_t frame;                /* holds the last answer */
};

/* `keys` is NULL for a connection without CURVE. */
void caller_open(struct caller *c, void *zmq_context, const char *endpoint,
                 const struct sherd_keys *keys);
void caller_close(struct caller *c);

/* Waits for the end of the first handshake, and returns whether it succeeded. */
bool caller_is_admitted(struct caller *c);

/* Waits until the server has closed the connection, which it had admitted. Returns whether a
 * request was served meanwhile, and not denied. */
bool caller_await_close(struct caller *c);

/* Sends the request, followed by a PING, so that something is answered in any case. */
void caller_send(struct caller *c, struct sherd_request r);

/* The same, and returns the answer, which is valid until the next call. Its kind is 0 if only the
 * PING was answered. */
struct sherd_answer caller_ask(struct caller *c, struct sherd_request r);

static inline bool is_denial(struct sherd_answer a)
{
    return a.kind == SHERD_NACK && a.reason == SHERD_REASON_DENIED;
}

#endif
