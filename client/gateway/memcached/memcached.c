/* Connects the parser, the storage commands and the replies to a connection. */
#include "client/gateway/memcached/memcached.h"

#include <stdlib.h>
#include <string.h>

#include "client/base/log.h"
#include "client/gateway/core/connection.h"
#include "client/gateway/core/databases.h"
#include "client/gateway/core/flush.h"
#include "client/gateway/memcached/access.h"
#include "client/gateway/memcached/eraser.h"
#include "client/gateway/memcached/parser.h"
#include "client/gateway/memcached/stats.h"
#include "client/gateway/memcached/storage.h"

/* A request that is under way. It lives in its reply. */
struct call {
    struct memcached_operation operation;
    struct gateway_reply *reply;
    enum sherd_outcome outcome; /* of its job or flush */
    bool is_done;
    struct call *next; /* among the retrievals of its session */
    char value[];
};

/* What the connections of one thread share. */
struct shared {
    struct gateway_sign_ins *sign_ins;
    struct memcached_eraser *eraser;
};

struct session {
    struct memcached_parser parser;
    struct gateway_identity identity;
    struct call *first_retrieval, *last_retrieval;
    bool has_retrieval_failed;
};

static const char *const kinds[] = {
    [MEMCACHED_REFUSE] = GATEWAY_KIND_UNKNOWN,
    [MEMCACHED_NOOP] = "noop",
    [MEMCACHED_VERSION] = "version",
    [MEMCACHED_STATS] = "stats",
    [MEMCACHED_FLUSH] = "flush_all",
    [MEMCACHED_MECHANISMS] = "sasl_list",
    [MEMCACHED_SIGN_IN] = "auth",
    [MEMCACHED_GET] = "get",
    [MEMCACHED_SET] = "set",
    [MEMCACHED_ADD] = "add",
    [MEMCACHED_REPLACE] = "replace",
    [MEMCACHED_APPEND] = "append",
    [MEMCACHED_PREPEND] = "prepend",
    [MEMCACHED_INCREMENT] = "incr",
    [MEMCACHED_DECREMENT] = "decr",
    [MEMCACHED_DELETE] = "delete",
};

static enum sherd_outcome outcome_of(const struct call *call)
{
    if (call->outcome != SHERD_OK) return call->outcome;
    switch (call->operation.result.status) {
    case MEMCACHED_OK: return SHERD_OK;
    case MEMCACHED_NOT_FOUND: return SHERD_NOT_FOUND;
    case MEMCACHED_NOT_STORED:
    case MEMCACHED_EXISTS: return SHERD_CONFLICT;
    case MEMCACHED_NOT_A_NUMBER: return SHERD_BAD_VALUE;
    case MEMCACHED_TOO_LARGE: return SHERD_TOO_BIG;
    case MEMCACHED_DENIED: return SHERD_DENIED;
    default: return SHERD_BAD_ARGUMENT;
    }
}

/* A client stops reading the reply to a get at an error, and would take the values of the remaining
 * keys for the reply to its next request. So the keys end in order, and none follows an error. */
static void end_retrievals(struct session *s)
{
    struct call *call;

    while ((call = s->first_retrieval) != NULL && call->is_done) {
        s->first_retrieval = call->next;
        if (call->operation.request.text.is_first) s->has_retrieval_failed = false;
        if (s->has_retrieval_failed) gateway_buffer_fini(&call->reply->bytes);
        s->has_retrieval_failed |= call->operation.result.status > MEMCACHED_EXISTS;
        gateway_reply_end(call->reply);
    }
}

static void end_call(struct call *call)
{
    const struct memcached_request *r = &call->operation.request;
    struct memcached_result *result = &call->operation.result;

    memcached_stats_count(r, result->status);
    gateway_reply_count(call->reply, "memcached", outcome_of(call));
    memcached_write_reply(r, result, &call->reply->bytes);
    call->reply->bytes.has_failed |= result->value.has_failed;
    gateway_buffer_fini(&result->value);
    call->is_done = true;
    if (r->text.is_retrieval)
        end_retrievals(gateway_connection_session(call->reply->connection));
    else
        gateway_reply_end(call->reply);
}

static void fail_call(struct call *call, enum memcached_status status, const char *reason)
{
    call->operation.result.status = status;
    call->operation.result.reason = reason;
    end_call(call);
}

static void on_flushed(void *context, enum sherd_outcome outcome)
{
    struct call *call = context;

    call->outcome = outcome;
    if (outcome == SHERD_OK)
        end_call(call);
    else
        fail_call(call, MEMCACHED_SERVER_ERROR, gateway_outcome_text(outcome));
}

static void start_flush(struct call *call)
{
    if (call->operation.request.exptime > 0)
        fail_call(call, MEMCACHED_CLIENT_ERROR, "flush_all with a delay is not supported");
    else if (!gateway_flush(call->reply->connection, 0, on_flushed, call))
        on_flushed(call, SHERD_NO_MEMORY);
}

static void on_job_done(struct gateway_job *job, enum sherd_outcome outcome)
{
    struct call *call = (struct call *)job;
    struct memcached_operation *o = &call->operation;
    const struct shared *shared = gateway_connection_state(call->reply->connection);

    if (memcached_is_plain_set(&o->request)) memcached_eraser_add(shared->eraser, &o->key, outcome);
    memcached_storage_finish(o, outcome);
    call->outcome = o->failure;
    if (o->failure == SHERD_FULL)
        o->result.reason = gateway_write_text(
            gateway_loop_client(gateway_connection_thread(call->reply->connection)->loop),
            o->key.ns, o->failure);
    end_call(call);
}

