/* router.h - sherd messages in and out of ROUTER sockets: the only zmq_msg_send and zmq_msg_recv of
 * a server's service and keeper. Belongs to the thread of its socket. Nothing here blocks. */
#ifndef SHERD_SERVER_COMMON_ROUTER_H
#define SHERD_SERVER_COMMON_ROUTER_H

#include <zmq.h>

#include "client/access/credential.h"
#include "coord/wire/wire.h"

/* Messages that may wait for one connection; more are dropped. ZeroMQ learns only by halves that
 * they have left, so only half of it is sure to be free. */
enum { SHERD_ROUTER_SEND_HWM = 1000 };

enum { SHERD_ROUTER_FRAMES_MAX = 4096 };

/* One message as received. Zero it before first use; it may be received into again and again, and
 * keeps its arrays. */
struct sherd_router_message {
    zmq_msg_t identity;        /* of the connection; valid while `open` */
    zmq_msg_t *frames;         /* frame_count of them: envelope and records, then framed shards */
    struct sherd_bytes *views; /* of the frames */
    size_t frame_count, capacity;
    bool open;
};

/* 0, -EAGAIN: nothing there, -EBADMSG: no frames or too many (the message is thrown away),
 * -ENOMEM (likewise), other: the socket is broken. */
int sherd_router_receive(void *socket, struct sherd_router_message *m);
void sherd_router_message_fini(struct sherd_router_message *m);
size_t sherd_router_message_bytes(const struct sherd_router_message *m);

/* Copies the public key with which the sender of `m` passed the handshake. Returns false if there
 * is none, as on inproc. It takes no lock and no system call. The key is proven only on a socket
 * that was bound with a credential: on any other, a peer can claim what it likes. */
bool sherd_router_sender_key(const struct sherd_router_message *m,
                             uint8_t key[SHERD_CURVE_KEY_SIZE]);

/* The descriptor of the connection on which `m` came, or -1 if there is none, as on inproc. */
int sherd_router_connection(const struct sherd_router_message *m);

/* How large a reply may grow by shards (unread.h). Zero means that there is no limit. */
struct sherd_router_allowance {
    bool is_limited;
    bool is_strict; /* otherwise the last answer may pass `bytes` */
    size_t bytes;
};

/* An answer, or another message to one peer, being built. Zero it before first use. */
struct sherd_router_reply {
    struct sherd_writer_buffer buffer; /* malloc'ed; begins with the envelope */
    struct sherd_wire_history history;
    zmq_msg_t *frames; /* framed shards, in order */
    size_t frame_count, frame_capacity, frame_bytes;
    size_t checked_bytes;                    /* of stored shards, for its requests: sent or not */
    uint32_t count;                          /* records */
    struct sherd_router_allowance allowance; /* its owner sets it; it outlasts a new beginning */
};

/* Begins anew: writes the envelope. 0 or -ENOMEM. */
int sherd_router_begin(struct sherd_router_reply *r, const struct sherd_envelope *e);

/* Adds one answer; `framed[i]` (may be NULL) is the frame that holds entry i's shard when that is
 * large: a shared copy is sent. 0, -ENOMEM, -E2BIG (too many records or frames). */
int sherd_router_add_answer(struct sherd_router_reply *r, const struct sherd_answer *a,
                            zmq_msg_t *const *framed);
int sherd_router_add_request(struct sherd_router_reply *r, const struct sherd_request *request);

/* Appends a shared copy of a frame. 0, -ENOMEM or -E2BIG. */
int sherd_router_add_frame(struct sherd_router_reply *r, zmq_msg_t *frame);

/* True if the reply's allowance covers so many more bytes. */
bool sherd_router_reply_allows(const struct sherd_router_reply *r, size_t more);

/* Sends it to `identity` without blocking. 0, -EAGAIN: the peer does not take any more,
 * -EHOSTUNREACH: it is gone (both: the message is dropped), other: the socket is broken. */
int sherd_router_send(void *socket, const zmq_msg_t *identity, struct sherd_router_reply *r);
void sherd_router_reply_fini(struct sherd_router_reply *r);
size_t sherd_router_reply_bytes(const struct sherd_router_reply *r);

/* A ROUTER with the options every server socket has. While `waiting_max` messages of a connection
 * wait here, no more are read from it; 0: no limit. One ends whose peer has not acknowledged what
 * was sent for `stuck_max_ms`; 0: when TCP gives up. With a `credential` it speaks only CURVE, and
 * admits nobody unless the context has a ZAP handler. 0, or negative errno, logged. */
int sherd_router_bind(void *zmq_context, const char *endpoint,
                      const struct sherd_credential *credential, int waiting_max, int stuck_max_ms,
                      void **out);

#endif
