#include "client/api/txn/txn_committer.h"

#include <errno.h>
#include <stdlib.h>

#include "client/engine/maps.h"
#include "client/engine/resolve.h"
#include "coord/map/claim.h"
#include "coord/map/decision.h"

enum {
    MS_PER_MIB = 250, /* twice what 100 Mbit/s takes at 4+2; an outage is told so much later, too */
    IDS_MAX = 256,    /* that are drawn for one try */
};

/* What the present phase does with one key, or with the decision record. */
struct task {
    struct sherd_transaction_task protocol; /* first: the engine finds it through op.context */
    struct sherd_committer *committer;
    uint16_t index;
};

struct sherd_committer {
    struct sherd_client *client;
    struct sherd_engine *engine;
    struct sherd_txn_keys *keys;
    struct sherd_txn_deadline deadline;
    struct sherd_transaction machine;
    struct sherd_txn_item decision;
    uint8_t decision_key[SHERD_DECISION_KEY_BYTES];
    struct sherd_wait pin;
    struct sherd_alarm pause; /* between two tries */
    struct sherd_op stat;
    unsigned depth; /* of nested calls that run tasks; only the outermost may call the owner */
    bool is_active; /* something is under way */
    bool is_judged; /* the outcome of the present try is known, and so is `tries_again` */
    bool tries_again;
    bool is_withdrawn;
    sherd_txn_verdict_fn *done;
    void *done_context;
    void (*idle)(void *context);
    void *idle_context;
    struct task tasks[]; /* one for each key, and a last one for the decision record */
};

struct sherd_committer *sherd_committer_new(struct sherd_client *client,
                                            struct sherd_txn_keys *keys,
                                            struct sherd_txn_deadline deadline)
{
    struct sherd_committer *c = calloc(1, sizeof(*c) + (keys->count + 1U) * sizeof(c->tasks[0]));

    if (!c) return NULL;
    c->client = client;
    c->engine = sherd_client_engine(client);
    c->keys = keys;
    c->deadline = deadline;
    c->machine.keys = keys->states;
    c->machine.count = keys->count;
    c->machine.phase = SHERD_TRANSACTION_DONE; /* no attempt is under way */
    for (uint16_t i = 0; i <= keys->count; i++) {
        c->tasks[i].committer = c;
        c->tasks[i].index = i;
    }
    return c;
}

void sherd_committer_free(struct sherd_committer *c)
{
    if (!c) return;
    sherd_value_fini(&c->decision.value);
    free(c);
}

uint16_t sherd_committer_conflicts(const struct sherd_committer *c) { return c->machine.conflicts; }

void sherd_committer_when_idle(struct sherd_committer *c, void (*idle)(void *context),
                               void *context)
{
    c->idle = idle;
    c->idle_context = context;
    if (!c->is_active) idle(context);
}

static uint32_t operation_ms(const struct sherd_committer *c)
{
    return sherd_txn_deadline_operation_ms(&c->deadline, c->client);
}

/* All values are sent at once, and the time of the last runs while it waits for the link. */
static uint32_t task_time_ms(const struct sherd_committer *c)
{
    uint64_t more_ms = (uint64_t)(c->keys->bytes >> 20) * MS_PER_MIB;

    /* What comes after the decision has all the time that an operation has. */
    if (c->machine.phase >= SHERD_TRANSACTION_APPLYING) return sherd_client_timeout_ms(c->client);
    if (c->machine.phase != SHERD_TRANSACTION_PREPARING) return operation_ms(c);
    return (uint32_t)MIN(sherd_clock_ms_until(c->deadline.end_us), operation_ms(c) + more_ms);
}

static void run_tasks(struct sherd_committer *c);
static void settle(struct sherd_committer *c);

/* When the id was chosen the client may not have known yet which nodes are down. */
static bool has_better_home(const struct sherd_committer *c)
{
    const struct sherd_engine *e = c->engine;
    const struct sherd_map *map = sherd_engine_map(e);

    if (sherd_engine_can_write(e, &map->partitions[c->machine.home.partition])) return false;
    for (uint16_t i = 0; i < map->namespaces.list[0].partitions; i++)
        if (sherd_engine_can_write(e, &map->partitions[i])) return true;
    return false;
}

static void on_task_done(struct sherd_committer *c, uint16_t index, enum sherd_outcome outcome,
                         struct sherd_ballot ballot, uint32_t held)
{
    struct sherd_transaction *m = &c->machine;

    sherd_transaction_told(m, index, outcome, ballot, held);
    if (m->waiting > 0) return;
    sherd_transaction_next(m);
    /* Before the withdrawal not all keys were locked, so one of them may have a later write. */
    if (m->phase == SHERD_TRANSACTION_DECIDING && (c->is_withdrawn || has_better_home(c)))
        sherd_transaction_leave_home(m);
    if (m->phase != SHERD_TRANSACTION_DONE) run_tasks(c);
    if (c->depth == 0) settle(c);
}

