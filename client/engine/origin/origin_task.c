#include "client/engine/origin/origin_task.h"

#include <sys/param.h>

#include "client/base/clock.h"
#include "client/value/value.h"

enum { FETCHES_MAX = 8 }; /* of a value that is gone again each time before it is used */

struct origin_task {
    struct sherd_task base; /* first */
    struct sherd_origin_request request;
    struct sherd_op attempt; /* the caller's operation, made on what is cached; or its results */
    unsigned fetches;
    bool is_lost; /* says the agent, so a miss is not the truth */
    bool is_withdrawn;
};

static bool is_read(const struct sherd_op *op)
{
    return op->kind == SHERD_OP_GET || op->kind == SHERD_OP_LOOK;
}

static void finish(struct origin_task *t, enum sherd_outcome outcome)
{
    t->attempt.fetched = t->fetches > 0 && is_read(t->base.op);
    t->base.results = &t->attempt;
    t->base.done(&t->base, outcome);
}

static void finish_bare(struct origin_task *t, enum sherd_outcome outcome)
{
    sherd_op_clear_results(&t->attempt);
    finish(t, outcome);
}

static void ask_agent(struct origin_task *t, sherd_origin_done *done)
{
    t->base.exchange = (struct sherd_exchange){
        .key = t->base.key,
        .origin = &t->request,
        .deadline_us = t->base.deadline_us,
        .origin_done = done,
        .context = t,
    };
    sherd_relay_send(t->base.relay, &t->base.exchange);
}

/* ---- through the cache ---- */

static void fetch(struct origin_task *t);

static void on_attempt(struct sherd_op *op)
{
    struct origin_task *t = op->context;

    if (op->outcome == SHERD_NOT_FOUND && t->is_lost)
        finish_bare(t, SHERD_LOST);
    else if ((op->outcome != SHERD_NOT_FOUND && op->outcome != SHERD_LOST) || op->skip_origin)
        finish(t, op->outcome);
    else if (t->fetches == FETCHES_MAX)
        finish_bare(t, op->outcome == SHERD_LOST ? SHERD_LOST : SHERD_FULL);
    else
        fetch(t);
}

/* `is_absent`: the origin has no value, so a miss is the truth. */
static void attempt(struct origin_task *t, bool is_absent)
{
    struct sherd_admission *admission = t->base.context;

    if (t->is_withdrawn) {
        finish_bare(t, SHERD_TIMEOUT);
        return;
    }
    t->attempt = *t->base.op;
    t->attempt.ns = sherd_key_namespace(t->base.key) + 1U;
    t->attempt.skip_origin = is_absent;
    t->attempt.timeout_ms = MAX(sherd_clock_ms_until(t->base.deadline_us), 1);
    t->attempt.done = on_attempt;
    t->attempt.context = t;
    t->attempt.result = (struct sherd_value){0};
    t->attempt.internal = NULL;
    if (sherd_waiting_add(admission->waiting, &t->attempt) < 0) finish_bare(t, SHERD_BAD_ARGUMENT);
}

/* The value is not cached, so the agent has sent it along. */
static void take_uncached(struct origin_task *t, const struct sherd_origin_result *r)
{
    struct sherd_op *out = &t->attempt;

    sherd_op_clear_results(out);
    if (!is_read(t->base.op)) {
        finish(t, SHERD_FULL);
    } else if (t->base.op->kind == SHERD_OP_GET &&
               sherd_value_copy_bytes(&out->result, r->value, r->attributes) < 0) {
        finish_bare(t, SHERD_NO_MEMORY);
    } else {
        out->result.version = sherd_version_of(r->version);
        out->result.expires_ms = r->expires_ms;
        out->size = r->value.size;
        finish(t, SHERD_OK);
    }
}

/* A fetch leaves a new tombstone, so a reader that wants its version reads again in any case. */
static void on_fetched(void *context, const struct sherd_origin_result *r)
{
    struct origin_task *t = context;
    const struct sherd_op *op = t->base.op;
    bool is_absent = r->outcome == SHERD_NOT_FOUND;

    t->is_lost = r->outcome == SHERD_LOST;
    if (r->outcome == SHERD_OK && r->is_uncached)
        take_uncached(t, r);
    else if (t->is_lost && is_read(op) && op->tell_deletion)
        attempt(t, true); /* for the version of the marker */
    else if (r->outcome == SHERD_OK || (is_absent && (!is_read(op) || op->tell_deletion)))
        attempt(t, is_absent);
    else
        finish_bare(t, r->outcome);
}

static void fetch(struct origin_task *t)
{
    t->fetches++;
    t->request = (struct sherd_origin_request){
        .operation = is_read(t->base.op) ? SHERD_ORIGIN_FETCH : SHERD_ORIGIN_HOLD};
    ask_agent(t, on_fetched);
}

/* ---- through the agent ---- */

