/* keys.c - the commands on keys of any type. */
#include "client/gateway/redis/table.h"

#define ERROR_SAME_KEY "ERR source and destination objects are the same"

static void del(struct redis_call *call)
{
    int64_t count = 0;

    for (size_t i = 0; i < call->key_count; i++) {
        if (!redis_item(call, i)->exists) continue;
        gateway_item_delete(redis_item(call, i));
        count++;
    }
    redis_write_integer(call->out, count);
}

static void exists(struct redis_call *call)
{
    int64_t count = 0;

    for (size_t i = 0; i < call->key_count; i++)
        count += redis_item(call, i)->exists;
    redis_write_integer(call->out, count);
}

static void type(struct redis_call *call)
{
    redis_write_status(call->out, redis_type_name(redis_item(call, 0)));
}

/* Gives the second key the value, attributes and expiry of the first, or replies with an error. */
static bool transfer(struct redis_call *call, bool deletes_source)
{
    struct gateway_item *from = redis_item(call, 0), *to = redis_item(call, 1);

    if (!redis_check_readable(call, from) || !redis_check_size(call, to, from->size)) return false;
    if (!gateway_item_set_copy(to, from->value, from->attributes, from->expires_ms, call->now_ms)) {
        redis_write_error(call->out, REDIS_ERROR_MEMORY);
        return false;
    }
    if (deletes_source) gateway_item_delete(from);
    return true;
}

/* Replies with 1 if it has transferred the value, and with 0 if there is none or no free place. */
static void try_transfer(struct redis_call *call, bool replaces, bool deletes_source)
{
    if (!redis_item(call, 0)->exists || (redis_item(call, 1)->exists && !replaces))
        redis_write_integer(call->out, 0);
    else if (transfer(call, deletes_source))
        redis_write_integer(call->out, 1);
}

static bool is_one_key(const struct redis_call *call)
{
    return redis_item(call, 0) == redis_item(call, 1);
}

static bool check_source(struct redis_call *call)
{
    if (!redis_item(call, 0)->exists) redis_write_error(call->out, "ERR no such key");
    return redis_item(call, 0)->exists;
}

static void rename_key(struct redis_call *call)
{
    if (check_source(call) && (is_one_key(call) || transfer(call, true))) redis_write_ok(call->out);
}

static void renamenx(struct redis_call *call)
{
    if (check_source(call)) try_transfer(call, false, true);
}

static void plan_copy(struct redis_plan *plan)
{
    for (size_t i = 3; i + 1 < plan->count; i++)
        if (redis_is_word(plan->args[i], "db"))
            redis_parse_database(plan->args[i + 1], &plan->last_database);
}

static void copy(struct redis_call *call)
{
    unsigned database = 0;
    bool replaces = false;

    for (size_t i = 3; i < call->count; i++) {
        if (redis_is_word(call->args[i], "replace")) {
            replaces = true;
        } else if (redis_is_word(call->args[i], "db") && i + 1 < call->count) {
            if (!redis_database_argument(call, ++i, &database)) return;
        } else {
            redis_write_error(call->out, REDIS_ERROR_SYNTAX);
            return;
        }
    }
    if (is_one_key(call))
        redis_write_error(call->out, ERROR_SAME_KEY);
    else
        try_transfer(call, replaces, false);
}

/* The one argument names a key in each of two databases. */
static void plan_move(struct redis_plan *plan)
{
    plan->key_count = 2;
    plan->step = 0;
    redis_parse_database(plan->args[2], &plan->last_database);
}

static void move(struct redis_call *call)
{
    unsigned database = 0;

    if (!redis_database_argument(call, 2, &database)) return;
    if (is_one_key(call))
        redis_write_error(call->out, ERROR_SAME_KEY);
    else
        try_transfer(call, false, true);
}

const struct redis_command redis_key_commands[] = {
    {"del", del, -2, 1, -1, 1, GATEWAY_NEED_META, .flags = REDIS_WRITES | REDIS_MAY_SPLIT},
    {"unlink", del, -2, 1, -1, 1, GATEWAY_NEED_META, .flags = REDIS_WRITES | REDIS_MAY_SPLIT},
    {"exists", exists, -2, 1, -1, 1, .need = GATEWAY_NEED_META},
    {"touch", exists, -2, 1, -1, 1, .need = GATEWAY_NEED_META},
    {"type", type, 2, 1, 1, 1, .need = GATEWAY_NEED_VALUE},
    {"rename", rename_key, 3, 1, 2, 1, GATEWAY_NEED_VALUE, .flags = REDIS_WRITES},
    {"renamenx", renamenx, 3, 1, 2, 1, GATEWAY_NEED_VALUE, .flags = REDIS_WRITES},
    {"copy", copy, -3, 1, 2, 1, GATEWAY_NEED_VALUE, REDIS_WRITES, .plan = plan_copy},
    {"move", move, 3, 1, 1, 1, GATEWAY_NEED_VALUE, REDIS_WRITES, .plan = plan_move},
    {0},
};