static void on_done(struct sherd_op *op)
{
    struct task *task = op->context;

    sherd_value_fini(&op->result);
    on_task_done(task->committer, task->index, op->outcome, task->protocol.ballot,
                 task->protocol.held);
}

static void on_resolved(void *context, uint64_t tag, enum sherd_outcome outcome)
{
    on_task_done(context, (uint16_t)tag, outcome, SHERD_BALLOT_ZERO, 0);
}

static bool only_deletes_and_claims(const struct sherd_txn_keys *keys)
{
    for (uint16_t i = 0; i < keys->count; i++) {
        const struct sherd_txn_item *item = keys->items[i];

        if (keys->states[i].writes && !item->deletes &&
            !sherd_is_claim(item->key, sherd_txn_value_bytes(&item->value)))
            return false;
    }
    return true;
}

static int submit(struct sherd_committer *c, struct task *task)
{
    struct sherd_txn_item *item =
        task->index < c->machine.count ? c->keys->items[task->index] : &c->decision;
    bool deletes = item->deletes || c->machine.phase == SHERD_TRANSACTION_CLEARING;
    bool is_decided = c->machine.phase >= SHERD_TRANSACTION_APPLYING;

    if (c->machine.phase == SHERD_TRANSACTION_RESOLVING)
        return sherd_resolve(c->engine, c->machine.id, SHERD_ASK_END, on_resolved, c, task->index);
    if (c->machine.phase == SHERD_TRANSACTION_DECIDING && only_deletes_and_claims(c->keys))
        task->protocol.frees_room = true;
    item->op = sherd_txn_item_op(item, deletes ? SHERD_OP_TXN_DELETE : SHERD_OP_TXN_SET);
    /* A COMMIT carries no value, and is to take no space in the congestion window. */
    if (is_decided) item->op.value.size = item->op.attributes.size = 0;
    item->op.timeout_ms = task_time_ms(c);
    item->op.done = on_done;
    item->op.context = task;
    return sherd_engine_submit(c->engine, &item->op);
}

/* One that cannot even begin ends as if it had failed. Whoever is told last goes on, so `c` may be
 * in another phase after that. */
static void run_tasks(struct sherd_committer *c)
{
    struct task *due[SHERD_TXN_KEYS_MAX + 1];
    uint16_t count = 0;

    for (uint16_t i = 0; i <= c->machine.count; i++)
        if (sherd_transaction_get_task(&c->machine, i, &c->tasks[i].protocol))
            due[count++] = &c->tasks[i];
    c->depth++;
    for (uint16_t i = 0; i < count; i++)
        if (submit(c, due[i]) < 0)
            on_task_done(c, due[i]->index, SHERD_NO_MEMORY, SHERD_BALLOT_ZERO, 0);
    c->depth--;
}

static size_t decision_bytes(const struct sherd_committer *c)
{
    size_t bytes = 0;

    for (uint16_t i = 0; i < c->machine.count; i++)
        bytes += SHERD_KEY_PREFIX_BYTES + sherd_decision_item_bytes(c->keys->items[i]->key);
    return bytes;
}

/* Of this try: its key, and the keys written as nodes know them. */
static int fill_decision(struct sherd_committer *c, struct sherd_ballot id)
{
    struct sherd_txn_item *item = &c->decision;
    uint8_t name[SHERD_KEY_BYTES_MAX], *at = malloc(decision_bytes(c));

    if (!at) return -ENOMEM;
    sherd_value_fini(&item->value);
    item->value.data = at;
    for (uint16_t i = 0; i < c->machine.count; i++) {
        uint16_t ns = (uint16_t)(c->keys->items[i]->ns - 1);
        struct sherd_bytes key = {name, sherd_key_in(ns, c->keys->items[i]->key, name)};
        if (c->keys->states[i].writes) at = sherd_decision_put(at, key);
    }
    item->value.size = (size_t)(at - (uint8_t *)item->value.data);
    item->key = sherd_decision_key(id, c->decision_key);
    item->ttl_ms = UINT64_MAX;
    return 0;
}

static void note_caches(struct sherd_committer *c)
{
    const struct sherd_namespaces *all = &sherd_engine_map(c->engine)->namespaces;

    for (uint16_t i = 0; i < c->machine.count; i++) {
        const struct sherd_namespace *ns =
            sherd_namespaces_numbered(all, (uint16_t)(c->keys->items[i]->ns - 1));

        c->keys->states[i].is_cached = ns && ns->kind == SHERD_CACHE;
    }
}

static uint16_t home_of(const struct sherd_map *map, struct sherd_ballot id)
{
    uint8_t name[SHERD_DECISION_KEY_BYTES];
    struct sherd_bytes key = sherd_decision_key(id, name);

    return sherd_maps_partition_of(map, key);
}

