#include "client/engine/operations/admission.h"

#include "coord/base/prefetch.h"
#include "coord/operation/transaction.h"

enum {
    EXPIRE_US = 20000,
    TURN_BYTES = SHERD_PACE_BYTES / 2, /* nodes work on one half while we do on the other */
};

static void dequeue(struct sherd_admission *a, struct sherd_op *op, struct sherd_op *before)
{
    sherd_waiting_remove(a->waiting, op, before);
    sherd_freshness_note_dequeued(a->freshness);
}

void sherd_admission_expire(struct sherd_admission *a)
{
    struct sherd_op *before = NULL, *op;

    if (a->peers->now_us - a->expired_us < EXPIRE_US) return;
    a->expired_us = a->peers->now_us;
    while ((op = sherd_waiting_after(a->waiting, before)) != NULL) {
        uint64_t forgotten = a->forgotten_count;

        if (sherd_waiting_deadline_us(op) > a->peers->now_us) {
            before = op;
            continue;
        }
        dequeue(a, op, before);
        sherd_results_end(a->results, op, a->current->map ? SHERD_TIMEOUT : SHERD_NO_CLUSTER);
        if (a->forgotten_count != forgotten) before = NULL; /* `done` may have taken that away */
    }
}

void sherd_admission_forget(struct sherd_admission *a, struct sherd_op *op)
{
    struct sherd_op *before = NULL, *at;

    while ((at = sherd_waiting_after(a->waiting, before)) != NULL && at != op)
        before = at;
    if (at) {
        dequeue(a, op, before);
        a->forgotten_count++;
    }
    sherd_pool_forget(a->pool, op);
    op->internal = NULL;
}

void sherd_admission_withdraw(struct sherd_admission *a, struct sherd_op *op)
{
    for (uint32_t i = 0; i < sherd_pool_size(a->pool); i++) {
        struct sherd_run *run = sherd_pool_at(a->pool, i);

        if (run->user != op) continue;
        run->op.before_clock = 1; /* every ballot is from here on */
        return;
    }
    for (struct sherd_op *at = a->waiting->first; at; at = sherd_waiting_after(a->waiting, at))
        if (at == op) sherd_waiting_withdraw(op);
}

/* SET and DELETE look at nothing. A lack of memory is reported when the value is to be encoded. */
static void set_value(const struct sherd_admission *a, struct sherd_run *run)
{
    struct sherd_current nothing = {.ttl_ms = run->rules.ttl_ms};
    struct sherd_new_value value;

    sherd_compute(run->user, &nothing, a->peers->wall_ms, &value);
    (void)sherd_run_set_value(run, &value);
}

/* That of the operation's key; decision records of all are in `default`, which stays. NULL: it is
 * in no map, or keys are as nodes know them. */
static const struct sherd_namespace *namespace_of(const struct sherd_admission *a,
                                                  const struct sherd_op *op)
{
    if (a->current->ns_name[0] != '\0' && sherd_op_is_urgent(op))
        return &a->current->map->namespaces.list[0];
    if (sherd_ns_number(op->ns) == 0) return a->current->ns;
    return sherd_namespaces_numbered(&a->current->map->namespaces,
                                     (uint16_t)(sherd_ns_number(op->ns) - 1));
}

