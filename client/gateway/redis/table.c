#include "client/gateway/redis/table.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum { BUCKETS = 512, NAME_BYTES_MAX = 32, SHOWN_BYTES_MAX = 128 };

static const struct redis_command *const lists[] = {
    redis_string_commands, redis_key_commands,   redis_expiry_commands,
    redis_scan_commands,   redis_multi_commands, redis_client_commands,
    redis_server_commands, redis_hash_commands,  redis_script_commands,
};

struct redis_table {
    const struct redis_command *buckets[BUCKETS]; /* with open addressing */
    const struct redis_command *ordered[BUCKETS / 2];
    size_t count;
};

/* The bucket that has the name, or else the empty one where it belongs. */
static size_t bucket_of(const struct redis_table *table, struct sherd_bytes name)
{
    const unsigned char *bytes = name.data;
    size_t at = 0;

    for (size_t i = 0; i < MIN(name.size, NAME_BYTES_MAX); i++)
        at = (at * 31 + (bytes[i] | ('a' - 'A'))) % BUCKETS;
    while (table->buckets[at] && !redis_is_word(name, table->buckets[at]->name))
        at = (at + 1) % BUCKETS;
    return at;
}

static void add(struct redis_table *table, const struct redis_command *command)
{
    struct sherd_bytes name = {command->name, strlen(command->name)};

    assert(table->count < BUCKETS / 2);
    table->buckets[bucket_of(table, name)] = command;
    table->ordered[table->count++] = command;
}

struct redis_table *redis_table_new(void)
{
    struct redis_table *table = calloc(1, sizeof(*table));

    for (size_t i = 0; table && i < sizeof(lists) / sizeof(lists[0]); i++)
        for (const struct redis_command *command = lists[i]; command->name; command++)
            add(table, command);
    return table;
}

void redis_table_free(struct redis_table *table) { free(table); }

const struct redis_command *redis_table_find(const struct redis_table *table,
                                             struct sherd_bytes name)
{
    return table->buckets[bucket_of(table, name)];
}

const struct redis_command *redis_table_at(const struct redis_table *table, size_t index)
{
    return index < table->count ? table->ordered[index] : NULL;
}

const struct redis_command *redis_table_resolve(const struct redis_table *table,
                                                const struct sherd_bytes *args, size_t count)
{
    const struct redis_command *command = redis_table_find(table, args[0]);

    if (!command || !command->subcommands || count == 1) return command;
    for (const struct redis_command *sub = command->subcommands; sub->name; sub++)
        if (redis_is_word(args[1], strchr(sub->name, '|') + 1)) return sub;
    return NULL;
}

void redis_table_write_unknown(const struct redis_table *table, const struct sherd_bytes *args,
                               size_t count, struct redis_writer *out)
{
    const struct redis_command *parent = redis_table_find(table, args[0]);
    struct gateway_buffer text = {0};

    if (parent) {
        char name[NAME_BYTES_MAX] = "";

        for (size_t i = 0; parent->name[i] != '\0'; i++)
            name[i] = (char)(parent->name[i] - 'a' + 'A');
        redis_write_error(out, "ERR unknown subcommand '%.*s'. Try %s HELP.", REDIS_SHOWN(args[1]),
                          name);
        return;
    }
    for (size_t i = 1; i < count && text.size < SHOWN_BYTES_MAX; i++)
        gateway_buffer_printf(&text, "'%.*s' ", (int)MIN(args[i].size, SHOWN_BYTES_MAX - text.size),
                              (const char *)args[i].data);
    redis_write_error(out, "ERR unknown command '%.*s', with args beginning with: %.*s",
                      REDIS_SHOWN(args[0]), (int)text.size, text.data ? text.data : "");
    gateway_buffer_fini(&text);
}