static void start_job(struct gateway_thread *thread, struct call *call)
{
    struct memcached_operation *o = &call->operation;

    memcached_storage_prepare(o);
    o->job.sender = gateway_connection_sender(call->reply->connection);
    o->job.done = on_job_done;
    if (gateway_database_is_marked(o->key.key))
        fail_call(call, MEMCACHED_CLIENT_ERROR, "the key belongs to a Redis database other than 0");
    else
        gateway_jobs_submit(thread->jobs, &o->job);
}

static void start(struct gateway_thread *thread, struct call *call)
{
    const struct memcached_request *r = &call->operation.request;

    switch (r->command) {
    case MEMCACHED_REFUSE: fail_call(call, r->refusal, r->reason); break;
    case MEMCACHED_FLUSH: start_flush(call); break;
    case MEMCACHED_STATS:
        memcached_stats_report(gateway_loop_gateway(thread->loop), r, &call->operation.result);
        end_call(call);
        break;
    case MEMCACHED_NOOP:
    case MEMCACHED_MECHANISMS:
    case MEMCACHED_SIGN_IN:
    case MEMCACHED_VERSION: end_call(call); break;
    default: start_job(thread, call);
    }
}

static void serve(struct gateway_connection *c, const struct memcached_request *r)
{
    struct session *s = gateway_connection_session(c);
    struct gateway_reply *reply = gateway_reply_new(c, sizeof(struct call) + r->value.size);

    if (!reply) return;

    struct call *call = gateway_reply_request(reply);
    reply->kind = kinds[r->command];
    call->reply = reply;
    call->operation.request = *r;
    call->operation.request.value.data = call->value;
    if (r->value.size != 0) memcpy(call->value, r->value.data, r->value.size);
    if (r->text.is_retrieval) {
        *(s->first_retrieval ? &s->last_retrieval->next : &s->first_retrieval) = call;
        s->last_retrieval = call;
    }
    start(gateway_connection_thread(c), call);
}

static enum memcached_dialect dialect_of(const struct session *s)
{
    return s->parser.is_binary ? MEMCACHED_BINARY : MEMCACHED_TEXT;
}

static size_t feed(struct gateway_connection *c, struct sherd_bytes input)
{
    struct session *s = gateway_connection_session(c);
    const struct shared *shared = gateway_connection_state(c);
    struct memcached_request r;
    size_t size = memcached_parse(&s->parser, input, &r);
    const char *limit =
        gateway_identity_limit(gateway_loop_gateway(gateway_connection_thread(c)->loop),
                               &s->identity, size != 0 ? size : input.size, size != 0);

    if (limit) {
        r = (struct memcached_request){.dialect = dialect_of(s), .closes = true};
        memcached_access_turn_away(&r, limit);
        size = input.size;
    } else if (size == 0 || !memcached_access_apply(shared->sign_ins, c, &s->identity, &r)) {
        return 0;
    }
    if (r.command == MEMCACHED_FLUSH || r.command == MEMCACHED_STATS) { /* these run alone */
        gateway_connection_pause(c);
        if (!gateway_connection_is_idle(c)) return 0;
    }
    if (r.command != MEMCACHED_IGNORE) serve(c, &r);
    if (r.closes) gateway_connection_end(c);
    return size;
}

static void refuse(struct gateway_connection *c, struct gateway_buffer *out, const char *why)
{
    const struct session *s = gateway_connection_session(c);
    struct memcached_request r = {.dialect = dialect_of(s)};
    struct memcached_result result = {.status = MEMCACHED_SERVER_ERROR, .reason = why};

    memcached_write_reply(&r, &result, out);
}

static const struct gateway_login *login_of(struct gateway_connection *c)
{
    const struct session *s = gateway_connection_session(c);

    return &s->identity.login;
}

static void accept_client(struct gateway_thread *thread, void *state, int fd)
{
    static const struct gateway_stream stream = {.session_size = sizeof(struct session),
                                                 .feed = feed,
                                                 .login_of = login_of,
                                                 .refuse = refuse};

    gateway_connection_open(thread, &stream, state, fd);
}

static void stop_thread(void *state)
{
    struct shared *shared = state;

    if (!shared) return;
    gateway_sign_ins_free(shared->sign_ins);
    memcached_eraser_free(shared->eraser);
    free(shared);
}

static void *start_thread(struct gateway_thread *thread)
{
    struct shared *shared = calloc(1, sizeof(*shared));

    if (shared) shared->sign_ins = gateway_sign_ins_new(thread->loop);
    if (shared && shared->sign_ins) shared->eraser = memcached_eraser_new(thread);
    if (shared && shared->eraser) return shared;
    log_error("there is no memory for the memcached protocol");
    stop_thread(shared);
    return nullptr;
}

const struct gateway_protocol memcached_protocol = {
    .name = "memcached",
    .refusal = "ERROR Too many open connections\r\n",
    .start = start_thread,
    .stop = stop_thread,
    .accept = accept_client,
};