static void fill_run(struct sherd_admission *a, struct sherd_run *run, struct sherd_op *user,
                     const struct sherd_namespace *ns)
{
    struct sherd_plan plan = sherd_plan_of(user->kind);
    struct sherd_operation *op = &run->op;
    uint16_t ns_id = ns ? ns->id : 0;

    run->user = user;
    run->is_write = plan.is_write;
    run->value = user->value;
    run->rules = (struct sherd_namespace){0};
    if (ns && !sherd_ns_key_is_own(user->ns, user->key)) {
        run->rules = *ns;
        run->rules.ttl_ms = sherd_map_default_ttl_ms(a->current->map, ns);
    }
    run->awaits_fetch = run->rules.origin[0] != '\0' && a->needs_origin && !user->skip_origin &&
                        plan.goal == SHERD_GOAL_UPDATE && !plan.is_task;
    if (ns) run->rules.compress = ns->compress;
    op->key.data = run->key;
    op->key.size = sherd_key_in_space(ns_id, sherd_ns_is_reserved(user->ns), user->key, run->key);
    op->goal = (uint8_t)plan.goal;
    if (plan.is_task) sherd_transaction_fill_operation(user->context, op);
    op->want_value = plan.want_value;
    op->keeps_chunks = user->kind == SHERD_OP_TOUCH;
    op->ask_all = plan.ask_all;
    op->is_unnoticed = a->is_server;
    op->verifies_whole = user->internal_shards != NULL;
    op->guesses_absent = user->kind == SHERD_OP_ADD && user->is_likely_new && !run->awaits_fetch;
    op->ack_quorum = user->ack_quorum;
    op->tag = sherd_run_tag(run);
    op->key_hash = sherd_maps_hash_key(a->current->map, op->key);
    sherd_prefetch(sherd_map_find(a->current->map, op->key, op->key_hash),
                   offsetof(struct sherd_partition, open));
    op->deadline_us = sherd_waiting_deadline_us(user);
    op->due_us = op->deadline_us;
    if (op->goal == SHERD_GOAL_SET) set_value(a, run);
    op->before_clock = user->internal_before_ms << 16;
    op->only_voters = user->kind == SHERD_OP_REPAIR_VOTERS;
    op->is_asked = user->kind == SHERD_OP_SETTLE;
    op->is_unsized = user->kind == SHERD_OP_SET_UNSIZED;
    op->gives_way = user->kind == SHERD_OP_TXN_END;
    if (user->kind == SHERD_OP_SHUT || user->kind == SHERD_OP_TXN_END)
        op->shut_clock = user->large & ~(uint64_t)UINT16_MAX;
    if (user->kind == SHERD_OP_CAS || user->kind == SHERD_OP_JOIN_CAS ||
        user->kind == SHERD_OP_SHED || user->kind == SHERD_OP_EVICT ||
        (user->kind == SHERD_OP_REMOVE && user->use_expect))
        op->expected = sherd_ballot_of(user->expect);
}

/* The places of the last chunk are for what is urgent. */
static bool has_place(const struct sherd_admission *a, const struct sherd_op *op)
{
    size_t chunks = SHERD_RUNS_CHUNKS_MAX - !sherd_op_is_urgent(op);

    return a->pool->active_runs < chunks * SHERD_RUNS_CHUNK;
}

static bool is_write_too_many(const struct sherd_admission *a, const struct sherd_op *op)
{
    return a->pool->active_writes >= SHERD_WRITES_MAX && sherd_plan_of(op->kind).is_write &&
           !sherd_op_is_urgent(op);
}

/* NULL: the first is next. Somebody must be waiting. */
static struct sherd_op *before_next(const struct sherd_admission *a)
{
    return is_write_too_many(a, a->waiting->first) ? a->waiting->passed_last : NULL;
}

/* Writes may wait for a quorum that reads do not need: once they have taken all their places, reads
 * pass those that are left waiting. */
static struct sherd_op *next_to_start(const struct sherd_admission *a)
{
    if (!a->waiting->first) return NULL;
    return sherd_waiting_after(a->waiting, before_next(a));
}

/* A client that was just opened, or finds connections changed after a pause, waits a moment for all
 * nodes: its first write is to reach them all. One that was idle waits for the newest map. But it
 * has half of its time to do without. */
static bool must_wait_for_greeting(const struct sherd_admission *a, const struct sherd_op *op)
{
    bool expects_news = sherd_connector_is_greeting(a->connector, 0) ||
                        sherd_freshness_is_waking_up(a->freshness, sherd_waiting_deadline_us(op)) ||
                        sherd_timekeeper_has_doubts(a->timekeeper);

    return expects_news && sherd_waiting_has_half_left(a->waiting, op, a->peers->now_us);
}

