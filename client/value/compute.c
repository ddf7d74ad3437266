#include "client/value/compute.h"

#include <sherd/attributes.h>
#include <stdio.h>

#include "coord/operation/transaction.h"

struct sherd_plan sherd_plan_of(enum sherd_op_kind kind)
{
    /* clang-format off */
    static const struct sherd_plan plans[] = {
        [SHERD_OP_GET]        = {.goal = SHERD_GOAL_GET},
        [SHERD_OP_LOOK]       = {.goal = SHERD_GOAL_LOOK},
        [SHERD_OP_EXPLAIN]    = {.goal = SHERD_GOAL_LOOK, .ask_all = true},
        [SHERD_OP_SET]        = {.goal = SHERD_GOAL_SET, .is_write = true},
        [SHERD_OP_DELETE]     = {.goal = SHERD_GOAL_SET, .is_write = true},
        [SHERD_OP_CAS]        = {.goal = SHERD_GOAL_UPDATE, .is_write = true},
        [SHERD_OP_ADD]        = {.goal = SHERD_GOAL_UPDATE, .is_write = true},
        [SHERD_OP_REPLACE]    = {.goal = SHERD_GOAL_UPDATE, .is_write = true},
        [SHERD_OP_INCREMENT]  = {.goal = SHERD_GOAL_UPDATE, .is_write = true, .want_value = true},
        [SHERD_OP_APPEND]     = {.goal = SHERD_GOAL_UPDATE, .is_write = true, .want_value = true},
        [SHERD_OP_REMOVE]     = {.goal = SHERD_GOAL_UPDATE, .is_write = true},
        [SHERD_OP_TOUCH]      = {.goal = SHERD_GOAL_UPDATE, .is_write = true, .want_value = true},
        [SHERD_OP_PREPEND]    = {.goal = SHERD_GOAL_UPDATE, .is_write = true, .want_value = true},
        [SHERD_OP_TAKE]       = {.goal = SHERD_GOAL_UPDATE, .is_write = true, .want_value = true},
        [SHERD_OP_EVICT]      = {.goal = SHERD_GOAL_UPDATE, .is_write = true},
        [SHERD_OP_FINISH]     = {.goal = SHERD_GOAL_FINISH},
        [SHERD_OP_REPAIR]     = {.goal = SHERD_GOAL_REPAIR},
        [SHERD_OP_JOIN]       = {.goal = SHERD_GOAL_SET, .is_write = true, .is_join = true},
        [SHERD_OP_JOIN_CAS]   = {.goal = SHERD_GOAL_UPDATE, .is_write = true, .is_join = true},
        [SHERD_OP_JOIN_REPLACE] = {.goal = SHERD_GOAL_UPDATE, .is_write = true, .is_join = true},
        [SHERD_OP_SHUT]       = {.goal = SHERD_GOAL_FINISH},
        [SHERD_OP_SHED]       = {.goal = SHERD_GOAL_SHED},
        [SHERD_OP_REPAIR_VOTERS] = {.goal = SHERD_GOAL_REPAIR},
        [SHERD_OP_TXN_SET]    = {.is_task = true},
        [SHERD_OP_TXN_DELETE] = {.is_task = true},
        [SHERD_OP_TXN_END]    = {.goal = SHERD_GOAL_FINISH},
        [SHERD_OP_SETTLE]     = {.goal = SHERD_GOAL_FINISH},
        [SHERD_OP_REFRESH]    = {.goal = SHERD_GOAL_FINISH, .is_write = true},
        [SHERD_OP_SET_UNSIZED] = {.goal = SHERD_GOAL_SET, .is_write = true},
        [SHERD_OP_MARK]       = {.goal = SHERD_GOAL_UPDATE, .is_write = true},
        [SHERD_OP_FILL]       = {.goal = SHERD_GOAL_UPDATE, .is_write = true},
        [SHERD_OP_JOIN_FILL]  = {.goal = SHERD_GOAL_UPDATE, .is_write = true, .is_join = true},
    };
    /* clang-format on */
    struct sherd_plan plan = {0};