static void on_carried_out(void *context, const struct sherd_origin_result *r)
{
    struct origin_task *t = context;
    const struct sherd_op *op = t->base.op;
    struct sherd_op *out = &t->attempt;

    if (r->outcome != SHERD_OK) {
        finish(t, r->outcome);
        return;
    }
    out->result.version = sherd_version_of(r->version);
    out->result.expires_ms = r->expires_ms;
    out->shards_held = r->shards_held;
    out->shards_total = r->shards_total;
    out->size = t->request.large != 0 ? t->request.large_size : op->value.size;
    if (op->kind == SHERD_OP_INCREMENT) sherd_op_fill_number(out, r->number);
    /* The value is deleted, so no outcome that says "nothing changed" would be true. */
    if (op->kind == SHERD_OP_TAKE &&
        sherd_value_copy_bytes(&out->result, r->value, r->attributes) < 0) {
        finish_bare(t, SHERD_UNCERTAIN);
        return;
    }
    if (op->kind == SHERD_OP_TAKE || op->kind == SHERD_OP_INCREMENT) out->size = out->result.size;
    finish(t, SHERD_OK);
}

static void describe_chunks(struct origin_task *t)
{
    const struct sherd_admission *admission = t->base.context;
    const struct sherd_op *op = t->base.op;

    t->request.kind = SHERD_OP_SET;
    if (op->kind == SHERD_OP_JOIN_CAS) t->request.kind = SHERD_OP_CAS;
    if (op->kind == SHERD_OP_JOIN_REPLACE) t->request.kind = SHERD_OP_REPLACE;
    t->request.large = op->large;
    t->request.large_size = (uint64_t)op->number;
    t->request.before_ms = op->internal_before_ms;
    t->request.uploader = admission->timekeeper->client;
}

static void hand_over(struct origin_task *t)
{
    const struct sherd_op *op = t->base.op;

    t->request = (struct sherd_origin_request){
        .operation = SHERD_ORIGIN_WRITE,
        .kind = (uint8_t)op->kind,
        .use_expect = op->use_expect,
        .expect = sherd_ballot_of(op->expect),
        .delta = op->delta,
        .ttl_ms = op->ttl_ms,
        .expires_ms = op->expires_ms,
        .attributes = op->attributes,
        .value = op->value,
    };
    if (sherd_plan_of(op->kind).is_join) describe_chunks(t);
    ask_agent(t, on_carried_out);
}

/* ---- the kind ---- */

/* A refresh needs an origin, and a write must not go round one that is written to. */
static bool is_unsupported(const struct sherd_op *op, const struct sherd_namespace *ns)
{
    if (op->kind == SHERD_OP_REFRESH) return ns->origin[0] == '\0';
    return op->skip_origin && !is_read(op) && ns->write_mode != SHERD_WRITE_NONE;
}

static void start(struct sherd_task *task)
{
    struct origin_task *t = (struct origin_task *)task;
    const struct sherd_namespace *ns =
        sherd_namespaces_of_key(&task->relay->current->map->namespaces, task->key);

    if (!ns) {
        finish(t, SHERD_NO_NAMESPACE);
    } else if (is_unsupported(task->op, ns)) {
        finish(t, SHERD_UNSUPPORTED);
    } else if (ns->origin[0] == '\0') { /* it was removed while the task waited */
        attempt(t, true);
    } else if (task->op->kind == SHERD_OP_REFRESH) {
        t->request.operation = task->op->use_expect ? SHERD_ORIGIN_DISCARD : SHERD_ORIGIN_REFRESH;
        t->request.expect = sherd_ballot_of(task->op->expect);
        ask_agent(t, on_carried_out);
    } else if (is_read(task->op)) {
        fetch(t);
    } else if (ns->write_mode == SHERD_WRITE_NONE) {
        attempt(t, task->op->skip_origin);
    } else {
        hand_over(t);
    }
}

static void withdraw(struct sherd_task *task)
{
    struct origin_task *t = (struct origin_task *)task;

    t->is_withdrawn = true;
    if (t->attempt.internal) sherd_admission_withdraw(task->context, &t->attempt);
}

static void fini(struct sherd_task *task)
{
    struct origin_task *t = (struct origin_task *)task;

    sherd_relay_cancel(&task->exchange);
    if (t->attempt.internal)
        sherd_admission_forget(task->context, &t->attempt);
    else
        sherd_value_fini(&t->attempt.result);
}

const struct sherd_task_kind sherd_origin_task_kind = {.size = sizeof(struct origin_task),
                                                       .running_max = 1024,
                                                       .start = start,
                                                       .withdraw = withdraw,
                                                       .fini = fini};

bool sherd_origin_is_attempt(const struct sherd_op *op) { return op->done == on_attempt; }

/* All writes come here, also those that need no origin, so that those of one key keep their order.
 */
bool sherd_origin_takes(const struct sherd_op *op, const struct sherd_namespace *ns)
{
    struct sherd_plan plan = sherd_plan_of(op->kind);

    if (op->kind == SHERD_OP_REFRESH) return true;
    return ns->origin[0] != '\0' && plan.is_write &&
           (!op->skip_origin || ns->write_mode != SHERD_WRITE_NONE) &&
           (sherd_op_kind_is_public(op->kind) || plan.is_join) &&
           !sherd_ns_key_is_own(op->ns, op->key) && !sherd_origin_is_attempt(op);
}
