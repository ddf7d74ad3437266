/* The commands on hashes. Each reads the whole hash, and a change stores the whole again. */
#include <errno.h>
#include <inttypes.h>
#include <math.h>
#include <sherd/attributes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/redis/hash_value.h"
#include "client/gateway/redis/table.h"

enum { RANDOM_REPEATS_MAX = 1 << 20 };

/* What a reply tells of each field. */
enum { NAMES = 1 << 0, VALUES = 1 << 1 };

typedef void hash_fn(struct redis_call *call, struct redis_hash *hash);

/* Calls `body` on the hash of the key, or replies with an error. A missing key is an empty hash. */
static void with_hash(struct redis_call *call, hash_fn *body)
{
    const struct gateway_item *item = redis_typed_item(call, 0, REDIS_HASH);
    struct redis_hash hash;

    if (!item) return;

    int rc = redis_hash_init(&hash, item->exists ? &item->value : NULL, call->count / 2);
    if (rc < 0) {
        redis_write_error(call->out, "%s",
                          rc == -ENOMEM ? REDIS_ERROR_MEMORY
                                        : "ERR the value is marked as a hash, but is not one");
        return;
    }
    body(call, &hash);
    redis_hash_fini(&hash);
}

/* Replies with an error if it returns false. Otherwise the fields' bytes are no longer valid. */
static bool store(struct redis_call *call, const struct redis_hash *hash)
{
    struct gateway_buffer value = {0};
    char attributes[32];
    size_t attributes_size = 0;
    bool is_stored = false;

    if (hash->length == 0) {
        gateway_item_delete(redis_item(call, 0));
        return true;
    }
    sherd_attributes_add(attributes, sizeof(attributes), &attributes_size,
                         SHERD_ATTRIBUTE_REDIS_TYPE, (struct sherd_bytes){"hash", strlen("hash")});
    redis_hash_encode(hash, &value);
    if (value.has_failed)
        redis_write_error(call->out, REDIS_ERROR_MEMORY);
    else
        is_stored =
            redis_update(call, redis_item(call, 0), (struct sherd_bytes){value.data, value.size},
                         (struct sherd_bytes){attributes, attributes_size});
    gateway_buffer_fini(&value);
    return is_stored;
}

/* Writing */

static void set_fields(struct redis_call *call, struct redis_hash *hash)
{
    int64_t added = 0;

    for (size_t i = 2; i < call->count; i += 2)
        added += redis_hash_set(hash, call->args[i], call->args[i + 1]);
    if (!store(call, hash)) return;
    if (redis_is_word(call->args[0], "hmset"))
        redis_write_ok(call->out);
    else
        redis_write_integer(call->out, added);
}

static void hset(struct redis_call *call)
{
    if (call->count % 2 != 0)
        redis_write_arity_error(call->out, call->command);
    else
        with_hash(call, set_fields);
}

static void set_new_field(struct redis_call *call, struct redis_hash *hash)
{
    if (redis_hash_find(hash, call->args[2]))
        redis_write_integer(call->out, 0);
    else
        set_fields(call, hash);
}

static void delete_fields(struct redis_call *call, struct redis_hash *hash)
{
    int64_t deleted = 0;

    for (size_t i = 2; i < call->count; i++)
        deleted += redis_hash_delete(hash, call->args[i]);
    if (deleted == 0 || store(call, hash)) redis_write_integer(call->out, deleted);
}

static void add_integer(struct redis_call *call, struct redis_hash *hash)
{
    const struct redis_field *field = redis_hash_find(hash, call->args[2]);
    int64_t number = 0, step = 0;
    char text[24];

    redis_parse_integer(call->args[3], &step);
    if (field && !redis_parse_integer(field->value, &number)) {
        redis_write_error(call->out, "ERR hash value is not an integer");
        return;
    }
    if (!redis_add_integers(call, number, step, &number)) return;

    size_t size = (size_t)snprintf(text, sizeof(text), "%" PRId64, number);
    redis_hash_set(hash, call->args[2], (struct sherd_bytes){text, size});
    if (store(call, hash)) redis_write_integer(call->out, number);
}

/* As in Redis, a bad argument is reported before a wrong type. */
static void hincrby(struct redis_call *call)
{
    int64_t step;

    if (redis_integer_argument(call, 3, &step)) with_hash(call, add_integer);
}

