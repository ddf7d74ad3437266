#include "client/gateway/redis/expiry.h"

#include <stdckdint.h>
#include <sys/param.h>

#include "client/gateway/redis/table.h"

enum { SECOND_MS = 1000 };

struct conditions {
    bool nx, xx, gt, lt;
};

bool redis_time_argument(struct redis_call *call, size_t index, unsigned form, int64_t *at_ms)
{
    int64_t base_ms = (form & REDIS_TIME_RELATIVE) ? (int64_t)call->now_ms : 0, number = 0;

    if (!redis_integer_argument(call, index, &number)) return false;
    if ((number > 0 || !(form & REDIS_TIME_POSITIVE)) &&
        !ckd_mul(at_ms, number, (form & REDIS_TIME_SECONDS) ? SECOND_MS : 1) &&
        !ckd_add(at_ms, *at_ms, base_ms))
        return true;
    redis_write_error(call->out, "ERR invalid expire time in '%s' command", call->command->name);
    return false;
}

static bool read_conditions(struct redis_call *call, struct conditions *c)
{
    for (size_t i = 3; i < call->count; i++) {
        struct sherd_bytes word = call->args[i];

        if (redis_is_word(word, "nx")) {
            c->nx = true;
        } else if (redis_is_word(word, "xx")) {
            c->xx = true;
        } else if (redis_is_word(word, "gt")) {
            c->gt = true;
        } else if (redis_is_word(word, "lt")) {
            c->lt = true;
        } else {
            redis_write_error(call->out, "ERR Unsupported option %.*s", REDIS_SHOWN(word));
            return false;
        }
    }

    bool has_nx_and_more = c->nx && (c->xx || c->gt || c->lt);
    if (!has_nx_and_more && !(c->gt && c->lt)) return true;
    redis_write_error(call->out, "ERR %s options at the same time are not compatible",
                      has_nx_and_more ? "NX and XX, GT or LT" : "GT and LT");
    return false;
}

/* A key without an expiry counts as one that expires later than any other. */
static bool conditions_hold(struct conditions c, int64_t old_ms, int64_t new_ms)
{
    if (old_ms == 0) return !c.xx && !c.gt;
    return !c.nx && (!c.gt || new_ms > old_ms) && (!c.lt || new_ms < old_ms);
}

static void set_expiry(struct redis_call *call, unsigned form)
{
    struct gateway_item *item = redis_item(call, 0);
    struct conditions conditions = {0};
    int64_t at_ms = 0;

    if (!read_conditions(call, &conditions) || !redis_time_argument(call, 2, form, &at_ms)) return;

    bool applies = item->exists && conditions_hold(conditions, (int64_t)item->expires_ms, at_ms);
    if (applies) gateway_item_expire(item, (uint64_t)MAX(at_ms, 1), call->now_ms);
    redis_write_integer(call->out, applies);
}

static void expire(struct redis_call *call)
{
    set_expiry(call, REDIS_TIME_SECONDS | REDIS_TIME_RELATIVE);
}

static void pexpire(struct redis_call *call) { set_expiry(call, REDIS_TIME_RELATIVE); }

static void expireat(struct redis_call *call) { set_expiry(call, REDIS_TIME_SECONDS); }

static void pexpireat(struct redis_call *call) { set_expiry(call, 0); }

static void persist(struct redis_call *call)
{
    struct gateway_item *item = redis_item(call, 0);

    redis_write_integer(call->out, item->expires_ms != 0);
    if (item->expires_ms != 0) gateway_item_expire(item, 0, call->now_ms);
}

static void write_expiry(struct redis_call *call, uint64_t base_ms, uint64_t unit_ms)
{
    const struct gateway_item *item = redis_item(call, 0);
    uint64_t time_ms = MAX(item->expires_ms, base_ms) - base_ms;

    if (item->is_lost)
        redis_write_failure(call->out, SHERD_LOST);
    else if (item->expires_ms == 0)
        redis_write_integer(call->out, item->exists ? -1 : -2);
    else
        redis_write_integer(call->out, (int64_t)((time_ms + unit_ms / 2) / unit_ms));
}

static void ttl(struct redis_call *call) { write_expiry(call, call->now_ms, SECOND_MS); }

static void pttl(struct redis_call *call) { write_expiry(call, call->now_ms, 1); }

static void expiretime(struct redis_call *call) { write_expiry(call, 0, SECOND_MS); }

static void pexpiretime(struct redis_call *call) { write_expiry(call, 0, 1); }

const struct redis_command redis_expiry_commands[] = {
    {"expire", expire, -3, 1, 1, 1, GATEWAY_NEED_VALUE, .flags = REDIS_WRITES},
    {"pexpire", pexpire, -3, 1, 1, 1, GATEWAY_NEED_VALUE, .flags = REDIS_WRITES},
    {"expireat", expireat, -3, 1, 1, 1, GATEWAY_NEED_VALUE, .flags = REDIS_WRITES},
    {"pexpireat", pexpireat, -3, 1, 1, 1, GATEWAY_NEED_VALUE, .flags = REDIS_WRITES},
    {"persist", persist, 2, 1, 1, 1, GATEWAY_NEED_VALUE, .flags = REDIS_WRITES},
    {"ttl", ttl, 2, 1, 1, 1, .need = GATEWAY_NEED_META},
    {"pttl", pttl, 2, 1, 1, 1, .need = GATEWAY_NEED_META},
    {"expiretime", expiretime, 2, 1, 1, 1, .need = GATEWAY_NEED_META},
    {"pexpiretime", pexpiretime, 2, 1, 1, 1, .need = GATEWAY_NEED_META},
    {0},
};
