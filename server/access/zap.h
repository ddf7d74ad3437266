/* zap.h - admits the keys of the cluster's users at the CURVE handshake, through czmq's zauth.
 *
 * libzmq asks the ZAP handler of its context (ZeroMQ RFC 27) about each key that a peer has proven
 * to hold. zauth serves only czmq's own context, and the stable API of czmq can neither remove a
 * certificate from a store nor give a store a loader. So a thread of this module is the handler of
 * the server's context, and passes each request on to zauth. When the users have changed, it first
 * replaces zauth with one that has the new keys. No request is lost meanwhile, and each is decided
 * by the users of that moment.
 *
 * A process may have only one at a time. czmq installs no signal handlers and logs nothing. */
#ifndef SHERD_SERVER_ACCESS_ZAP_H
#define SHERD_SERVER_ACCESS_ZAP_H

#include "server/access/users.h"

struct sherd_zap;

/* Call it before a CURVE socket of the context is bound. Returns 0, or a negative errno, logged. */
int sherd_zap_start(void *zmq_context, struct sherd_users *users, struct sherd_zap **out);

/* The thread ends with the context, so call this after zmq_ctx_term(). NULL is allowed. */
void sherd_zap_join(struct sherd_zap *zap);

#endif
