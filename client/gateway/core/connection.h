/* connection.h - a client's byte stream: requests in, replies out in the order of the requests.
 *
 * Requests of one connection run concurrently, up to GATEWAY_PIPELINE_MAX. The connection stops
 * reading while that many run or while its client does not take its replies, and closes at the
 * limits of limits.h. An idle connection holds no buffer. */
#ifndef SHERD_CLIENT_GATEWAY_CORE_CONNECTION_H
#define SHERD_CLIENT_GATEWAY_CORE_CONNECTION_H

#include "client/gateway/core/buffer.h"
#include "client/gateway/core/protocol.h"
#include "client/gateway/core/users.h"

struct gateway_connection;

struct gateway_stream {
    size_t session_size; /* of the protocol's state for one connection, which begins all zero */

    /* Handles the first request in `input`, and returns its size. Returns 0 if it is not complete:
     * it is then called again with the same bytes and more, maybe at another address, and should
     * remember how far it has looked. It also returns 0 after gateway_connection_pause(). The bytes
     * are valid only during the call. */
    size_t (*feed)(struct gateway_connection *c, struct sherd_bytes input);

    /* Optional: frees what the session holds, once the socket is closed and all replies ended. */
    void (*close)(struct gateway_connection *c);

    /* Who has signed in. The connection is closed within a second once that login lapses. */
    const struct gateway_login *(*login_of)(struct gateway_connection *c);

    /* An error reply that is sent before the connection is closed for a limit. */
    void (*refuse)(struct gateway_connection *c, struct gateway_buffer *out, const char *why);
};

/* A place in the order of replies. The protocol fills `bytes`, which may stay empty. */
struct gateway_reply {
    struct gateway_buffer bytes;
    struct gateway_connection *connection;
    const char *kind; /* of its request, for gateway_reply_count() */

    /* For connection.c. */
    bool is_ended;
    size_t request_bytes;
    uint64_t began_us;
    STAILQ_ENTRY(gateway_reply) link;
};

/* All connections of one thread. NULL: no memory. */
struct gateway_connections *gateway_connections_new(struct gateway_loop *loop);
void gateway_connections_free(struct gateway_connections *all);

/* For gateway_protocol.accept. `state` is the protocol's for this thread. */
void gateway_connection_open(struct gateway_thread *thread, const struct gateway_stream *stream,
                             void *state, int fd);

void *gateway_connection_session(struct gateway_connection *c);
void *gateway_connection_state(const struct gateway_connection *c);
struct gateway_thread *gateway_connection_thread(const struct gateway_connection *c);
struct gateway_sender *gateway_connection_sender(struct gateway_connection *c);

/* Takes the next place. `request_size` zeroed bytes come with it, for the protocol's own request
 * and the copies of its arguments; see gateway_reply_request(). NULL: there is no memory, and the
 * connection will be closed. The connection and its session live until every reply has ended. */
struct gateway_reply *gateway_reply_new(struct gateway_connection *c, size_t request_size);
void *gateway_reply_request(struct gateway_reply *reply);
/* Counts its request in the metrics, in the gateway's namespace. `kind` must have been set. */
void gateway_reply_count(const struct gateway_reply *reply, const char *protocol,
                         enum sherd_outcome outcome);
/* The reply is complete, and must not be used any more; nor may its request. */
void gateway_reply_end(struct gateway_reply *reply);

/* The client has signed in. Until then, on a gateway with users, it is in the lobby (lobby.h). */
void gateway_connection_admit(struct gateway_connection *c);

/* Whether every reply so far has ended. */
bool gateway_connection_is_idle(const struct gateway_connection *c);

/* Whether long work that only reads should stop: the socket is closed, or the client has ended its
 * side and nothing has moved for 2 s. A client that has only ended its side may still wait for the
 * reply, but TCP does not tell it from one that has gone. */
bool gateway_connection_is_deserted(const struct gateway_connection *c);

/* `feed` is not called again until every reply so far has ended. A request that must run alone
 * calls this and returns 0 unless the connection is idle; and calls it again after taking its
 * reply. */
void gateway_connection_pause(struct gateway_connection *c);

/* Nothing more is read. The connection closes once the replies so far are sent. */
void gateway_connection_end(struct gateway_connection *c);

/* The protocol holds so many more bytes for this client beside its replies, such as a queued
 * transaction; or fewer. Returns false, and counts nothing, beyond GATEWAY_BUFFERED_BYTES_MAX. What
 * is left is subtracted when the connection closes. */
bool gateway_connection_hold(struct gateway_connection *c, int64_t bytes);

#endif
