/* strings.c - the commands on strings and counters. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/gateway/redis/expiry.h"
#include "client/gateway/redis/table.h"

static const struct sherd_bytes no_attributes;

enum {
    OPTION_NX = 1 << 0,
    OPTION_XX = 1 << 1,
    OPTION_GET = 1 << 2,
    OPTION_KEEPTTL = 1 << 3,
    OPTION_PERSIST = 1 << 4,
    OPTION_EX = 1 << 5,
    OPTION_PX = 1 << 6,
    OPTION_EXAT = 1 << 7,
    OPTION_PXAT = 1 << 8,
    CONDITIONS = OPTION_NX | OPTION_XX,
    TIMES = OPTION_EX | OPTION_PX | OPTION_EXAT | OPTION_PXAT,
    EXPIRIES = TIMES | OPTION_KEEPTTL | OPTION_PERSIST,
};

/* Of SET and GETEX. */
struct options {
    unsigned given;
    size_t time_index; /* of the argument, with one of TIMES */
};

static unsigned option_of(struct sherd_bytes word)
{
    static const char *const words[] = {"nx", "xx", "get",  "keepttl", "persist",
                                        "ex", "px", "exat", "pxat"};

    for (unsigned i = 0; i < sizeof(words) / sizeof(words[0]); i++)
        if (redis_is_word(word, words[i])) return 1U << i;
    return 0;
}

/* An option may be repeated, but there is only one condition and one kind of expiry. */
static bool parse_options(const struct sherd_bytes *args, size_t count, size_t first,
                          unsigned allowed, struct options *out)
{
    *out = (struct options){0};
    for (size_t i = first; i < count; i++) {
        unsigned option = option_of(args[i]) & allowed;

        if (option == 0 || ((option & TIMES) && ++i == count)) return false;
        if (option & TIMES) out->time_index = i;
        out->given |= option;
    }
    return (out->given & CONDITIONS) != CONDITIONS &&
           __builtin_popcount(out->given & EXPIRIES) <= 1;
}

static bool parse_set_options(const struct sherd_bytes *args, size_t count, struct options *out)
{
    return parse_options(args, count, 3, ~(unsigned)OPTION_PERSIST, out);
}

/* Leaves *expires_ms as it is if the options have no time. */
static bool read_expiry(struct redis_call *call, struct options options, uint64_t *expires_ms)
{
    unsigned form = REDIS_TIME_POSITIVE;
    int64_t at_ms = 0;

    if (!(options.given & TIMES)) return true;
    if (options.given & (OPTION_EX | OPTION_EXAT)) form |= REDIS_TIME_SECONDS;
    if (options.given & (OPTION_EX | OPTION_PX)) form |= REDIS_TIME_RELATIVE;
    if (!redis_time_argument(call, options.time_index, form, &at_ms)) return false;
    *expires_ms = (uint64_t)at_ms;
    return true;
}

static void write_value(struct redis_call *call, const struct gateway_item *item)
{
    if (item->exists)
        redis_write_bulk(call->out, item->value);
    else
        redis_write_null(call->out);
}

/* Reading */

static void get(struct redis_call *call)
{
    const struct gateway_item *item = redis_typed_item(call, 0, REDIS_STRING);

    if (item) write_value(call, item);
}

static void getdel(struct redis_call *call)
{
    struct gateway_item *item = redis_typed_item(call, 0, REDIS_STRING);

    if (!item) return;
    write_value(call, item);
    if (item->exists) gateway_item_delete(item);
}

static void getex(struct redis_call *call)
{
    struct options options;
    uint64_t expires_ms = 0;

    if (!parse_options(call->args, call->count, 2, TIMES | OPTION_PERSIST, &options)) {
        redis_write_error(call->out, REDIS_ERROR_SYNTAX);
        return;
    }

    struct gateway_item *item = redis_typed_item(call, 0, REDIS_STRING);
    if (!item || (item->exists && !read_expiry(call, options, &expires_ms))) return;
    write_value(call, item);
    if (item->exists && options.given != 0 && expires_ms != item->expires_ms)
        gateway_item_expire(item, expires_ms, call->now_ms);
}

static void mget(struct redis_call *call)
{
    for (size_t i = 0; i < call->key_count; i++)
        if (!redis_check_readable(call, redis_item(call, i))) return;
    redis_write_array(call->out, call->key_count);
    for (size_t i = 0; i < call->key_count; i++) {
        if (redis_type_of(redis_item(call, i)) == REDIS_STRING)
            write_value(call, redis_item(call, i));
        else
            redis_write_null(call->out);
    }
}

static void string_length(struct redis_call *call)
{
    const struct gateway_item *item = redis_item(call, 0);

    if (redis_type_of(item) == REDIS_STRING)
        redis_write_integer(call->out, (int64_t)item->size);
    else
        redis_write_error(call->out, REDIS_ERROR_TYPE);
}