    if ((unsigned)kind >= sizeof(plans) / sizeof(plans[0])) return plan;
    plan = plans[kind];
    plan.is_known = true;
    return plan;
}

static bool is_expected(const struct sherd_op *op, const struct sherd_current *current)
{
    return current->version.clock == op->expect.clock &&
           current->version.client == op->expect.client &&
           current->version.epoch == op->expect.epoch;
}

static bool expects_nothing(const struct sherd_op *op)
{
    return op->expect.clock == 0 && op->expect.client == 0 && op->expect.epoch == 0;
}

/* A victim may have expired and still have its shards; a full cache cannot wait until they go. */
static bool evicts_expired(const struct sherd_op *op, const struct sherd_current *current)
{
    return op->kind == SHERD_OP_EVICT && current->expires_ms != 0 && is_expected(op, current);
}

static bool is_as_read(const struct sherd_transaction_task *task,
                       const struct sherd_current *current)
{
    const struct sherd_transaction_key *key = task->key;

    return !key || !key->reads ||
           sherd_transaction_key_is_as_read(key, current->exists,
                                            sherd_ballot_of(current->version));
}

/* Such a value has an encoding of its own, which added bytes would break. */
static bool has_redis_type(const struct sherd_current *current)
{
    struct sherd_bytes type;

    return current->exists &&
           sherd_attributes_find(current->attributes, SHERD_ATTRIBUTE_REDIS_TYPE, &type);
}

/* Whether the key is in the state that the operation asks for. */
static enum sherd_outcome check_state(const struct sherd_op *op,
                                      const struct sherd_current *current, uint64_t wall_ms)
{
    switch ((int)op->kind) {
    case SHERD_OP_MARK:
        return current->exists || current->expires_ms > wall_ms ? SHERD_CONFLICT : SHERD_OK;
    case SHERD_OP_FILL:
    case SHERD_OP_JOIN_FILL: return is_expected(op, current) ? SHERD_OK : SHERD_CONFLICT;
    case SHERD_OP_CAS:
    case SHERD_OP_JOIN_CAS:
        if (current->exists) return is_expected(op, current) ? SHERD_OK : SHERD_CONFLICT;
        return expects_nothing(op) ? SHERD_OK : SHERD_NOT_FOUND;
    case SHERD_OP_TXN_SET:
    case SHERD_OP_TXN_DELETE: return is_as_read(op->context, current) ? SHERD_OK : SHERD_NOT_FOUND;
    case SHERD_OP_ADD: return current->exists ? SHERD_CONFLICT : SHERD_OK;
    case SHERD_OP_APPEND:
    case SHERD_OP_PREPEND: return has_redis_type(current) ? SHERD_BAD_VALUE : SHERD_OK;
    case SHERD_OP_REPLACE:
    case SHERD_OP_JOIN_REPLACE: return current->exists ? SHERD_OK : SHERD_NOT_FOUND;
    case SHERD_OP_REMOVE:
    case SHERD_OP_TOUCH:
    case SHERD_OP_TAKE:
    case SHERD_OP_EVICT:
        if (!current->exists) return evicts_expired(op, current) ? SHERD_OK : SHERD_NOT_FOUND;
        return !op->use_expect || is_expected(op, current) ? SHERD_OK : SHERD_CONFLICT;
    default: return SHERD_OK;
    }
}

/* A decimal int64, nothing else around it. */
static bool parse_number(struct sherd_bytes text, int64_t *out)
{
    const char *at = text.data;
    size_t i = 0;
    bool negative = text.size > 0 && at[0] == '-';
    int64_t number = 0;

    if (negative) i++;
    if (i == text.size) return false;
    for (; i < text.size; i++) {
        int digit = at[i] - '0';
        if (digit < 0 || digit > 9) return false;
        if (__builtin_mul_overflow(number, 10, &number) ||
            __builtin_sub_overflow(number, digit, &number))
            return false; /* counted below zero, where there is one number more */
    }
    if (!negative && __builtin_sub_overflow(0, number, &number)) return false;
    *out = number;
    return true;
}

