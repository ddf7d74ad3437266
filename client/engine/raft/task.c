#include "client/engine/raft/task.h"

#include <stdlib.h>
#include <string.h>

#include "client/value/compute.h"
#include "client/value/key_space.h"
#include "client/value/value.h"

static_assert(SHERD_RAFT_VALUE_MAX == SHERD_RAFT_VALUE_BYTES_MAX, "the public limit is the nodes'");

typedef void result_handler(void *context, const struct sherd_raft_result *result);

static void ask(struct sherd_task *t, struct sherd_raft_request request, result_handler *done)
{
    t->exchange = (struct sherd_exchange){
        .key = t->key,
        .request = request,
        .deadline_us = t->deadline_us,
        .done = done,
        .context = t,
    };
    sherd_relay_send(t->relay, &t->exchange);
}

static struct sherd_version version_of(uint64_t revision)
{
    return sherd_version_of(sherd_raft_version(revision));
}

/* Copies the bytes, attributes and all else of a value that was read. */
static enum sherd_outcome keep_found(struct sherd_task *t, const struct sherd_raft_result *r)
{
    struct sherd_value found = {.version = version_of(r->revision), .expires_ms = r->expires_ms};
    bool is_look = t->op->kind == SHERD_OP_LOOK;

    if (!is_look && sherd_value_copy_bytes(&found, r->value, r->attributes) < 0)
        return SHERD_NO_MEMORY;
    sherd_value_fini(&t->yield.value);
    t->yield = (struct sherd_op_yield){.value = found, .size = r->size};
    return SHERD_OK;
}

static void on_read(void *context, const struct sherd_raft_result *r)
{
    struct sherd_task *t = context;

    t->done(t, r->outcome == SHERD_OK ? keep_found(t, r) : r->outcome);
}

/* ---- writing ---- */

static void on_current(void *context, const struct sherd_raft_result *r);
static void write_over(struct sherd_task *t, const struct sherd_raft_result *found);
static void write_unread(struct sherd_task *t);

static void read_current(struct sherd_task *t)
{
    ask(t, (struct sherd_raft_request){.operation = SHERD_RAFT_GET}, on_current);
}

static void on_written(void *context, const struct sherd_raft_result *r)
{
    struct sherd_task *t = context;
    uint8_t condition = t->exchange.request.condition;
    bool is_unmet = r->outcome == SHERD_CONFLICT || r->outcome == SHERD_NOT_FOUND;
    bool had_been_late = t->was_late;

    t->was_late = r->outcome == SHERD_CLOCK;
    if (t->was_late || (is_unmet && (had_been_late || sherd_plan_of(t->op->kind).want_value))) {
        if (!sherd_relay_may_repeat(&t->exchange))
            t->done(t, SHERD_TIMEOUT);
        else if (had_been_late)
            write_unread(t);
        else if (r->outcome == SHERD_CONFLICT && condition == SHERD_RAFT_IF_REVISION)
            write_over(t, r); /* it has brought the current value */
        else
            read_current(t);
        return;
    }
    if (t->op->kind != SHERD_OP_TAKE) t->yield.value.version = version_of(r->revision);
    t->done(t, r->outcome == SHERD_NOT_FOUND && condition == SHERD_RAFT_ALWAYS ? SHERD_OK
                                                                               : r->outcome);
}

/* To delete a key on the condition that it has no value is only to check that. */
static void on_absence_checked(void *context, const struct sherd_raft_result *r)
{
    struct sherd_raft_result as_write = {.outcome = r->outcome};

    if (r->outcome == SHERD_OK) as_write.outcome = SHERD_CONFLICT;
    if (r->outcome == SHERD_NOT_FOUND) as_write.outcome = SHERD_OK;
    on_written(context, &as_write);
}

static uint8_t *append(uint8_t *to, struct sherd_bytes bytes)
{
    return bytes.size != 0 ? mempcpy(to, bytes.data, bytes.size) : to;
}

/* The parts of a new value may point into an answer, which a second attempt would outlive. */
static enum sherd_outcome fill_put(struct sherd_task *t, const struct sherd_new_value *value,
                                   struct sherd_raft_request *put)
{
    size_t size = sherd_new_value_size(value);

    if (size > t->value_bytes_max) return SHERD_TOO_BIG;
    free(t->made);
    t->made = malloc(value->attributes.size + size + 1);
    if (!t->made) return SHERD_NO_MEMORY;
    append(append(append(t->made, value->attributes), value->head), value->tail);
    put->operation = SHERD_RAFT_PUT;
    put->expires_ms = value->expires_ms;
    put->attributes = (struct sherd_bytes){t->made, value->attributes.size};
    put->value = (struct sherd_bytes){t->made + value->attributes.size, size};
    t->yield = (struct sherd_op_yield){.value.expires_ms = value->expires_ms, .size = size};
    return SHERD_OK;
}

