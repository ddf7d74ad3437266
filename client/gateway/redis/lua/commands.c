/* EVAL, EVALSHA and SCRIPT. */
#include "client/gateway/redis/lua/script.h"
#include "client/gateway/redis/table.h"

#define ERROR_NO_SCRIPT "NOSCRIPT No matching script. Please use EVAL."

/* Returns the error for EVAL's number of keys, or NULL. */
static const char *count_keys(const struct sherd_bytes *args, size_t count, size_t *key_count)
{
    int64_t number;

    *key_count = 0;
    if (!redis_parse_integer(args[REDIS_SCRIPT_FIRST_KEY - 1], &number)) return REDIS_ERROR_INTEGER;
    if (number < 0) return "ERR Number of keys can't be negative";
    if ((uint64_t)number > count - REDIS_SCRIPT_FIRST_KEY)
        return "ERR Number of keys can't be greater than number of args";
    *key_count = (size_t)number;
    return NULL;
}

static void plan_keys(struct redis_plan *plan)
{
    plan->first = REDIS_SCRIPT_FIRST_KEY;
    plan->step = 1;
    count_keys(plan->args, plan->count, &plan->key_count);
}

/* The next two reply with an error if they return false. */

static bool prepare(struct redis_call *call, struct redis_script *script)
{
    const char *error = count_keys(call->args, call->count, &script->key_count);

    script->is_read_only = !(call->command->flags & REDIS_WRITES);
    if (error) redis_write_error(call->out, "%s", error);
    return !error;
}

static bool take_source(struct redis_call *call, size_t index, struct redis_script *script)
{
    script->source = call->args[index];
    if (script->source.size > REDIS_SCRIPT_BYTES_MAX) {
        redis_write_error(call->out, "ERR the script is longer than the limit of %d bytes",
                          REDIS_SCRIPT_BYTES_MAX);
        return false;
    }
    script->sha = redis_sha_of(script->source);
    return true;
}

static void eval(struct redis_call *call)
{
    struct redis_script script;

    if (prepare(call, &script) && take_source(call, 1, &script)) redis_script_run(call, &script);
}

static void evalsha(struct redis_call *call)
{
    struct redis_script script;
    struct gateway_buffer source = {0};
    bool is_sha = redis_sha_parse(call->args[1], &script.sha);

    if (is_sha && !prepare(call, &script)) return;
    if (!is_sha || !redis_script_cache_find(&script.sha, &source)) {
        redis_write_error(call->out, ERROR_NO_SCRIPT);
    } else if (source.has_failed) {
        redis_write_error(call->out, REDIS_ERROR_MEMORY);
    } else {
        script.source = (struct sherd_bytes){source.data, source.size};
        redis_script_run(call, &script);
    }
    gateway_buffer_fini(&source);
}

static void script_load(struct redis_call *call)
{
    struct redis_script script = {0};

    if (take_source(call, 2, &script)) redis_script_load(call, &script);
}

static void script_exists(struct redis_call *call)
{
    struct redis_sha sha;

    redis_write_array(call->out, call->count - 2);
    for (size_t i = 2; i < call->count; i++)
        redis_write_integer(call->out, redis_sha_parse(call->args[i], &sha) &&
                                           redis_script_cache_find(&sha, NULL));
}

static void script_flush(struct redis_call *call)
{
    if (call->count > 3 || (call->count == 3 && !redis_is_word(call->args[2], "sync") &&
                            !redis_is_word(call->args[2], "async"))) {
        redis_write_error(call->out, "ERR SCRIPT FLUSH only support SYNC|ASYNC option");
        return;
    }
    redis_script_cache_flush();
    redis_write_ok(call->out);
}

static const struct redis_command script_subcommands[] = {
    {.name = "script|load",
     .run = script_load,
     .arity = 3,
     .flags = REDIS_ANY_USER | REDIS_NO_SCRIPT},
    {.name = "script|exists",
     .run = script_exists,
     .arity = -3,
     .flags = REDIS_ANY_USER | REDIS_NO_SCRIPT},
    {.name = "script|flush", .run = script_flush, .arity = -2, .flags = REDIS_NO_SCRIPT},
    {0},
};

#define EVAL_COMMAND(name, run, flags)                                                          \
    {name,      run, -3, 0, 0, 0, GATEWAY_NEED_VALUE, REDIS_SCRIPT | REDIS_NO_SCRIPT | (flags), \
     plan_keys, NULL}

const struct redis_command redis_script_commands[] = {
    EVAL_COMMAND("eval", eval, REDIS_WRITES),
    EVAL_COMMAND("evalsha", evalsha, REDIS_WRITES),
    EVAL_COMMAND("eval_ro", eval, 0),
    EVAL_COMMAND("evalsha_ro", evalsha, 0),
    {.name = "script", .arity = -2, .flags = REDIS_NO_SCRIPT, .subcommands = script_subcommands},
    {0},
};