static enum sherd_outcome increment(const struct sherd_op *op, const struct sherd_current *current,
                                    struct sherd_new_value *out)
{
    int64_t number = 0;
    int size;

    if (current->exists && !parse_number(current->bytes, &number)) return SHERD_BAD_VALUE;
    if (__builtin_add_overflow(number, op->delta, &out->number)) return SHERD_BAD_VALUE;
    size = snprintf(out->digits, sizeof(out->digits), "%lld", (long long)out->number);
    out->head = (struct sherd_bytes){out->digits, (size_t)size};
    return SHERD_OK;
}

static enum sherd_outcome concatenate(struct sherd_bytes head, struct sherd_bytes tail,
                                      struct sherd_new_value *out)
{
    out->head = head;
    out->tail = tail;
    return head.size + tail.size > SHERD_VALUE_MAX ? SHERD_TOO_BIG : SHERD_OK;
}

/* Whether the new value is made from one that is there. */
static bool builds_on(const struct sherd_op *op, const struct sherd_current *current)
{
    return current->exists && sherd_plan_of(op->kind).want_value;
}

static uint64_t expiry_of(const struct sherd_op *op, const struct sherd_current *current,
                          uint64_t wall_ms)
{
    uint64_t ttl_ms = op->ttl_ms ? op->ttl_ms : current->ttl_ms;

    if (op->expires_ms != 0) return op->expires_ms == UINT64_MAX ? 0 : op->expires_ms;
    if (op->ttl_ms == 0 && op->kind != SHERD_OP_TOUCH && builds_on(op, current))
        return current->expires_ms;
    if (ttl_ms == 0 || ttl_ms == UINT64_MAX) return 0; /* never */
    return ttl_ms > UINT64_MAX - wall_ms ? UINT64_MAX : wall_ms + ttl_ms;
}

enum sherd_outcome sherd_compute(const struct sherd_op *op, const struct sherd_current *current,
                                 uint64_t wall_ms, struct sherd_new_value *out)
{
    enum sherd_outcome outcome = check_state(op, current, wall_ms);
    struct sherd_bytes old = current->exists ? current->bytes : (struct sherd_bytes){NULL, 0};

    if (outcome != SHERD_OK) return outcome;
    *out = (struct sherd_new_value){
        .attributes = builds_on(op, current) ? current->attributes : op->attributes,
        .expires_ms = expiry_of(op, current, wall_ms),
    };
    out->tombstone = op->expires_ms != 0 && op->expires_ms <= wall_ms;
    if (sherd_plan_of(op->kind).is_join) {
        out->chunks = (struct sherd_chunks_name){
            .stamp = op->large, .uploader = (uint64_t)op->delta, .size = (uint64_t)op->number};
        return SHERD_OK;
    }
    switch ((int)op->kind) {
    case SHERD_OP_DELETE:
    case SHERD_OP_REMOVE:
    case SHERD_OP_TAKE:
    case SHERD_OP_EVICT:
    case SHERD_OP_TXN_DELETE: *out = (struct sherd_new_value){.tombstone = true}; return SHERD_OK;
    case SHERD_OP_MARK:
        *out = (struct sherd_new_value){.tombstone = true, .kept_until_ms = op->expires_ms};
        return SHERD_OK;
    case SHERD_OP_INCREMENT: return increment(op, current, out);
    case SHERD_OP_APPEND: return concatenate(old, op->value, out);
    case SHERD_OP_PREPEND: return concatenate(op->value, old, out);
    case SHERD_OP_TOUCH:
        out->head = old;
        out->chunks = current->chunks;
        return SHERD_OK;
    default: out->head = op->value; return SHERD_OK;
    }
}
