#include "client/gateway/redis/multi.h"

#include <stdlib.h>

#include "client/gateway/redis/nested.h"
#include "client/gateway/redis/request.h"
#include "client/gateway/redis/session.h"
#include "client/gateway/redis/table.h"

/* The thread serves nobody else while EXEC runs, and each command may copy a value of 4 MiB. */
enum { EXEC_TIME_US = 2000000 };

/* A key as WATCH has found it. A key without a value has the version of its deletion, so one that
 * is created and deleted again has changed, too. */
struct sighting {
    struct sherd_version version;
    uint64_t expires_ms;
    bool exists;
};

STAILQ_HEAD(statement_list, redis_statement);

struct redis_multi {
    struct statement_list watches, queue;
    struct gateway_buffer sightings; /* one for each key of `watches` */
    size_t queue_count, held_bytes;
    unsigned database;          /* of the next command that is queued */
    struct redis_client client; /* as the last run of EXEC has left it */
    bool is_open, is_spoiled;
    bool has_failed_watch; /* then EXEC must not run the commands unguarded */
};

static struct redis_session *session_of(struct gateway_connection *connection)
{
    return gateway_connection_session(connection);
}

/* Replies with an error if it returns NULL. */
static struct redis_multi *make_multi(struct redis_call *call)
{
    struct redis_session *session = session_of(call->connection);

    if (session->multi) return session->multi;
    session->multi = calloc(1, sizeof(*session->multi));
    if (!session->multi) {
        /* The commands that follow must not run outside their transaction. */
        redis_write_error(call->out, REDIS_ERROR_MEMORY);
        gateway_connection_end(call->connection);
        return NULL;
    }
    STAILQ_INIT(&session->multi->watches);
    STAILQ_INIT(&session->multi->queue);
    return session->multi;
}

static void free_statements(struct statement_list *list)
{
    for (struct redis_statement *s; (s = STAILQ_FIRST(list)) != NULL; free(s))
        STAILQ_REMOVE_HEAD(list, link);
}

void redis_multi_reset(struct gateway_connection *connection)
{
    struct redis_multi *multi = session_of(connection)->multi;

    if (!multi) return;
    gateway_connection_hold(connection, -(int64_t)multi->held_bytes);
    free_statements(&multi->watches);
    free_statements(&multi->queue);
    gateway_buffer_fini(&multi->sightings);
    free(multi);
    session_of(connection)->multi = NULL;
}

bool redis_multi_is_open(struct gateway_connection *connection)
{
    return session_of(connection)->multi && session_of(connection)->multi->is_open;
}

void redis_multi_spoil(struct gateway_connection *connection)
{
    if (redis_multi_is_open(connection)) session_of(connection)->multi->is_spoiled = true;
}

void redis_multi_fail_watch(struct redis_call *call)
{
    struct redis_multi *multi = make_multi(call);

    if (multi) multi->has_failed_watch = true;
}

void redis_multi_spoil_watches(struct gateway_connection *connection)
{
    if (session_of(connection)->multi) session_of(connection)->multi->has_failed_watch = true;
}

/* Appends the call to a list of the transaction, or replies with an error and returns false. */
static bool keep(struct redis_call *call, unsigned database, struct statement_list *list,
                 struct redis_plan *plan)
{
    struct redis_multi *multi = session_of(call->connection)->multi;
    const char *error =
        redis_statement_plan(call->command, call->args, call->count, database, plan);
    size_t size = redis_statement_size(plan);

    if (!error && multi->held_bytes + size > GATEWAY_REQUEST_BYTES_MAX)
        error = "ERR transaction too large: the limit is 64 MiB";

    void *memory = error ? NULL : malloc(size);
    if (!memory || !gateway_connection_hold(call->connection, (int64_t)size)) {
        redis_write_error(call->out, "%s", error ? error : REDIS_ERROR_MEMORY);
        free(memory);
        return false;
    }

    struct redis_statement *statement = redis_statement_init(memory, call->command, plan);
    STAILQ_INSERT_TAIL(list, statement, link);
    multi->held_bytes += size;
    return true;
}

void redis_multi_queue(struct redis_call *call)
{
    struct redis_multi *multi = session_of(call->connection)->multi;
    struct redis_plan plan;

    if (call->command->flags & REDIS_ALONE) {
        redis_write_error(call->out, "ERR Command not allowed inside a transaction");
        multi->is_spoiled = true;
    } else if (multi->is_spoiled || keep(call, multi->database, &multi->queue, &plan)) {
        if (redis_is_word(call->args[0], "select"))
            redis_parse_database(call->args[1], &multi->database);
        multi->queue_count++;
        redis_write_status(call->out, "QUEUED");
    } else {
        multi->is_spoiled = true;
    }
}

static void open_multi(struct redis_call *call)
{
    struct redis_multi *multi = make_multi(call);

    if (!multi) return;
    if (multi->is_open) {
        redis_write_error(call->out, "ERR MULTI calls can not be nested");
        return;
    }
    multi->is_open = true;
    multi->database = call->client->database;
    redis_write_ok(call->out);
}

static void discard(struct redis_call *call)
{
    if (!redis_multi_is_open(call->connection)) {
        redis_write_error(call->out, "ERR DISCARD without MULTI");
        return;
    }
    redis_multi_reset(call->connection);
    redis_write_ok(call->out);
}

/* WATCH */

static void run_watch(struct redis_call *call) { redis_write_ok(call->out); }

