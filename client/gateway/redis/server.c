/* server.c - the commands that describe the server: COMMAND, CONFIG GET, INFO, TIME and WAIT. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "client/gateway/core/databases.h"
#include "client/gateway/redis/table.h"

static void write_number_as_text(struct redis_writer *out, uint64_t number)
{
    char text[sizeof("18446744073709551615")];

    (void)snprintf(text, sizeof(text), "%" PRIu64, number);
    redis_write_text(out, text);
}

/* COMMAND */

static size_t count_commands(const struct redis_table *table)
{
    size_t count = 0;

    while (redis_table_at(table, count))
        count++;
    return count;
}

/* All of a command's description but the last element, which lists its subcommands. */
static void write_properties(struct redis_writer *out, const struct redis_command *command)
{
    bool writes = (command->flags & REDIS_WRITES) != 0;
    bool reads = !writes && command->first_key != 0 && !(command->flags & REDIS_CONTROL);
    bool is_noscript = (command->flags & REDIS_NO_SCRIPT) != 0;
    bool is_script = (command->flags & REDIS_SCRIPT) != 0;

    redis_write_array(out, 10);
    redis_write_text(out, command->name);
    redis_write_integer(out, command->arity);
    redis_write_set(out, (size_t)writes + reads + is_noscript + is_script);
    if (writes || reads) redis_write_status(out, writes ? "write" : "readonly");
    if (is_noscript) redis_write_status(out, "noscript");
    if (is_script) redis_write_status(out, "movablekeys");
    redis_write_integer(out, command->first_key);
    redis_write_integer(out, command->last_key);
    redis_write_integer(out, command->key_step);
    redis_write_set(out, 0); /* categories for access control */
    redis_write_set(out, 0); /* tips */
    redis_write_set(out, 0); /* key specifications */
}

static void write_description(struct redis_writer *out, const struct redis_command *command)
{
    size_t count = 0;

    if (!command) {
        redis_write_null(out);
        return;
    }
    while (command->subcommands && command->subcommands[count].name)
        count++;
    write_properties(out, command);
    redis_write_array(out, count);
    for (size_t i = 0; i < count; i++) {
        write_properties(out, &command->subcommands[i]);
        redis_write_array(out, 0);
    }
}

static void command_info(struct redis_call *call)
{
    const struct redis_table *table = call->thread->table;
    bool has_names = call->count > 2;
    size_t count = has_names ? call->count - 2 : count_commands(table);

    redis_write_array(call->out, count);
    for (size_t i = 0; i < count && !call->out->is_too_large; i++)
        write_description(call->out, has_names ? redis_table_find(table, call->args[i + 2])
                                               : redis_table_at(table, i));
}

static void command_count(struct redis_call *call)
{
    redis_write_integer(call->out, (int64_t)count_commands(call->thread->table));
}

/* The gateway has no help texts. */
static void command_docs(struct redis_call *call) { redis_write_map(call->out, 0); }

/* CONFIG GET */

static bool is_asked_for(const struct redis_call *call, const char *name, size_t *steps)
{
    for (size_t i = 2; i < call->count; i++)
        if (redis_is_word(call->args[i], name) ||
            redis_matches(call->args[i], (struct sherd_bytes){name, strlen(name)}, steps))
            return true;
    return false;
}

static void config_get(struct redis_call *call)
{
    const struct {
        const char *name, *text;
        uint64_t number; /* if there is no text */
    } settings[] = {
        {"appendonly",         .text = "no"                                  },
        {"databases",          .number = GATEWAY_DATABASES                   },
        {"maxclients",         .number = redis_gateway(call)->connections_max},
        {"maxmemory",          .number = 0                                   },
        {"proto-max-bulk-len", .number = SHERD_VALUE_MAX                     },
        {"save",               .text = ""                                    },
        {"timeout",            .number = 0                                   },
    };
    constexpr size_t setting_count = sizeof(settings) / sizeof(settings[0]);
    size_t count = 0, steps = REDIS_MATCH_STEPS;
    bool is_wanted[setting_count];

    for (size_t i = 0; i < setting_count; i++) {
        is_wanted[i] = is_asked_for(call, settings[i].name, &steps);
        count += is_wanted[i];
    }
    if (steps == 0) {
        redis_write_error(call->out, REDIS_ERROR_PATTERN);
        return;
    }
    redis_write_map(call->out, count);
    for (size_t i = 0; i < setting_count; i++) {
        if (!is_wanted[i]) continue;
        redis_write_text(call->out, settings[i].name);
        if (settings[i].text)
            redis_write_text(call->out, settings[i].text);
        else
            write_number_as_text(call->out, settings[i].number);
    }
}

