#include "client/gateway/redis/command.h"

#include <inttypes.h>
#include <math.h>
#include <sherd/attributes.h>
#include <stdckdint.h>

#include "client/gateway/core/databases.h"

static bool refuse(struct redis_call *call, const char *error)
{
    redis_write_error(call->out, "%s", error);
    return false;
}

enum redis_type redis_type_of(const struct gateway_item *item)
{
    struct sherd_bytes name;

    if (item->attributes.size == 0 ||
        !sherd_attributes_find(item->attributes, SHERD_ATTRIBUTE_REDIS_TYPE, &name))
        return REDIS_STRING;
    return redis_is_word(name, "hash") ? REDIS_HASH : REDIS_OTHER_TYPE;
}

bool redis_check_readable(struct redis_call *call, const struct gateway_item *item)
{
    return !item->is_large ||
           refuse(call, "ERR the value is larger than 4 MiB: read it over HTTP or with sherd get");
}

struct gateway_item *redis_typed_item(struct redis_call *call, size_t index, enum redis_type type)
{
    struct gateway_item *item = redis_item(call, index);

    if (item->exists && redis_type_of(item) != type) {
        refuse(call, REDIS_ERROR_TYPE);
        return NULL;
    }
    return redis_check_readable(call, item) ? item : NULL;
}

bool redis_check_size(struct redis_call *call, const struct gateway_item *item, uint64_t size)
{
    if (size <= item->value_max) return true;
    redis_write_error(call->out, "ERR string exceeds maximum allowed size (%" PRIu64 " bytes)",
                      item->value_max);
    return false;
}

bool redis_update(struct redis_call *call, struct gateway_item *item, struct sherd_bytes value,
                  struct sherd_bytes new_attributes)
{
    struct sherd_bytes attributes = item->exists ? item->attributes : new_attributes;
    uint64_t expires_ms = item->exists ? item->expires_ms : item->default_expires_ms;

    if (!redis_check_size(call, item, value.size)) return false;
    return gateway_item_set_copy(item, value, attributes, expires_ms, call->now_ms) ||
           refuse(call, REDIS_ERROR_MEMORY);
}

bool redis_integer_argument(struct redis_call *call, size_t index, int64_t *out)
{
    return redis_parse_integer(call->args[index], out) || refuse(call, REDIS_ERROR_INTEGER);
}

bool redis_parse_database(struct sherd_bytes text, unsigned *out)
{
    int64_t number = 0;

    if (!redis_parse_integer(text, &number) || number < 0 || number >= GATEWAY_DATABASES)
        return false;
    *out = (unsigned)number;
    return true;
}

bool redis_database_argument(struct redis_call *call, size_t index, unsigned *out)
{
    int64_t number = 0;

    if (!redis_integer_argument(call, index, &number)) return false;
    if (number < INT32_MIN || number > INT32_MAX)
        return refuse(call,
                      "ERR value is out of range, value must between -2147483648 and 2147483647");
    return redis_parse_database(call->args[index], out) ||
           refuse(call, "ERR DB index is out of range");
}

bool redis_add_integers(struct redis_call *call, int64_t a, int64_t b, int64_t *sum)
{
    return !ckd_add(sum, a, b) || refuse(call, "ERR increment or decrement would overflow");
}

bool redis_add_floats(struct redis_call *call, long double a, long double b, long double *sum)
{
    *sum = a + b;
    return isfinite(*sum) || refuse(call, "ERR increment would produce NaN or Infinity");
}

void redis_write_arity_error(struct redis_writer *out, const struct redis_command *command)
{
    redis_write_error(out, "ERR wrong number of arguments for '%s' command", command->name);
}

/* Clients repeat a command after TRYAGAIN, CLUSTERDOWN, LOADING and some other codes. They know no
 * meaning for the two that are used here, and hand the error to the program. */
void redis_write_failure(struct redis_writer *out, enum sherd_outcome outcome)
{
    if (outcome == SHERD_UNCERTAIN)
        redis_write_error(out, "UNCERTAIN %s", gateway_outcome_text(outcome));
    else
        redis_write_error(out, "ERR %s: %s", sherd_outcome_name(outcome),
                          gateway_outcome_text(outcome));
}

const char *redis_type_name(const struct gateway_item *item)
{
    static const char *const names[] = {
        [REDIS_STRING] = "string", [REDIS_HASH] = "hash", [REDIS_OTHER_TYPE] = "unknown"};

    return item->exists ? names[redis_type_of(item)] : "none";
}