static void getrange(struct redis_call *call)
{
    int64_t first = 0, last = 0;

    if (!redis_integer_argument(call, 2, &first) || !redis_integer_argument(call, 3, &last)) return;

    const struct gateway_item *item = redis_typed_item(call, 0, REDIS_STRING);
    if (!item) return;

    int64_t size = (int64_t)item->size;
    bool is_backward = first < 0 && last < 0 && first > last;
    if (first < 0) first = MAX(first + size, 0);
    if (last < 0) last = MAX(last + size, 0);
    last = MIN(last, size - 1);
    if (is_backward || first > last)
        redis_write_text(call->out, "");
    else
        redis_write_bulk(call->out, (struct sherd_bytes){(const char *)item->value.data + first,
                                                         (size_t)(last - first + 1)});
}

/* Overwriting */

static void store(struct redis_call *call, struct sherd_bytes value, struct options options)
{
    struct gateway_item *item = redis_item(call, 0);
    bool keeps_expiry = (options.given & OPTION_KEEPTTL) && item->exists;
    uint64_t expires_ms = keeps_expiry ? item->expires_ms : item->default_expires_ms;
    bool is_prevented = (options.given & (item->exists ? OPTION_NX : OPTION_XX)) != 0;

    if (!read_expiry(call, options, &expires_ms) || !redis_check_size(call, item, value.size))
        return;
    if (options.given & OPTION_GET) {
        if (!redis_typed_item(call, 0, REDIS_STRING)) return;
        write_value(call, item);
    } else if (is_prevented) {
        redis_write_null(call->out);
    } else {
        redis_write_ok(call->out);
    }
    if (!is_prevented) gateway_item_set(item, value, no_attributes, expires_ms, call->now_ms);
}

static void plan_set(struct redis_plan *plan)
{
    struct options options;

    if (!parse_set_options(plan->args, plan->count, &options)) return;
    if (options.given & (CONDITIONS | OPTION_KEEPTTL)) plan->need = GATEWAY_NEED_META;
    if (options.given & OPTION_GET) plan->need = GATEWAY_NEED_VALUE;
}

static void set(struct redis_call *call)
{
    struct options options;

    if (parse_set_options(call->args, call->count, &options))
        store(call, call->args[2], options);
    else
        redis_write_error(call->out, REDIS_ERROR_SYNTAX);
}

static void setex(struct redis_call *call)
{
    store(call, call->args[3], (struct options){OPTION_EX, 2});
}

static void psetex(struct redis_call *call)
{
    store(call, call->args[3], (struct options){OPTION_PX, 2});
}

static void getset(struct redis_call *call)
{
    store(call, call->args[2], (struct options){.given = OPTION_GET});
}

static bool check_pairs(struct redis_call *call)
{
    if (call->count % 2 == 0) {
        redis_write_arity_error(call->out, call->command);
        return false;
    }
    for (size_t i = 0; i < call->key_count; i++)
        if (!redis_check_size(call, redis_item(call, i), call->args[2 + 2 * i].size)) return false;
    return true;
}

static void store_pairs(struct redis_call *call)
{
    for (size_t i = 0; i < call->key_count; i++) {
        struct gateway_item *item = redis_item(call, i);

        gateway_item_set(item, call->args[2 + 2 * i], no_attributes, item->default_expires_ms,
                         call->now_ms);
    }
}

static void mset(struct redis_call *call)
{
    if (!check_pairs(call)) return;
    store_pairs(call);
    redis_write_ok(call->out);
}

/* SETNX is this with one pair. */
static void msetnx(struct redis_call *call)
{
    bool has_any = false;

    if (!check_pairs(call)) return;
    for (size_t i = 0; i < call->key_count; i++)
        has_any |= redis_item(call, i)->exists;
    if (!has_any) store_pairs(call);
    redis_write_integer(call->out, !has_any);
}

/* Changing in place */

/* Writes `part` at `offset`, behind zeros if the value is shorter, and replies with the size. */
static void write_at(struct redis_call *call, struct gateway_item *item, uint64_t offset,
                     struct sherd_bytes part)
{
    uint64_t size = MAX(item->size, offset + part.size);

    if (!redis_check_size(call, item, size)) return;

    char *bytes = calloc(1, size + 1);
    if (!bytes) {
        redis_write_error(call->out, REDIS_ERROR_MEMORY);
        return;
    }
    if (item->size != 0) memcpy(bytes, item->value.data, item->size);
    memcpy(bytes + offset, part.data, part.size);
    if (redis_update(call, item, (struct sherd_bytes){bytes, size}, no_attributes))
        redis_write_integer(call->out, (int64_t)size);
    free(bytes);
}

static void append(struct redis_call *call)
{
    struct gateway_item *item = redis_typed_item(call, 0, REDIS_STRING);

    if (item) write_at(call, item, item->size, call->args[2]);
}

static void setrange(struct redis_call *call)
{
    int64_t offset = 0;

    if (!redis_integer_argument(call, 2, &offset)) return;
    if (offset < 0) {
        redis_write_error(call->out, "ERR offset is out of range");
        return;
    }

    struct gateway_item *item = redis_typed_item(call, 0, REDIS_STRING);
    if (!item) return;
    if (call->args[3].size == 0)
        redis_write_integer(call->out, (int64_t)item->size);
    else
        write_at(call, item, (uint64_t)offset, call->args[3]);
}