static void finish_watch(struct redis_request *request, enum sherd_outcome outcome)
{
    struct redis_multi *multi = session_of(request->reply->connection)->multi;

    for (size_t i = 0; outcome == SHERD_OK && i < request->job.key_count; i++) {
        const struct gateway_item *item = request->job.keys[i].item;
        struct sighting sighting = {item->version, item->expires_ms, item->exists};

        gateway_buffer_add(&multi->sightings, &sighting, sizeof(sighting));
    }
    multi->has_failed_watch |= outcome != SHERD_OK || multi->sightings.has_failed;
}

static void watch(struct redis_call *call)
{
    struct redis_multi *multi = make_multi(call);
    struct redis_request *request = NULL;
    struct redis_plan plan;

    if (!multi) return;
    if (multi->is_open) {
        redis_write_error(call->out, "ERR WATCH inside MULTI is not allowed");
        return;
    }
    if (keep(call, call->client->database, &multi->watches, &plan))
        request = redis_request_new(call->connection, call->client, call->command, &plan);
    if (!request) {
        multi->has_failed_watch = true;
        return;
    }
    request->job.needs_version = true;
    request->run = run_watch;
    request->finish = finish_watch;
    redis_request_submit(request);
    gateway_connection_pause(call->connection);
}

/* Inside a transaction it has no effect, since the watches were checked before it runs. */
static void unwatch(struct redis_call *call)
{
    if (call->connection) redis_multi_reset(call->connection);
    redis_write_ok(call->out);
}

/* EXEC */

static bool is_unchanged(const struct sighting *sighting, const struct gateway_item *item)
{
    /* A key loses the version of its deletion when its tombstone is garbage-collected. */
    bool is_collected =
        !item->exists && gateway_version_equal(item->version, (struct sherd_version){0});

    return sighting->exists == item->exists && sighting->expires_ms == item->expires_ms &&
           (is_collected || gateway_version_equal(sighting->version, item->version));
}

/* The job has the watched keys first, and then those of each command in turn. */
static void run_exec(struct redis_call *call)
{
    struct redis_multi *multi = session_of(call->request->reply->connection)->multi;
    const struct sighting *sightings = (const void *)multi->sightings.data;
    struct gateway_key *keys = call->keys;
    const struct redis_statement *statement;
    uint64_t end_us = gateway_thread_time_us() + EXEC_TIME_US;

    multi->client = *call->client;
    call->client = &multi->client;
    for (size_t i = 0; i < multi->sightings.size / sizeof(*sightings); i++, keys++) {
        if (is_unchanged(&sightings[i], keys->item)) continue;
        redis_write_null_array(call->out);
        return;
    }
    redis_write_array(call->out, multi->queue_count);
    STAILQ_FOREACH(statement, &multi->queue, link)
    {
        if (gateway_thread_time_us() > end_us)
            redis_abandon(call,
                          "ERR the transaction exceeded the time limit of 2 s; nothing changed");
        if (redis_request_is_abandoned(call->request) || call->out->is_too_large) return;
        redis_statement_run(statement, call, keys);
        if (statement->key_count != 0) keys += statement->key_count;
    }
}

static void finish_exec(struct redis_request *request, enum sherd_outcome outcome)
{
    struct redis_session *session = session_of(request->reply->connection);

    if (outcome == SHERD_OK) session->client = session->multi->client;
    redis_multi_reset(request->reply->connection);
}

static void submit_exec(struct redis_call *call, const struct redis_multi *multi)
{
    struct redis_request *request =
        redis_request_new(call->connection, call->client, call->command, &(struct redis_plan){0});
    const struct redis_statement *statement;

    if (!request) return;
    STAILQ_FOREACH(statement, &multi->watches, link)
    redis_request_add_keys(request, statement->keys, statement->key_count);
    STAILQ_FOREACH(statement, &multi->queue, link)
    redis_request_add_keys(request, statement->keys, statement->key_count);
    request->job.needs_version = !STAILQ_EMPTY(&multi->watches);
    request->run = run_exec;
    request->finish = finish_exec;
    redis_request_submit(request);
    gateway_connection_pause(call->connection);
}

static void exec(struct redis_call *call)
{
    const struct redis_multi *multi = session_of(call->connection)->multi;

    if (!multi || !multi->is_open) {
        redis_write_error(call->out, "ERR EXEC without MULTI");
        return;
    }
    if (!multi->is_spoiled && !multi->has_failed_watch) {
        submit_exec(call, multi);
        return;
    }
    redis_write_error(call->out, "EXECABORT Transaction discarded because of previous errors.");
    redis_multi_reset(call->connection);
}

const struct redis_command redis_multi_commands[] = {
    {"multi", open_multi, 1, .flags = REDIS_ANY_USER | REDIS_CONTROL | REDIS_NO_SCRIPT},
    {"exec", exec, 1, .flags = REDIS_ANY_USER | REDIS_CONTROL | REDIS_NO_SCRIPT},
    {"discard", discard, 1, .flags = REDIS_ANY_USER | REDIS_CONTROL | REDIS_NO_SCRIPT},
    {"watch", watch, -2, 1, -1, 1, GATEWAY_NEED_META, .flags = REDIS_CONTROL | REDIS_NO_SCRIPT},
    {"unwatch", unwatch, 1, .flags = REDIS_ANY_USER | REDIS_NO_SCRIPT},
    {0},
};