static void add_float(struct redis_call *call, struct redis_hash *hash)
{
    const struct redis_field *field = redis_hash_find(hash, call->args[2]);
    long double number = 0, step = 0;
    char text[REDIS_FLOAT_TEXT_SIZE];

    redis_parse_float(call->args[3], &step);
    if (field && !redis_parse_float(field->value, &number)) {
        redis_write_error(call->out, "ERR hash value is not a float");
        return;
    }
    if (!redis_add_floats(call, number, step, &number)) return;

    struct sherd_bytes sum = redis_format_float(number, text);
    redis_hash_set(hash, call->args[2], sum);
    if (store(call, hash)) redis_write_bulk(call->out, sum);
}

static void hincrbyfloat(struct redis_call *call)
{
    long double step;

    if (!redis_parse_float(call->args[3], &step))
        redis_write_error(call->out, REDIS_ERROR_FLOAT);
    else if (!isfinite(step))
        redis_write_error(call->out, "ERR value is NaN or Infinity");
    else
        with_hash(call, add_float);
}

/* Reading */

static void tell_values(struct redis_call *call, struct redis_hash *hash)
{
    if (call->command->arity < 0) redis_write_array(call->out, call->count - 2);
    for (size_t i = 2; i < call->count; i++) {
        const struct redis_field *field = redis_hash_find(hash, call->args[i]);

        if (field)
            redis_write_bulk(call->out, field->value);
        else
            redis_write_null(call->out);
    }
}

static void tell_exists(struct redis_call *call, struct redis_hash *hash)
{
    redis_write_integer(call->out, redis_hash_find(hash, call->args[2]) != NULL);
}

static void tell_size(struct redis_call *call, struct redis_hash *hash)
{
    const struct redis_field *field = redis_hash_find(hash, call->args[2]);

    redis_write_integer(call->out, field ? (int64_t)field->value.size : 0);
}

static void tell_length(struct redis_call *call, struct redis_hash *hash)
{
    redis_write_integer(call->out, (int64_t)hash->length);
}

static void write_fields(struct redis_writer *out, const struct redis_field *fields, size_t count,
                         unsigned parts)
{
    for (size_t i = 0; i < count; i++) {
        if (parts & NAMES) redis_write_bulk(out, fields[i].name);
        if (parts & VALUES) redis_write_bulk(out, fields[i].value);
    }
}

static void tell_all(struct redis_call *call, struct redis_hash *hash)
{
    redis_write_map(call->out, hash->length);
    write_fields(call->out, hash->fields, hash->length, NAMES | VALUES);
}

static void tell_column(struct redis_call *call, struct redis_hash *hash)
{
    redis_write_array(call->out, hash->length);
    write_fields(call->out, hash->fields, hash->length,
                 redis_is_word(call->args[0], "hkeys") ? NAMES : VALUES);
}

/* HSCAN */

static bool parse_scan_options(struct redis_call *call, const struct sherd_bytes **pattern)
{
    for (size_t i = 3; i < call->count; i += 2) {
        bool has_value = i + 1 < call->count;
        int64_t count = 0;

        if (has_value && redis_is_word(call->args[i], "match")) {
            *pattern = &call->args[i + 1];
            continue;
        }
        if (has_value && redis_is_word(call->args[i], "count") &&
            !redis_integer_argument(call, i + 1, &count))
            return false;
        if (count < 1) {
            redis_write_error(call->out, REDIS_ERROR_SYNTAX);
            return false;
        }
    }
    return true;
}

/* Every page would read the whole hash. So the first has all fields, as Redis's has for a small
 * hash. */
static void scan_fields(struct redis_call *call, struct redis_hash *hash)
{
    const struct sherd_bytes *pattern = NULL;
    size_t count = 0, steps = REDIS_MATCH_STEPS;

    if (hash->length != 0 && !parse_scan_options(call, &pattern)) return;
    for (size_t i = 0; i < hash->length; i++)
        if (!pattern || redis_matches(*pattern, hash->fields[i].name, &steps))
            hash->fields[count++] = hash->fields[i];
    if (steps == 0) {
        redis_write_error(call->out, REDIS_ERROR_PATTERN);
        return;
    }
    redis_write_array(call->out, 2);
    redis_write_text(call->out, "0");
    redis_write_array(call->out, 2 * count);
    write_fields(call->out, hash->fields, count, NAMES | VALUES);
}