static void add_to_counter(struct redis_call *call, int64_t change)
{
    struct gateway_item *item = redis_typed_item(call, 0, REDIS_STRING);
    char text[sizeof("-9223372036854775808")];
    int64_t number = 0;

    if (!item) return;
    if (item->exists && !redis_parse_integer(item->value, &number)) {
        redis_write_error(call->out, REDIS_ERROR_INTEGER);
        return;
    }
    if (!redis_add_integers(call, number, change, &number)) return;

    size_t size = (size_t)snprintf(text, sizeof(text), "%" PRId64, number);
    if (redis_update(call, item, (struct sherd_bytes){text, size}, no_attributes))
        redis_write_integer(call->out, number);
}

static void incr(struct redis_call *call) { add_to_counter(call, 1); }

static void decr(struct redis_call *call) { add_to_counter(call, -1); }

static void incrby(struct redis_call *call)
{
    int64_t change = 0;

    if (redis_integer_argument(call, 2, &change)) add_to_counter(call, change);
}

static void decrby(struct redis_call *call)
{
    int64_t change = 0;

    if (!redis_integer_argument(call, 2, &change)) return;
    if (change == INT64_MIN)
        redis_write_error(call->out, "ERR decrement would overflow");
    else
        add_to_counter(call, -change);
}

static void incrbyfloat(struct redis_call *call)
{
    struct gateway_item *item = redis_typed_item(call, 0, REDIS_STRING);
    char text[REDIS_FLOAT_TEXT_SIZE];
    long double number = 0, change = 0;

    if (!item) return;
    if ((item->exists && !redis_parse_float(item->value, &number)) ||
        !redis_parse_float(call->args[2], &change)) {
        redis_write_error(call->out, REDIS_ERROR_FLOAT);
        return;
    }
    if (!redis_add_floats(call, number, change, &number)) return;

    struct sherd_bytes value = redis_format_float(number, text);
    if (redis_update(call, item, value, no_attributes)) redis_write_bulk(call->out, value);
}

const struct redis_command redis_string_commands[] = {
    {"get", get, 2, 1, 1, 1, .need = GATEWAY_NEED_VALUE},
    {"mget", mget, -2, 1, -1, 1, .need = GATEWAY_NEED_VALUE},
    {"strlen", string_length, 2, 1, 1, 1, .need = GATEWAY_NEED_VALUE},
    {"getrange", getrange, 4, 1, 1, 1, .need = GATEWAY_NEED_VALUE},
    {"substr", getrange, 4, 1, 1, 1, .need = GATEWAY_NEED_VALUE},
    {"getdel", getdel, 2, 1, 1, 1, GATEWAY_NEED_VALUE, .flags = REDIS_WRITES},
    {"getex", getex, -2, 1, 1, 1, GATEWAY_NEED_VALUE, .flags = REDIS_WRITES},
    {"set", set, -3, 1, 1, 1, GATEWAY_NEED_NOTHING, REDIS_WRITES, .plan = plan_set},
    {"setex", setex, 4, 1, 1, 1, GATEWAY_NEED_NOTHING, .flags = REDIS_WRITES},
    {"psetex", psetex, 4, 1, 1, 1, GATEWAY_NEED_NOTHING, .flags = REDIS_WRITES},
    {"getset", getset, 3, 1, 1, 1, GATEWAY_NEED_VALUE, .flags = REDIS_WRITES},
    {"mset", mset, -3, 1, -1, 2, GATEWAY_NEED_NOTHING, .flags = REDIS_WRITES | REDIS_MAY_SPLIT},
    {"setnx", msetnx, 3, 1, 1, 1, GATEWAY_NEED_META, .flags = REDIS_WRITES},
    {"msetnx", msetnx, -3, 1, -1, 2, GATEWAY_NEED_META, .flags = REDIS_WRITES},
    {"append", append, 3, 1, 1, 1, GATEWAY_NEED_VALUE, .flags = REDIS_WRITES | REDIS_ONLY_ADDS},
    {"setrange", setrange, 4, 1, 1, 1, GATEWAY_NEED_VALUE, .flags = REDIS_WRITES},
    {"incr", incr, 2, 1, 1, 1, GATEWAY_NEED_VALUE, .flags = REDIS_WRITES | REDIS_ONLY_ADDS},
    {"decr", decr, 2, 1, 1, 1, GATEWAY_NEED_VALUE, .flags = REDIS_WRITES | REDIS_ONLY_ADDS},
    {"incrby", incrby, 3, 1, 1, 1, GATEWAY_NEED_VALUE, .flags = REDIS_WRITES | REDIS_ONLY_ADDS},
    {"decrby", decrby, 3, 1, 1, 1, GATEWAY_NEED_VALUE, .flags = REDIS_WRITES | REDIS_ONLY_ADDS},
    {"incrbyfloat", incrbyfloat, 3, 1, 1, 1, GATEWAY_NEED_VALUE,
     .flags = REDIS_WRITES | REDIS_ONLY_ADDS},
    {0},
};
