/* client.c - the commands about the connection itself, which clients send when they connect. */
#include <inttypes.h>
#include <string.h>

#include "client/gateway/core/connection.h"
#include "client/gateway/redis/multi.h"
#include "client/gateway/redis/table.h"

static void ping(struct redis_call *call)
{
    if (call->count > 2)
        redis_write_arity_error(call->out, call->command);
    else if (call->count == 2)
        redis_write_bulk(call->out, call->args[1]);
    else
        redis_write_status(call->out, "PONG");
}

static void echo(struct redis_call *call) { redis_write_bulk(call->out, call->args[1]); }

static void quit(struct redis_call *call)
{
    redis_write_ok(call->out);
    gateway_connection_end(call->connection);
}

static void reset(struct redis_call *call)
{
    redis_multi_reset(call->connection);
    *call->client =
        (struct redis_client){.id = call->client->id, .opened_ms = call->client->opened_ms};
    redis_write_status(call->out, "RESET");
}

static void select_database(struct redis_call *call)
{
    if (redis_database_argument(call, 1, &call->client->database)) redis_write_ok(call->out);
}

/* As in a Redis without a password, the user "default" is accepted with any. */
static bool check_user(struct redis_call *call, struct sherd_bytes user)
{
    if (user.size == strlen("default") && memcmp(user.data, "default", user.size) == 0) return true;
    redis_write_error(call->out, "WRONGPASS invalid username-password pair or user is disabled.");
    return false;
}

static void auth(struct redis_call *call)
{
    if (call->count > 3)
        redis_write_error(call->out, REDIS_ERROR_SYNTAX);
    else if (call->count == 2)
        redis_write_error(call->out,
                          "ERR AUTH <password> called without any password configured for the "
                          "default user. Are you sure your configuration is correct?");
    else if (check_user(call, call->args[1]))
        redis_write_ok(call->out);
}

static bool set_name(struct redis_call *call, struct sherd_bytes name)
{
    const char *bytes = name.data;

    for (size_t i = 0; i < name.size; i++) {
        if (bytes[i] >= '!' && bytes[i] <= '~') continue;
        redis_write_error(
            call->out, "ERR Client names cannot contain spaces, newlines or special characters.");
        return false;
    }
    if (name.size >= REDIS_NAME_SIZE) {
        redis_write_error(call->out, "ERR client name too long: the limit is 255 bytes");
        return false;
    }
    memcpy(call->client->name, bytes, name.size);
    call->client->name[name.size] = '\0';
    return true;
}

static bool apply_hello_options(struct redis_call *call)
{
    for (size_t i = 2; i < call->count; i++) {
        if (redis_is_word(call->args[i], "auth") && i + 2 < call->count) {
            if (!check_user(call, call->args[i + 1])) return false;
            i += 2;
        } else if (redis_is_word(call->args[i], "setname") && i + 1 < call->count) {
            if (!set_name(call, call->args[++i])) return false;
        } else {
            redis_write_error(call->out, "ERR Syntax error in HELLO option '%.*s'",
                              REDIS_SHOWN(call->args[i]));
            return false;
        }
    }
    return true;
}

static void write_pair(struct redis_writer *out, const char *name, const char *value)
{
    redis_write_text(out, name);
    redis_write_text(out, value);
}

static void hello(struct redis_call *call)
{
    struct redis_writer *out = call->out;
    int64_t protocol = call->client->is_resp3 ? 3 : 2;

    if (call->count > 1 && !redis_parse_integer(call->args[1], &protocol)) {
        redis_write_error(out, "ERR Protocol version is not an integer or out of range");
        return;
    }
    if (protocol != 2 && protocol != 3) {
        redis_write_error(out, "NOPROTO unsupported protocol version");
        return;
    }
    if (!apply_hello_options(call)) return;
    out->is_resp3 = call->client->is_resp3 = protocol == 3;
    redis_write_map(out, 7);
    write_pair(out, "server", "redis");
    write_pair(out, "version", REDIS_VERSION);
    redis_write_text(out, "proto");
    redis_write_integer(out, protocol);
    redis_write_text(out, "id");
    redis_write_integer(out, (int64_t)call->client->id);
    write_pair(out, "mode", "standalone");
    write_pair(out, "role", "master");
    redis_write_text(out, "modules");
    redis_write_array(out, 0);
}

static void client_setname(struct redis_call *call)
{
    if (set_name(call, call->args[2])) redis_write_ok(call->out);
}

static void client_getname(struct redis_call *call)
{
    if (call->client->name[0] != '\0')
        redis_write_text(call->out, call->client->name);
    else
        redis_write_null(call->out);
}

static void client_id(struct redis_call *call)
{
    redis_write_integer(call->out, (int64_t)call->client->id);
}

/* Redis has this from 7.2 on. Nothing here lists clients, so the values are not kept. */
static void client_setinfo(struct redis_call *call)
{
    if (redis_is_word(call->args[2], "lib-name") || redis_is_word(call->args[2], "lib-ver"))
        redis_write_ok(call->out);
    else
        redis_write_error(call->out, "ERR Unrecognized option '%.*s'", REDIS_SHOWN(call->args[2]));
}

/* Clients that parse the line expect the fields of features that the gateway lacks, too. */
static void client_info(struct redis_call *call)
{
    const struct redis_client *client = call->client;
    struct gateway_buffer text = {0};

    gateway_buffer_printf(&text,
                          "id=%" PRIu64 " name=%s age=%" PRIu64
                          " idle=0 flags=N db=%u sub=0 psub=0 "
                          "ssub=0 multi=-1 qbuf=0 qbuf-free=0 argv-mem=0 obl=0 oll=0 omem=0 "
                          "tot-mem=0 cmd=client|info user=default resp=%d\n",
                          client->id, client->name, (gateway_now_ms() - client->opened_ms) / 1000,
                          client->database, client->is_resp3 ? 3 : 2);
    redis_write_verbatim(call->out, (struct sherd_bytes){text.data, text.size});
    gateway_buffer_fini(&text);
}

static const struct redis_command client_subcommands[] = {
    {"client|setname",          client_setname, 3, .flags = REDIS_NO_SCRIPT},
    {"client|getname",                        client_getname, 2, .flags = REDIS_NO_SCRIPT},
    {"client|id",                         client_id, 2, .flags = REDIS_NO_SCRIPT},
    {"client|setinfo",client_setinfo, 4, .flags = REDIS_NO_SCRIPT},
    {"client|info", client_info, 2, .flags = REDIS_NO_SCRIPT},
    {0              },
};

const struct redis_command redis_client_commands[] = {
    {"ping",       ping, .arity = -1},
    {"echo", echo, .arity = 2},
    {"select",       select_database, .arity = 2},
    {"quit",  quit, -1, .flags = REDIS_CONTROL | REDIS_NO_SCRIPT},
    {"reset",     reset, 1, .flags = REDIS_CONTROL | REDIS_NO_SCRIPT},
    {"auth",  auth, -2, .flags = REDIS_NO_SCRIPT},
    {"hello",       hello, -1, .flags = REDIS_NO_SCRIPT},
    {"client",          .arity = -2, .subcommands = client_subcommands},
    {0           },
};