/* Writes what the operation makes of `current`, on the condition that `request` has. */
static void write_if(struct sherd_task *t, struct sherd_current current,
                     struct sherd_raft_request request)
{
    struct sherd_new_value value;
    enum sherd_outcome outcome;

    current.ttl_ms = t->ttl_ms;
    request.operation = SHERD_RAFT_DELETE;
    outcome = sherd_compute(t->op, &current, t->relay->peers->wall_ms, &value);
    if (outcome == SHERD_OK && !value.tombstone) outcome = fill_put(t, &value, &request);
    if (outcome != SHERD_OK) {
        t->done(t, outcome);
        return;
    }
    t->yield.number = value.number;
    if (value.tombstone && request.condition == SHERD_RAFT_IF_ABSENT)
        ask(t, (struct sherd_raft_request){.operation = SHERD_RAFT_STAT}, on_absence_checked);
    else
        ask(t, request, on_written);
}

static void write_if_absent(struct sherd_task *t)
{
    write_if(t, (struct sherd_current){0},
             (struct sherd_raft_request){.condition = SHERD_RAFT_IF_ABSENT});
}

static void write_over(struct sherd_task *t, const struct sherd_raft_result *found)
{
    const struct sherd_current current = {
        .exists = true,
        .version = version_of(found->revision),
        .bytes = found->value,
        .attributes = found->attributes,
        .expires_ms = found->expires_ms,
    };

    if (t->op->kind == SHERD_OP_TAKE && keep_found(t, found) != SHERD_OK)
        t->done(t, SHERD_NO_MEMORY);
    else
        write_if(t, current,
                 (struct sherd_raft_request){.condition = SHERD_RAFT_IF_REVISION,
                                             .revision = found->revision});
}

static void on_current(void *context, const struct sherd_raft_result *r)
{
    struct sherd_task *t = context;

    if (r->outcome == SHERD_OK)
        write_over(t, r);
    else if (r->outcome == SHERD_NOT_FOUND)
        write_if_absent(t);
    else
        t->done(t, r->outcome);
}

/* A version that is no revision becomes one that etcd never reaches, so the node still says whether
 * there is a value. */
static void write_if_expected(struct sherd_task *t)
{
    uint64_t revision = sherd_raft_revision(sherd_ballot_of(t->op->expect));

    write_if(t, (struct sherd_current){.exists = true, .version = t->op->expect},
             (struct sherd_raft_request){.condition = SHERD_RAFT_IF_REVISION,
                                         .revision = revision != 0 ? revision : INT64_MAX});
}

/* The state that the operation asks for is assumed, and the node checks it. */
static void write_unread(struct sherd_task *t)
{
    enum sherd_op_kind kind = t->op->kind;
    bool expects_none = sherd_ballot_is_zero(sherd_ballot_of(t->op->expect));

    if (kind == SHERD_OP_ADD || (kind == SHERD_OP_CAS && expects_none))
        write_if_absent(t);
    else if (kind == SHERD_OP_CAS || (kind == SHERD_OP_REMOVE && t->op->use_expect))
        write_if_expected(t);
    else if (kind == SHERD_OP_REPLACE || kind == SHERD_OP_REMOVE)
        write_if(t, (struct sherd_current){.exists = true},
                 (struct sherd_raft_request){.condition = SHERD_RAFT_IF_PRESENT});
    else
        write_if(t, (struct sherd_current){0}, (struct sherd_raft_request){0});
}

static void start(struct sherd_task *t)
{
    enum sherd_op_kind kind = t->op->kind;

    if (kind == SHERD_OP_GET)
        ask(t, (struct sherd_raft_request){.operation = SHERD_RAFT_GET}, on_read);
    else if (kind == SHERD_OP_LOOK)
        ask(t, (struct sherd_raft_request){.operation = SHERD_RAFT_STAT}, on_read);
    else if (sherd_plan_of(kind).want_value)
        read_current(t);
    else
        write_unread(t);
}

static void fini(struct sherd_task *t)
{
    sherd_relay_cancel(&t->exchange);
    sherd_value_fini(&t->yield.value);
    free(t->made);
}

static bool supports(const struct sherd_op *op)
{
    return sherd_op_kind_is_public(op->kind) && op->kind != SHERD_OP_EXPLAIN &&
           !sherd_ns_key_is_own(op->ns, op->key);
}

const struct sherd_task_kind sherd_raft_task_kind = {.size = sizeof(struct sherd_task),
                                                     .running_max = 128,
                                                     .supports = supports,
                                                     .start = start,
                                                     .fini = fini};
