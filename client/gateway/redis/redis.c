#include "client/gateway/redis/redis.h"

#include <stdlib.h>
#include <time.h>

#include "client/base/log.h"
#include "client/gateway/redis/access.h"
#include "client/gateway/redis/multi.h"
#include "client/gateway/redis/request.h"
#include "client/gateway/redis/session.h"
#include "client/gateway/redis/table.h"

/* The cluster's time, or this machine's until the first request has reached the cluster. */
static uint64_t now_ms(const struct redis_thread *thread)
{
    uint64_t cluster_ms = sherd_now_ms(gateway_loop_client(thread->gateway->loop));
    struct timespec now;

    if (cluster_ms != 0) return cluster_ms;
    clock_gettime(CLOCK_REALTIME, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

static void refuse_unknown(struct redis_call *call)
{
    /* A web page can make a browser send an HTTP request here, with commands in its body. */
    if (redis_is_word(call->args[0], "post") || redis_is_word(call->args[0], "host:")) {
        gateway_users_note_refusal(redis_gateway(call),
                                   "it has sent an HTTP request to the Redis address");
        gateway_connection_end(call->connection);
        return;
    }
    redis_table_write_unknown(call->thread->table, call->args, call->count, call->out);
    redis_multi_spoil(call->connection);
}

static void refuse_arity(struct redis_call *call)
{
    if (!redis_is_word(call->args[0], "exec")) {
        redis_write_arity_error(call->out, call->command);
        redis_multi_spoil(call->connection);
        return;
    }
    redis_write_error(call->out, "EXECABORT Transaction discarded because of: wrong number of "
                                 "arguments for 'exec' command");
    redis_multi_reset(call->connection);
}

/* Replies with an error if it returns false. */
static bool is_allowed(struct redis_call *call)
{
    char error[REDIS_DENIAL_SIZE];
    enum gateway_verdict verdict = redis_access_check(call, error);

    if (verdict == GATEWAY_ALLOWED) return true;
    if (redis_is_word(call->args[0], "exec")) {
        redis_write_error(call->out, "EXECABORT Transaction discarded because of: %s", error);
        redis_multi_reset(call->connection);
    } else {
        redis_write_error(call->out, "%s", error);
        redis_multi_spoil(call->connection);
    }
    if (verdict == GATEWAY_FORBIDDEN && redis_is_word(call->args[0], "watch"))
        redis_multi_fail_watch(call);
    /* Clients sign in only when they connect, so one whose login has lapsed has to do that. */
    if (verdict == GATEWAY_SIGN_IN && gateway_identity_has_login(call->client->identity))
        gateway_connection_end(call->connection);
    return false;
}

/* After a WATCH, what is read decides on the writes of the transaction. */
static bool may_be_stale(const struct redis_call *call)
{
    const struct redis_session *session = gateway_connection_session(call->connection);

    return (call->command->flags & (REDIS_WRITES | REDIS_SCRIPT)) == 0 && !session->multi;
}

static void submit(struct redis_call *call)
{
    struct redis_plan plan;
    const char *error =
        redis_statement_plan(call->command, call->args, call->count, call->client->database, &plan);

    if (error) {
        redis_write_error(call->out, "%s", error);
        return;
    }

    struct redis_request *request =
        redis_request_new(call->connection, call->client, call->command, &plan);
    if (request) {
        request->job.may_be_stale = may_be_stale(call);
        redis_request_submit(request);
    }
    if (call->command->flags & (REDIS_SCRIPT | REDIS_COSTLY))
        gateway_connection_pause(call->connection);
}

/* Returns false if the command must wait, and is to be fed again. */
static bool dispatch(struct redis_call *call)
{
    const struct redis_command *command = call->command;

    if (!command) {
        refuse_unknown(call);
    } else if (!redis_arity_fits(command, call->count)) {
        refuse_arity(call);
    } else if (!is_allowed(call)) {
        return true;
    } else if (!(command->flags & REDIS_CONTROL) && redis_multi_is_open(call->connection)) {
        redis_multi_queue(call);
    } else if (!(command->flags & REDIS_CONTROL) &&
               (command->first_key != 0 || (command->flags & REDIS_SCRIPT))) {
        submit(call);
    } else {
        if (command->flags & REDIS_ALONE) {
            gateway_connection_pause(call->connection);
            if (!gateway_connection_is_idle(call->connection)) return false;
        }
        call->now_ms = now_ms(call->thread);
        command->run(call);
    }
    return !call->must_wait;
}

/* Takes over the bytes. */
static void reply_at_once(struct gateway_connection *connection,
                          const struct redis_command *command, struct gateway_buffer *bytes)
{
    struct gateway_reply *reply = redis_reply_new(connection, command, 0);

    if (!reply) {
        gateway_buffer_fini(bytes);
        return;
    }
    reply->bytes = *bytes;
    redis_reply_end(reply, SHERD_OK);
}

static void greet(struct redis_session *session)
{
    static _Atomic uint64_t last_id;

    session->client.id = atomic_fetch_add(&last_id, 1) + 1;
    session->client.opened_ms = gateway_now_ms();
    session->client.identity = &session->identity;
}

static size_t feed(struct gateway_connection *connection, struct sherd_bytes input)
{
    struct redis_session *session = gateway_connection_session(connection);
    struct redis_thread *thread = gateway_connection_state(connection);
    struct redis_parsed *parsed = &thread->parsed;
    const struct redis_command *command = NULL;
    struct gateway_buffer bytes = {0};
    struct redis_writer out = {.bytes = &bytes, .is_resp3 = session->client.is_resp3};
    enum redis_parse_result result = redis_parse(&session->parser, input, parsed);
    bool is_complete = result == REDIS_PARSE_DONE;
    const char *limit = result == REDIS_PARSE_ERROR
                            ? NULL
                            : gateway_identity_limit(
                                  gateway_loop_gateway(thread->gateway->loop), &session->identity,
                                  is_complete ? parsed->size : input.size, is_complete);

    if (result == REDIS_PARSE_MORE && !limit) return 0;
    if (session->client.id == 0) greet(session);
    if (limit || result == REDIS_PARSE_ERROR) {
        redis_write_error(&out, limit ? "NOAUTH %s" : "ERR %s", limit ? limit : parsed->error);
        gateway_connection_end(connection);
        parsed->size = input.size;
    } else if (parsed->count != 0) {
        command = redis_table_resolve(thread->table, parsed->args, parsed->count);

        struct redis_call call = {.command = command,
                                  .args = parsed->args,
                                  .count = parsed->count,
                                  .out = &out,
                                  .client = &session->client,
                                  .thread = thread,
                                  .connection = connection};

        if (!dispatch(&call)) return 0;
    }
    if (out.is_too_large) {
        bytes.size = 0;
        redis_write_error(&out, REDIS_ERROR_REPLY_SIZE);
    }
    if (bytes.data || bytes.has_failed) reply_at_once(connection, command, &bytes);
    return parsed->size;
}

static void refuse(struct gateway_connection *connection, struct gateway_buffer *out,
                   const char *why)
{
    (void)connection;
    redis_write_error(&(struct redis_writer){.bytes = out}, "ERR %s", why);
}

static const struct gateway_login *login_of(struct gateway_connection *connection)
{
    const struct redis_session *session = gateway_connection_session(connection);

    return &session->identity.login;
}

static void accept_connection(struct gateway_thread *thread, void *state, int fd)
{
    static const struct gateway_stream stream = {.session_size = sizeof(struct redis_session),
                                                 .feed = feed,
                                                 .close = redis_multi_reset,
                                                 .login_of = login_of,
                                                 .refuse = refuse};

    gateway_connection_open(thread, &stream, state, fd);
}

static void stop(void *state)
{
    struct redis_thread *thread = state;

    if (!thread) return;
    gateway_sign_ins_free(thread->sign_ins);
    redis_table_free(thread->table);
    redis_parsed_fini(&thread->parsed);
    free(thread);
}

static void *start(struct gateway_thread *gateway)
{
    struct redis_thread *thread = calloc(1, sizeof(*thread));

    if (thread) {
        thread->gateway = gateway;
        thread->table = redis_table_new();
        if (thread->table) thread->sign_ins = gateway_sign_ins_new(gateway->loop);
        if (thread->sign_ins) return thread;
    }
    log_error("there is no memory for the Redis protocol");
    stop(thread);
    return NULL;
}

const struct gateway_protocol redis_protocol = {
    .name = "redis",
    .refusal = "-ERR max number of clients reached\r\n",
    .start = start,
    .stop = stop,
    .accept = accept_connection,
};
