/* access.h - decides whether a connection's user may run a command.
 *
 * Every command passes here before it runs or is queued, also one that a script calls. The rights
 * of a login never change, because it lapses with any change of its user. So EXEC needs to check
 * only that the login still holds.
 *
 * A user's prefix applies to keys as the client names them, in every database. A command without
 * keys is for administrators, unless a flag of command.h says otherwise. */
#ifndef SHERD_CLIENT_GATEWAY_REDIS_ACCESS_H
#define SHERD_CLIENT_GATEWAY_REDIS_ACCESS_H

#include "client/gateway/redis/command.h"

enum { REDIS_DENIAL_SIZE = 160 };

#define REDIS_ERROR_NO_AUTH "NOAUTH Authentication required."

/* The arity of the command must fit. Unless it is allowed, `error` is the text of the reply. */
enum gateway_verdict redis_access_check(const struct redis_call *call,
                                        char error[REDIS_DENIAL_SIZE]);

#endif
