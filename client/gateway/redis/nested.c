#include "client/gateway/redis/nested.h"

#include <stdlib.h>
#include <string.h>

#include "client/gateway/redis/access.h"
#include "client/gateway/redis/request.h"

void redis_abandon(struct redis_call *script, const char *error)
{
    if (!redis_request_is_abandoned(script->request)) script->request->abandoned = error;
}

/* Scripts mostly use keys in their order, so the search begins where the last one has ended. */
static struct gateway_item *find_item(struct redis_request *request,
                                      const struct gateway_key *wanted)
{
    const struct gateway_job *job = &request->job;

    for (size_t i = 0; i < job->key_count; i++) {
        size_t at = (request->found + i) % job->key_count;
        const struct gateway_key *key = &job->keys[at];

        if (key->need >= wanted->need && key->key.size == wanted->key.size &&
            memcmp(key->key.data, wanted->key.data, key->key.size) == 0) {
            request->found = at;
            return key->item;
        }
    }
    return NULL;
}

/* The key is asked for with its value, so that no later command restarts the script for it. */
static void want_key(struct redis_request *request, struct sherd_bytes name)
{
    struct redis_name *copy = malloc(sizeof(*copy) + name.size);

    if (copy) {
        struct gateway_key key = {
            .key = {memcpy(copy->bytes, name.data, name.size), name.size},
            .need = GATEWAY_NEED_VALUE
        };

        SLIST_INSERT_HEAD(&request->names, copy, link);
        gateway_buffer_add(&request->wanted, &key, sizeof(key));
    }
    if (!copy || request->wanted.has_failed) request->abandoned = REDIS_ERROR_MEMORY;
}

/* Returns whether the job has all keys of the statement, and asks for those that it lacks. */
static bool find_items(struct redis_request *request, struct redis_statement *statement)
{
    bool has_all = true;

    for (size_t i = 0; i < statement->key_count; i++) {
        struct gateway_key *key = &statement->keys[i];

        key->item = find_item(request, key);
        if (key->item) continue;
        want_key(request, key->key);
        has_all = false;
    }
    return has_all;
}

/* Items borrow values from arguments, but this statement ends before the job does. */
static bool copy_borrowed_values(const struct redis_statement *statement, size_t size,
                                 uint64_t now_ms)
{
    for (size_t i = 0; i < statement->key_count; i++) {
        struct gateway_item *item = statement->keys[i].item;

        if ((uintptr_t)item->value.data - (uintptr_t)statement <= size &&
            !gateway_item_set_copy(item, item->value, item->attributes, item->expires_ms, now_ms))
            return false;
    }
    return true;
}

bool redis_run_nested(struct redis_call *script, struct redis_client *client,
                      const struct redis_command *command, const struct sherd_bytes *args,
                      size_t count, struct redis_writer *out)
{
    struct redis_request *request = script->request;
    struct redis_call context = *script;
    char denial[REDIS_DENIAL_SIZE];
    struct redis_plan plan;

    if (redis_request_is_abandoned(request)) return false;
    context.command = command;
    context.args = args;
    context.count = count;
    context.client = client;
    context.out = out;

    enum gateway_verdict verdict = redis_access_check(&context, denial);
    if (verdict == GATEWAY_SIGN_IN) { /* the login has lapsed, and half a script must not stay */
        redis_abandon(script, REDIS_ERROR_NO_AUTH);
        return false;
    }

    const char *error = verdict == GATEWAY_ALLOWED
                            ? redis_statement_plan(command, args, count, client->database, &plan)
                            : denial;
    if (error) {
        redis_write_error(out, "%s", error);
        return true;
    }

    size_t size = redis_statement_size(&plan);
    struct redis_statement *statement = malloc(size);
    if (!statement) {
        redis_abandon(script, REDIS_ERROR_MEMORY);
        return false;
    }
    redis_statement_init(statement, command, &plan);
    if (find_items(request, statement)) {
        redis_statement_run(statement, &context, statement->keys);
        if (!copy_borrowed_values(statement, size, script->now_ms) || out->bytes->has_failed)
            redis_abandon(script, REDIS_ERROR_MEMORY);
        if (out->is_too_large) redis_abandon(script, REDIS_ERROR_REPLY_SIZE);
    }
    free(statement);
    return !redis_request_is_abandoned(request);
}
