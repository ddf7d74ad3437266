#include "client/gateway/redis/statement.h"

#include "client/gateway/core/databases.h"

static size_t key_position(const struct redis_plan *plan, size_t index)
{
    return plan->first + index * plan->step;
}

struct sherd_bytes redis_plan_key(const struct redis_plan *plan, size_t index)
{
    return plan->args[key_position(plan, index)];
}

static unsigned key_database(const struct redis_plan *plan, size_t index)
{
    return index + 1 == plan->key_count ? plan->last_database : plan->database;
}

static const char *check_key(struct sherd_bytes key, unsigned database)
{
    if (database != 0)
        return key.size > SHERD_KEY_MAX - GATEWAY_DATABASE_PREFIX_SIZE
                   ? "ERR invalid key: in databases 1 to 15 a key has at most 1015 bytes"
                   : NULL;
    if (key.size == 0 || key.size > SHERD_KEY_MAX || *(const char *)key.data == '\0')
        return "ERR invalid key: a key has 1 to 1024 bytes, and does not begin with a zero byte";
    if (gateway_database_is_marked(key))
        return "ERR invalid key: keys that begin with \\xffredisdb belong to databases 1 to 15";
    return NULL;
}

const char *redis_statement_plan(const struct redis_command *command,
                                 const struct sherd_bytes *args, size_t count, unsigned database,
                                 struct redis_plan *out)
{
    const char *error = NULL;

    *out = (struct redis_plan){.args = args,
                               .count = count,
                               .first = (size_t)command->first_key,
                               .step = (size_t)command->key_step,
                               .need = command->need,
                               .database = database,
                               .last_database = database};
    if (command->first_key != 0) {
        size_t last = command->last_key < 0 ? count - 1 : (size_t)command->last_key;

        out->key_count = last == out->first ? 1 : (last - out->first) / out->step + 1;
    }
    if (command->plan) command->plan(out);
    if ((command->flags & REDIS_WRITES) && out->key_count > SHERD_TXN_KEYS_MAX)
        return "ERR too many keys: a command writes at most 256 keys at once; nothing changed";
    if (out->key_count > GATEWAY_REQUEST_KEYS_MAX)
        return "ERR too many keys: a command reads at most 16384 keys at once";
    for (size_t i = 0; i < out->key_count && !error; i++)
        error = check_key(redis_plan_key(out, i), key_database(out, i));
    return error;
}

size_t redis_statement_size(const struct redis_plan *plan)
{
    size_t size = sizeof(struct redis_statement) + plan->key_count * sizeof(struct gateway_key) +
                  plan->count * sizeof(struct sherd_bytes);

    for (size_t i = 0; i < plan->count; i++)
        size += plan->args[i].size;
    for (size_t i = 0; i < plan->key_count; i++)
        if (key_database(plan, i) != 0)
            size += GATEWAY_DATABASE_PREFIX_SIZE + redis_plan_key(plan, i).size;
    return size;
}

struct redis_statement *redis_statement_init(void *memory, const struct redis_command *command,
                                             const struct redis_plan *plan)
{
    struct redis_statement *s = memory;

    *s = (struct redis_statement){
        .command = command, .count = plan->count, .key_count = plan->key_count};
    s->args = (void *)(s->keys + plan->key_count);

    char *at = (char *)(s->args + plan->count);
    for (size_t i = 0; i < plan->count; i++) {
        s->args[i] = (struct sherd_bytes){at, plan->args[i].size};
        at = mempcpy(at, plan->args[i].data, plan->args[i].size);
    }
    for (size_t i = 0; i < plan->key_count; i++) {
        struct sherd_bytes key = s->args[key_position(plan, i)];

        if (key_database(plan, i) != 0) {
            char *start = at;

            at += gateway_database_prefix(key_database(plan, i), at);
            at = mempcpy(at, key.data, key.size);
            key = (struct sherd_bytes){start, (size_t)(at - start)};
        }
        s->keys[i] = (struct gateway_key){.key = key, .need = plan->need};
    }
    return s;
}

void redis_statement_run(const struct redis_statement *statement, const struct redis_call *context,
                         struct gateway_key *keys)
{
    struct redis_call call = *context;

    call.command = statement->command;
    call.args = statement->args;
    call.count = statement->count;
    call.keys = keys;
    call.key_count = statement->key_count;
    call.command->run(&call);
}
