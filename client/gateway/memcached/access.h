/* access.h - signs a memcached client in, and decides whether its user may make a request.
 *
 * Every request of all three protocols passes here before it is served. A command that is not known
 * here is for administrators. */
#ifndef SHERD_CLIENT_GATEWAY_MEMCACHED_ACCESS_H
#define SHERD_CLIENT_GATEWAY_MEMCACHED_ACCESS_H

#include "client/gateway/core/identity.h"
#include "client/gateway/memcached/request.h"

/* Leaves a request that is allowed, and turns any other into a refusal. A sign-in is done here, and
 * only its reply is left. Returns false if the request has to wait (GATEWAY_SIGN_IN_WAITS). */
bool memcached_access_apply(struct gateway_sign_ins *sign_ins, struct gateway_connection *c,
                            struct gateway_identity *identity, struct memcached_request *r);

/* Refuses a request whatever else is wrong with it. As in memcached, noreply does not hide this. */
void memcached_access_turn_away(struct memcached_request *r, const char *reason);

#endif
