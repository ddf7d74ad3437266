/* statement.h - a command with its own copy of its arguments, and its keys as sherd names them.
 *
 * A statement is one block of memory, which its owner provides. */
#ifndef SHERD_CLIENT_GATEWAY_REDIS_STATEMENT_H
#define SHERD_CLIENT_GATEWAY_REDIS_STATEMENT_H

#include "client/gateway/redis/command.h"

struct redis_statement {
    const struct redis_command *command;
    struct sherd_bytes *args;
    size_t count, key_count;
    STAILQ_ENTRY(redis_statement) link; /* for the owner */
    struct gateway_key keys[];
};

/* Finds the keys among arguments whose number fits the command. Returns NULL, or the error with
 * which the command is refused for its keys. */
const char *redis_statement_plan(const struct redis_command *command,
                                 const struct sherd_bytes *args, size_t count, unsigned database,
                                 struct redis_plan *out);

/* A key as the client has named it. */
struct sherd_bytes redis_plan_key(const struct redis_plan *plan, size_t index);

size_t redis_statement_size(const struct redis_plan *plan);

/* `memory` has redis_statement_size() bytes. */
struct redis_statement *redis_statement_init(void *memory, const struct redis_command *command,
                                             const struct redis_plan *plan);

/* Runs it with the time, writer and client of `context`. The items are those of `keys`. */
void redis_statement_run(const struct redis_statement *statement, const struct redis_call *context,
                         struct gateway_key *keys);

#endif
