/* multi.h - a connection's transaction: the keys that it watches and the commands that it queues.
 *
 * EXEC runs all of it as one job. Nothing is held in the cluster before that: WATCH notes the
 * versions of its keys, and the job runs the commands only if they are still the same. */
#ifndef SHERD_CLIENT_GATEWAY_REDIS_MULTI_H
#define SHERD_CLIENT_GATEWAY_REDIS_MULTI_H

#include "client/gateway/redis/command.h"

/* Whether the connection is between MULTI and EXEC. */
bool redis_multi_is_open(struct gateway_connection *connection);

/* Queues a call in an open transaction, and replies. */
void redis_multi_queue(struct redis_call *call);

/* Notes that a command was refused. If a transaction is open, its EXEC will fail. */
void redis_multi_spoil(struct gateway_connection *connection);

/* Notes that a WATCH was refused, so that the next EXEC does not run unguarded. */
void redis_multi_fail_watch(struct redis_call *call);

/* Makes the next EXEC fail if keys are watched. */
void redis_multi_spoil_watches(struct gateway_connection *connection);

/* Discards the transaction and the watches. */
void redis_multi_reset(struct gateway_connection *connection);

#endif