bool sherd_admission_can_start(const struct sherd_admission *a)
{
    const struct sherd_op *op = next_to_start(a);

    if (!op || !a->current->map || a->connector->has_new_map || !a->timekeeper->time.is_known)
        return false;
    if (is_write_too_many(a, op)) return true; /* to be passed, which takes nothing */
    if (!has_place(a, op) || sherd_current_map_is_looking(a->current)) return false;
    if (a->lacks_run && !a->pool->free_runs) return false;
    if (sherd_flow_is_full(a->flow) && !sherd_op_is_urgent(op)) return false;
    if (sherd_timekeeper_must_renew(a->timekeeper) && !sherd_op_is_urgent(op)) return false;
    if (sherd_flow_must_wait_for_link(a->flow, op)) return false;
    if (must_wait_for_greeting(a, op)) return false;
    return !sherd_peers_are_full(a->peers);
}

/* Why the operation is not to be started at all; SHERD_OK: it is. */
static enum sherd_outcome refuse(const struct sherd_admission *a, const struct sherd_op *op,
                                 const struct sherd_namespace *ns)
{
    bool is_own = sherd_ns_key_is_own(op->ns, op->key);
    uint64_t size = sherd_plan_of(op->kind).is_join ? (uint64_t)op->number : op->value.size;

    if (sherd_waiting_is_withdrawn(op)) return SHERD_TIMEOUT;
    if (!ns && (sherd_ns_number(op->ns) != 0 || a->current->ns_name[0] != '\0'))
        return SHERD_NO_NAMESPACE;
    if (ns && !is_own && sherd_rules_forbid(ns, size)) return SHERD_TOO_BIG;
    if (sherd_flow_is_too_late(a->flow, op, sherd_waiting_deadline_us(op),
                               sherd_waiting_timeout_us(a->waiting, op)))
        return SHERD_TIMEOUT;
    return SHERD_OK;
}

static bool is_diverted(const struct sherd_admission *a, const struct sherd_op *op,
                        const struct sherd_namespace *ns)
{
    if (ns->strategy == SHERD_STRATEGY_RAFT) return true;
    return (ns->origin[0] != '\0' || op->kind == SHERD_OP_REFRESH) && a->needs_origin &&
           a->needs_origin(op, ns) && refuse(a, op, ns) == SHERD_OK;
}

/* Starts the next operation, or ends it, and adds its weight to *bytes. False: it has to wait. */
static bool start_next(struct sherd_admission *a, struct sherd_op *user, uint64_t *bytes)
{
    const struct sherd_namespace *ns = namespace_of(a, user);

    if (ns && !sherd_waiting_is_withdrawn(user) && is_diverted(a, user, ns)) {
        dequeue(a, user, before_next(a));
        a->divert(a->divert_context, user, ns);
        return true;
    }

    enum sherd_outcome refused = refuse(a, user, ns);
    struct sherd_run *run = refused == SHERD_OK ? sherd_pool_take(a->pool) : NULL;

    if (refused == SHERD_OK && !run) {
        a->lacks_run = a->pool->active_runs > 0; /* one of them will end */
        if (a->lacks_run) return false;
        refused = SHERD_NO_MEMORY;
    }
    dequeue(a, user, before_next(a));
    if (!run) {
        sherd_results_end(a->results, user, refused);
        return true;
    }
    fill_run(a, run, user, ns);
    sherd_pool_launch(a->pool, run);
    *bytes += run->share.bytes;
    /* Its checksum has just brought it into the cache: it is encoded now, and so passes smaller
     * operations before it. Only the writes of one key have an order. */
    if (run->value.size >= SHERD_BULKY_BYTES) sherd_stepper_tell(a->stepper, run);
    return true;
}

void sherd_admission_start(struct sherd_admission *a)
{
    size_t left = a->waiting->count; /* who is refused may come again, and be refused again */
    uint64_t bytes = 0;

    a->lacks_run = false;
    for (; left > 0 && bytes < TURN_BYTES && sherd_admission_can_start(a); left--) {
        struct sherd_op *user = next_to_start(a);

        if (is_write_too_many(a, user))
            sherd_waiting_pass(a->waiting, user);
        else if (!start_next(a, user, &bytes))
            return;
    }
}
