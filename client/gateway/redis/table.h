/* table.h - all Redis commands, by name. Each file of commands exports one list of them. */
#ifndef SHERD_CLIENT_GATEWAY_REDIS_TABLE_H
#define SHERD_CLIENT_GATEWAY_REDIS_TABLE_H

#include "client/gateway/redis/command.h"

extern const struct redis_command redis_client_commands[], redis_server_commands[],
    redis_string_commands[], redis_key_commands[], redis_expiry_commands[], redis_scan_commands[],
    redis_multi_commands[], redis_hash_commands[], redis_script_commands[];

/* Returns NULL if there is no memory. */
struct redis_table *redis_table_new(void);
void redis_table_free(struct redis_table *table);

/* The command of this name, in any case, or NULL. */
const struct redis_command *redis_table_find(const struct redis_table *table,
                                             struct sherd_bytes name);

/* The command or subcommand that these arguments call, or NULL. There is at least one. */
const struct redis_command *redis_table_resolve(const struct redis_table *table,
                                                const struct sherd_bytes *args, size_t count);

/* Replies with Redis's error for arguments that redis_table_resolve() did not know. */
void redis_table_write_unknown(const struct redis_table *table, const struct sherd_bytes *args,
                               size_t count, struct redis_writer *out);

/* The commands in a fixed order; NULL behind the last. */
const struct redis_command *redis_table_at(const struct redis_table *table, size_t index);

static inline bool redis_arity_fits(const struct redis_command *command, size_t count)
{
    return command->arity < 0 ? count >= (size_t)-command->arity : count == (size_t)command->arity;
}

#endif