/* INFO */

/* Writes the heading of a section, and returns true, if the call asks for it. */
static bool begin_section(const struct redis_call *call, struct gateway_buffer *text,
                          const char *name)
{
    bool is_wanted = call->count == 1;

    for (size_t i = 1; i < call->count; i++)
        is_wanted |= redis_is_word(call->args[i], name) || redis_is_word(call->args[i], "all") ||
                     redis_is_word(call->args[i], "default") ||
                     redis_is_word(call->args[i], "everything");
    if (is_wanted) gateway_buffer_printf(text, "%s# %s\r\n", text->size != 0 ? "\r\n" : "", name);
    return is_wanted;
}

static void add_field(struct gateway_buffer *text, const char *name, uint64_t number)
{
    gateway_buffer_printf(text, "%s:%" PRIu64 "\r\n", name, number);
}

static void info(struct redis_call *call)
{
    struct gateway *gateway = redis_gateway(call);
    struct gateway_counters *counters = &gateway->counters;
    struct gateway_buffer text = {0};

    if (begin_section(call, &text, "Server")) {
        gateway_buffer_add_text(&text,
                                "redis_version:" REDIS_VERSION "\r\nredis_mode:standalone\r\n"
                                "sherd_version:" SHERD_VERSION_TEXT "\r\n");
        add_field(&text, "process_id", (uint64_t)getpid());
        add_field(&text, "uptime_in_seconds", (gateway_now_ms() - gateway->started_ms) / 1000);
    }
    if (begin_section(call, &text, "Clients")) {
        add_field(&text, "connected_clients", counters->connections);
        add_field(&text, "maxclients", gateway->connections_max);
        add_field(&text, "blocked_clients", 0);
    }
    if (begin_section(call, &text, "Memory"))
        add_field(&text, "used_memory", counters->buffered_bytes);
    if (begin_section(call, &text, "Persistence")) add_field(&text, "loading", 0);
    if (begin_section(call, &text, "Stats")) {
        add_field(&text, "total_connections_received", counters->connections_total);
        add_field(&text, "total_commands_processed", counters->requests);
        add_field(&text, "rejected_connections", counters->refused_connections);
        add_field(&text, "refusals", gateway_users_count_refusals());
        add_field(&text, "keyspace_hits", counters->hits);
        add_field(&text, "keyspace_misses", counters->misses);
    }
    if (begin_section(call, &text, "Replication"))
        gateway_buffer_add_text(&text, "role:master\r\nconnected_slaves:0\r\n");
    if (begin_section(call, &text, "Cluster")) add_field(&text, "cluster_enabled", 0);
    redis_write_verbatim(call->out, (struct sherd_bytes){text.data, text.size});
    gateway_buffer_fini(&text);
}

static void server_time(struct redis_call *call)
{
    redis_write_array(call->out, 2);
    write_number_as_text(call->out, call->now_ms / 1000);
    write_number_as_text(call->out, call->now_ms % 1000 * 1000);
}

/* There are no replicas to wait for: a write is answered only when a quorum of nodes has it. */
static void wait_for_replicas(struct redis_call *call)
{
    int64_t number = 0;

    if (!redis_integer_argument(call, 1, &number)) return;
    if (!redis_parse_integer(call->args[2], &number))
        redis_write_error(call->out, "ERR timeout is not an integer or out of range");
    else if (number < 0)
        redis_write_error(call->out, "ERR timeout is negative");
    else
        redis_write_integer(call->out, 0);
}

static const struct redis_command command_subcommands[] = {
    {"command|count", command_count, 2, .flags = REDIS_ANY_USER},
    {"command|docs", command_docs, -2, .flags = REDIS_ANY_USER},
    {"command|info", command_info, -2, .flags = REDIS_ANY_USER},
    {0},
};

static const struct redis_command config_subcommands[] = {
    {"config|get", config_get, -3, .flags = REDIS_ANY_USER | REDIS_NO_SCRIPT},
    {0},
};

const struct redis_command redis_server_commands[] = {
    {"command", command_info, -1, .subcommands = command_subcommands, .flags = REDIS_ANY_USER},
    {"config", .arity = -2, .subcommands = config_subcommands},
    {"info", info, -1, .flags = REDIS_ANY_USER},
    {"time", server_time, 1, .flags = REDIS_ANY_USER},
    {"wait", wait_for_replicas, 3, .flags = REDIS_ANY_USER | REDIS_NO_SCRIPT},
    {0},
};