/* One whose record can be written, if there is any: the keys stay locked while that waits. */
static struct sherd_ballot choose_id(struct sherd_engine *e)
{
    const struct sherd_map *map = sherd_engine_map(e);
    struct sherd_ballot best = sherd_engine_new_transaction_id(e);

    for (int i = 1; i < IDS_MAX; i++) {
        if (sherd_engine_can_write(e, &map->partitions[home_of(map, best)])) break;
        struct sherd_ballot id = sherd_engine_new_transaction_id(e);

        if (!map->partitions[home_of(map, id)].lost)
            best = id; /* a new client reaches nobody yet */
    }
    return best;
}

/* If it cannot begin, the phase stays DONE and the result says why. */
static enum sherd_outcome begin_try(struct sherd_committer *c)
{
    const struct sherd_map *map = sherd_engine_map(c->engine);
    struct sherd_ballot id = choose_id(c->engine);

    if (!sherd_txn_keys_number(c->keys, sherd_client_namespace(c->client)))
        return SHERD_NO_NAMESPACE;
    if (fill_decision(c, id) < 0) return SHERD_NO_MEMORY;
    note_caches(c);
    sherd_transaction_begin(&c->machine, id, map, home_of(map, id),
                            sherd_txn_deadline_is_near(&c->deadline));
    return SHERD_OK;
}

/* The id of a try and its ballots name one client, so the engine is pinned until it is DONE. */
static void on_pinned(void *context)
{
    struct sherd_committer *c = context;
    enum sherd_outcome refusal = begin_try(c);

    c->is_judged = false;
    if (refusal != SHERD_OK) {
        c->machine.outcome = refusal;
        c->machine.failed_index = c->machine.count;
        c->machine.again = false;
    }
    if (c->machine.phase != SHERD_TRANSACTION_DONE) run_tasks(c);
    settle(c);
}

static void try_once(struct sherd_committer *c)
{
    sherd_engine_await_pin(c->engine, &c->pin, c->deadline.end_us, on_pinned, c);
}

static void report(struct sherd_committer *c)
{
    c->done(c->done_context,
            (struct sherd_txn_verdict){c->machine.outcome, c->machine.failed_index});
}

/* This may free the committer. */
static void become_idle(struct sherd_committer *c)
{
    c->is_active = false;
    if (c->idle) c->idle(c->idle_context);
}

static bool may_try_again(const struct sherd_committer *c)
{
    return !c->is_withdrawn && !sherd_txn_deadline_has_passed(&c->deadline);
}

void sherd_committer_withdraw(struct sherd_committer *c) { c->is_withdrawn = true; }

static void on_pause_over(void *context)
{
    struct sherd_committer *c = context;

    if (may_try_again(c)) {
        try_once(c);
        return;
    }
    report(c);
    become_idle(c);
}

static void back_off(struct sherd_committer *c)
{
    c->pause = (struct sherd_alarm){.ring = on_pause_over, .context = c};
    sherd_engine_set_alarm(
        c->engine, &c->pause,
        sherd_txn_deadline_retry_us(&c->deadline, c->machine.tries, c->machine.conflicts));
}

static void on_stat(struct sherd_op *op)
{
    sherd_value_fini(&op->result);
    back_off(op->context);
}

/* Whoever was in the way may be dead, and no transaction ends another one: a plain stat does, when
 * that one has had its time. It leaves time for another try, which tells if nodes have gone.
 * Returns false if no stat is under way. */
static bool stat_failed_key(struct sherd_committer *c)
{
    if (c->machine.failed_index == c->machine.count) return false;

    const struct sherd_txn_item *item = c->keys->items[c->machine.failed_index];

    c->stat = (struct sherd_op){.kind = SHERD_OP_LOOK,
                                .ns = item->ns,
                                .key = item->key,
                                .skip_origin = true,
                                .timeout_ms = operation_ms(c) / 2 + 1,
                                .done = on_stat,
                                .context = c};
    return sherd_engine_submit(c->engine, &c->stat) == 0;
}

/* Acts on the phase that a try has reached, and may free the committer. The owner hears of the
 * outcome only after the tasks that apply it were submitted, or its next write of one of these keys
 * would be queued ahead of them. */
static void settle(struct sherd_committer *c)
{
    const struct sherd_transaction *m = &c->machine;

    if (m->phase < SHERD_TRANSACTION_APPLYING) return;
    if (!c->is_judged) {
        c->is_judged = true;
        c->tries_again = m->failed && m->again && may_try_again(c);
        if (!c->tries_again) report(c);
    }
    if (m->phase != SHERD_TRANSACTION_DONE) return;
    sherd_engine_unpin(c->engine);
    if (!c->tries_again)
        become_idle(c);
    else if (!stat_failed_key(c))
        back_off(c);
}

void sherd_committer_start(struct sherd_committer *c, sherd_txn_verdict_fn *done, void *context)
{
    c->done = done;
    c->done_context = context;
    c->is_active = true;
    try_once(c);
}
