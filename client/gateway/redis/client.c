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
    *call->client = (struct redis_client){.id = call->client->id,
                                          .opened_ms = call->client->opened_ms,
                                          .identity = call->client->identity};
    call->client->identity->login = (struct gateway_login){0};
    redis_write_status(call->out, "RESET");
}

static void select_database(struct redis_call *call)
{
    if (redis_database_argument(call, 1, &call->client->database)) redis_write_ok(call->out);
}

static bool refuse_password(struct redis_call *call)
{
    redis_write_error(call->out, "WRONGPASS invalid username-password pair or user is disabled.");
    return false;
}

/* If it returns false, it has replied with an error or set `must_wait`. */
static bool sign_in(struct redis_call *call, struct sherd_bytes user, struct sherd_bytes password)
{
    struct gateway_identity *identity = call->client->identity;
    struct gateway_login before = identity->login;

    /* As in a Redis without a password, the user "default" is accepted with any. */
    if (!redis_gateway(call)->users)
        return (user.size == strlen("default") && memcmp(user.data, "default", user.size) == 0) ||
               refuse_password(call);
    if (!call->connection) {
        redis_write_error(call->out, "ERR a client cannot sign in inside a transaction");
        return false;
    }

    enum gateway_sign_in result = gateway_identity_sign_in(call->thread->sign_ins, call->connection,
                                                           identity, user, password);
    call->must_wait = result == GATEWAY_SIGN_IN_WAITS;
    if (result == GATEWAY_SIGN_IN_WRONG) return refuse_password(call);
    if (result == GATEWAY_SIGN_IN_UNAVAILABLE) /* as Redis says while it starts; clients retry */
        redis_write_error(call->out, "LOADING " GATEWAY_USERS_UNAVAILABLE);
    /* The new user may have no right to learn whether the watched keys change. */
    if (strcmp(before.name, identity->login.name) != 0) redis_multi_spoil_watches(call->connection);
    return result == GATEWAY_SIGN_IN_DONE;
}

/* A client that knows no user names gives "user:password". Without a colon, the user is "default",
 * as in Redis. */
static bool sign_in_by_password(struct redis_call *call, struct sherd_bytes text)
{
    const char *colon = memchr(text.data, ':', text.size);

    if (!colon) return sign_in(call, (struct sherd_bytes){"default", strlen("default")}, text);

    size_t size = (size_t)(colon - (const char *)text.data);
    return sign_in(call, (struct sherd_bytes){text.data, size},
                   (struct sherd_bytes){colon + 1, text.size - size - 1});
}

static void auth(struct redis_call *call)
{
    if (call->count > 3)
        redis_write_error(call->out, REDIS_ERROR_SYNTAX);
    else if (call->count == 2 && !redis_gateway(call)->users)
        redis_write_error(call->out,
                          "ERR AUTH <password> called without any password configured for the "
                          "default user. Are you sure your configuration is correct?");
    else if (call->count == 2 ? sign_in_by_password(call, call->args[1])
                              : sign_in(call, call->args[1], call->args[2]))
        redis_write_ok(call->out);
}

static const char *user_name(const struct redis_client *client)
{
    return gateway_identity_has_login(client->identity) ? client->identity->login.name : "default";
}

static void acl_whoami(struct redis_call *call)
{
    redis_write_text(call->out, user_name(call->client));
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
    const struct sherd_bytes *auth = NULL, *name = NULL;

    for (size_t i = 2; i < call->count; i++) {
        if (redis_is_word(call->args[i], "auth") && i + 2 < call->count) {
            auth = &call->args[i + 1];
            i += 2;
        } else if (redis_is_word(call->args[i], "setname") && i + 1 < call->count) {
            name = &call->args[++i];
        } else {
            redis_write_error(call->out, "ERR Syntax error in HELLO option '%.*s'",
                              REDIS_SHOWN(call->args[i]));
            return false;
        }
    }
    if (auth && !sign_in(call, auth[0], auth[1])) return false;
    if (gateway_users_check_namespace(redis_gateway(call), &call->client->identity->login,
                                      SHERD_ROLE_READER, NULL) != GATEWAY_ALLOWED) {
        redis_write_error(call->out,
                          "NOAUTH HELLO must be called with the client already authenticated, "
                          "otherwise the HELLO AUTH <user> <pass> option can be used to "
                          "authenticate the client and select the RESP protocol version at the "
                          "same time");
        return false;
    }
    return !name || set_name(call, *name);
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
                          "tot-mem=0 cmd=client|info user=%s resp=%d\n",
                          client->id, client->name, (gateway_now_ms() - client->opened_ms) / 1000,
                          client->database, user_name(client), client->is_resp3 ? 3 : 2);
    redis_write_verbatim(call->out, (struct sherd_bytes){text.data, text.size});
    gateway_buffer_fini(&text);
}

static const struct redis_command client_subcommands[] = {
    {"client|setname", client_setname, 3, .flags = REDIS_ANY_USER | REDIS_NO_SCRIPT},
    {"client|getname", client_getname, 2, .flags = REDIS_ANY_USER | REDIS_NO_SCRIPT},
    {"client|id", client_id, 2, .flags = REDIS_ANY_USER | REDIS_NO_SCRIPT},
    {"client|setinfo", client_setinfo, 4, .flags = REDIS_ANY_USER | REDIS_NO_SCRIPT},
    {"client|info", client_info, 2, .flags = REDIS_ANY_USER | REDIS_NO_SCRIPT},
    {0},
};

static const struct redis_command acl_subcommands[] = {
    {"acl|whoami", acl_whoami, 2, .flags = REDIS_ANY_USER | REDIS_NO_SCRIPT},
    {0},
};

const struct redis_command redis_client_commands[] = {
    {"ping", ping, -1, .flags = REDIS_ANY_USER},
    {"echo", echo, 2, .flags = REDIS_ANY_USER},
    {"select", select_database, 2, .flags = REDIS_ANY_USER},
    {"quit", quit, -1, .flags = REDIS_NO_AUTH | REDIS_CONTROL | REDIS_NO_SCRIPT},
    {"reset", reset, 1, .flags = REDIS_NO_AUTH | REDIS_CONTROL | REDIS_NO_SCRIPT},
    {"auth", auth, -2, .flags = REDIS_NO_AUTH | REDIS_NO_SCRIPT},
    {"hello", hello, -1, .flags = REDIS_NO_AUTH | REDIS_NO_SCRIPT},
    {"client", .arity = -2, .subcommands = client_subcommands},
    {"acl", .arity = -2, .subcommands = acl_subcommands},
    {0},
};
