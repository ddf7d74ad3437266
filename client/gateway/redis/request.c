#include "client/gateway/redis/request.h"

#include <stdlib.h>
#include <string.h>

enum { RESTARTS_MAX = 64 };

struct gateway_reply *redis_reply_new(struct gateway_connection *connection,
                                      const struct redis_command *command, size_t request_size)
{
    struct gateway_reply *reply = gateway_reply_new(connection, request_size);

    if (reply) reply->kind = command ? command->name : GATEWAY_KIND_UNKNOWN;
    return reply;
}

static bool begins_with(const struct gateway_buffer *bytes, const char *text)
{
    return bytes->size >= strlen(text) && memcmp(bytes->data, text, strlen(text)) == 0;
}

static enum sherd_outcome outcome_of(const struct gateway_buffer *bytes)
{
    if (!begins_with(bytes, "-")) return SHERD_OK;
    if (begins_with(bytes, "-NOAUTH ") || begins_with(bytes, "-NOPERM ") ||
        begins_with(bytes, "-WRONGPASS "))
        return SHERD_DENIED;
    return begins_with(bytes, "-LOADING ") ? SHERD_NO_CLUSTER : SHERD_BAD_ARGUMENT;
}

void redis_reply_end(struct gateway_reply *reply, enum sherd_outcome outcome)
{
    gateway_reply_count(reply, "redis", outcome == SHERD_OK ? outcome_of(&reply->bytes) : outcome);
    gateway_reply_end(reply);
}

static struct redis_writer begin_reply(struct redis_request *request)
{
    request->reply->bytes.size = 0;
    return (struct redis_writer){.bytes = &request->reply->bytes, .is_resp3 = request->is_resp3};
}

static bool run(struct gateway_job *job)
{
    struct redis_request *request = (struct redis_request *)job;
    struct redis_writer out = begin_reply(request);
    struct redis_call call = {.keys = job->keys,
                              .key_count = job->key_count,
                              .now_ms = job->now_ms,
                              .out = &out,
                              .client = request->client,
                              .thread = gateway_connection_state(request->reply->connection),
                              .request = request};

    request->abandoned = request->keys.has_failed ? REDIS_ERROR_MEMORY : NULL;
    request->wanted.size = 0;
    request->script_us = 0;
    if (request->abandoned) return false;
    if (request->run)
        request->run(&call);
    else
        redis_statement_run(request->statement, &call, job->keys);
    /* Only commands that change nothing have such replies, unless they are in a transaction or a
     * script, whose job may be abandoned. */
    if (out.is_too_large && !request->abandoned) request->abandoned = REDIS_ERROR_REPLY_SIZE;
    return !job->may_abandon || !redis_request_is_abandoned(request);
}

/* Submits the job again with the keys that a script has missed. */
static bool restart(struct redis_request *request)
{
    if (request->abandoned) return false;
    if (++request->restarts > RESTARTS_MAX) {
        request->abandoned = "ERR the script uses too many keys that are not in KEYS: the limit is "
                             "64 commands with such keys; nothing changed";
        return false;
    }
    redis_request_add_keys(request, (const void *)request->wanted.data,
                           request->wanted.size / sizeof(struct gateway_key));
    request->wanted.size = 0; /* so that a DENIED of the cluster is not taken for this run's */
    redis_request_submit(request);
    return true;
}

static void write_shortage(struct redis_writer *out, const struct redis_request *request)
{
    const struct gateway_thread *thread = gateway_connection_thread(request->reply->connection);

    redis_write_error(
        out, "ERR FULL: %s",
        gateway_write_text(gateway_loop_client(thread->loop), request->job.keys[0].ns, SHERD_FULL));
}

static void done(struct gateway_job *job, enum sherd_outcome outcome)
{
    struct redis_request *request = (struct redis_request *)job;
    bool has_run = outcome == SHERD_OK || outcome == SHERD_DENIED;
    bool is_abandoned = has_run && redis_request_is_abandoned(request);

    if (is_abandoned && restart(request)) return;
    if (is_abandoned || outcome != SHERD_OK) {
        gateway_buffer_fini(&request->reply->bytes);

        struct redis_writer out = begin_reply(request);
        if (is_abandoned)
            redis_write_error(&out, "%s", request->abandoned);
        else if (outcome == SHERD_FULL)
            write_shortage(&out, request);
        else
            redis_write_failure(&out, outcome);
    }
    if (request->finish) request->finish(request, outcome);
    for (struct redis_name *name; (name = SLIST_FIRST(&request->names)) != NULL; free(name))
        SLIST_REMOVE_HEAD(&request->names, link);
    if (job->may_abandon) {
        gateway_buffer_fini(&request->keys);
        gateway_buffer_fini(&request->wanted);
    }
    redis_reply_end(request->reply, is_abandoned ? SHERD_OK : outcome);
}

struct redis_request *redis_request_new(struct gateway_connection *connection,
                                        struct redis_client *client,
                                        const struct redis_command *command,
                                        const struct redis_plan *plan)
{
    struct gateway_reply *reply = redis_reply_new(
        connection, command, sizeof(struct redis_request) + redis_statement_size(plan));

    if (!reply) return NULL;

    struct redis_request *request = gateway_reply_request(reply);
    request->reply = reply;
    request->statement = redis_statement_init(request + 1, command, plan);
    request->client = client;
    request->is_resp3 = client->is_resp3;
    request->job.keys = request->statement->keys;
    request->job.key_count = plan->key_count;
    request->job.may_abandon = (command->flags & REDIS_SCRIPT) != 0;
    request->job.may_split = (command->flags & REDIS_MAY_SPLIT) != 0;
    request->job.sender = gateway_connection_sender(connection);
    request->job.only_adds = (command->flags & REDIS_ONLY_ADDS) != 0;
    request->job.run = run;
    request->job.done = done;
    return request;
}

void redis_request_add_keys(struct redis_request *request, const struct gateway_key *keys,
                            size_t count)
{
    struct gateway_job *job = &request->job;

    if (request->keys.size == 0)
        gateway_buffer_add(&request->keys, job->keys, job->key_count * sizeof(*keys));
    gateway_buffer_add(&request->keys, keys, count * sizeof(*keys));
    job->keys = (void *)request->keys.data;
    job->key_count = request->keys.size / sizeof(*keys);
    job->may_abandon = true;
}

void redis_request_submit(struct redis_request *request)
{
    gateway_jobs_submit(gateway_connection_thread(request->reply->connection)->jobs, &request->job);
}
