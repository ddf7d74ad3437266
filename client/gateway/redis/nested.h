/* nested.h - how a script runs commands inside the job of its own command (REDIS_SCRIPT).
 *
 * The job has the keys that the command's plan names. If a nested command needs another key, the
 * job is abandoned, and submitted again with that key too; so the script runs again from its start.
 * Later commands of the connection wait for a script, so they cannot pass it. */
#ifndef SHERD_CLIENT_GATEWAY_REDIS_NESTED_H
#define SHERD_CLIENT_GATEWAY_REDIS_NESTED_H

#include "client/gateway/redis/command.h"

/* Runs `command`, whose arity the caller has checked, and which has none of the flags
 * REDIS_NO_SCRIPT, REDIS_CONTROL and REDIS_ALONE. `client` is the script's own copy of
 * *script->client, which SELECT changes. The arguments need to live only during the call.
 *
 * Returns true after one reply was written to `out`. Returns false if the job is being abandoned:
 * the script must then stop at once, and whatever it replies is dropped. */
bool redis_run_nested(struct redis_call *script, struct redis_client *client,
                      const struct redis_command *command, const struct sherd_bytes *args,
                      size_t count, struct redis_writer *out);

/* Discards all changes of the job, also those of a transaction around the script. The client gets
 * only `error`, which is a string that lives for ever, such as "ERR the script ran too long". */
void redis_abandon(struct redis_call *script, const char *error);

#endif