static void hscan(struct redis_call *call)
{
    int64_t cursor;

    if (redis_parse_integer(call->args[2], &cursor))
        with_hash(call, scan_fields);
    else
        redis_write_error(call->out, "ERR invalid cursor");
}

/* HRANDFIELD */

static size_t random_below(unsigned short state[3], size_t bound)
{
    return (size_t)(erand48(state) * (double)bound);
}

/* A negative count allows repeats. */
static void pick_fields(struct redis_call *call, struct redis_hash *hash)
{
    bool has_count = call->count > 2, has_values = call->count > 3;
    unsigned short state[3];
    int64_t asked = 1;

    if (has_count) redis_parse_integer(call->args[2], &asked);

    size_t count = (size_t)llabs(asked);
    if (hash->length == 0 || (asked > 0 && count > hash->length)) count = hash->length;
    if (has_count)
        redis_write_array(call->out, has_values && !call->out->is_resp3 ? 2 * count : count);
    else if (count == 0)
        redis_write_null(call->out);
    arc4random_buf(state, sizeof(state));
    for (size_t i = 0, left = hash->length; i < count; i++) {
        struct redis_field *field = &hash->fields[random_below(state, left)];

        if (has_values && call->out->is_resp3) redis_write_array(call->out, 2);
        write_fields(call->out, field, 1, has_values ? NAMES | VALUES : NAMES);
        if (asked > 0) *field = hash->fields[--left];
    }
}

static void hrandfield(struct redis_call *call)
{
    int64_t count = 1;

    if (call->count > 2 && !redis_integer_argument(call, 2, &count)) return;
    if (count < -RANDOM_REPEATS_MAX)
        redis_write_error(call->out, "ERR value is out of range: the limit is %d fields",
                          RANDOM_REPEATS_MAX);
    else if (call->count > 4 || (call->count == 4 && !redis_is_word(call->args[3], "withvalues")))
        redis_write_error(call->out, REDIS_ERROR_SYNTAX);
    else
        with_hash(call, pick_fields);
}

static void hsetnx(struct redis_call *call) { with_hash(call, set_new_field); }
static void hdel(struct redis_call *call) { with_hash(call, delete_fields); }
static void hget(struct redis_call *call) { with_hash(call, tell_values); }
static void hexists(struct redis_call *call) { with_hash(call, tell_exists); }
static void hstrlen(struct redis_call *call) { with_hash(call, tell_size); }
static void hlen(struct redis_call *call) { with_hash(call, tell_length); }
static void hgetall(struct redis_call *call) { with_hash(call, tell_all); }
static void hkeys_or_hvals(struct redis_call *call) { with_hash(call, tell_column); }

#define HASH_COMMAND(name, run, arity, flags) \
    {name, run, arity, 1, 1, 1, GATEWAY_NEED_VALUE, flags, NULL, NULL}

const struct redis_command redis_hash_commands[] = {
    HASH_COMMAND("hset", hset, -4, REDIS_WRITES),
    HASH_COMMAND("hmset", hset, -4, REDIS_WRITES),
    HASH_COMMAND("hsetnx", hsetnx, 4, REDIS_WRITES),
    HASH_COMMAND("hdel", hdel, -3, REDIS_WRITES),
    HASH_COMMAND("hincrby", hincrby, 4, REDIS_WRITES | REDIS_ONLY_ADDS),
    HASH_COMMAND("hincrbyfloat", hincrbyfloat, 4, REDIS_WRITES | REDIS_ONLY_ADDS),
    HASH_COMMAND("hget", hget, 3, 0),
    HASH_COMMAND("hmget", hget, -3, 0),
    HASH_COMMAND("hexists", hexists, 3, 0),
    HASH_COMMAND("hstrlen", hstrlen, 3, 0),
    HASH_COMMAND("hlen", hlen, 2, 0),
    HASH_COMMAND("hgetall", hgetall, 2, 0),
    HASH_COMMAND("hkeys", hkeys_or_hvals, 2, 0),
    HASH_COMMAND("hvals", hkeys_or_hvals, 2, 0),
    HASH_COMMAND("hscan", hscan, -3, REDIS_COSTLY),
    HASH_COMMAND("hrandfield", hrandfield, -2, REDIS_COSTLY),
    {0},
};
