#include "tests/simulation/scenarios/transactions.h"

#include <string.h>

#include "coord/map/decision.h"
#include "coord/operation/transaction.h"
#include "tests/simulation/actors/engine.h"
#include "tests/simulation/faults/losses.h"
#include "tests/simulation/scenarios/expiry.h"
#include "tests/simulation/scenarios/feed.h"
#include "tests/simulation/scenarios/namespaces.h"
#include "tests/simulation/story.h"

enum {
    OP_US = 1500 * SIM_MS,
    RESOLVE_US = 500 * SIM_MS,
    TRIES_MAX = 3,
    SWEEP_MS = 2000,
    SWEEP_AGAIN_US = SIM_SECOND,
};

struct sim_transaction {
    struct sim_client *client;
    uint64_t life;
    struct sherd_transaction t;
    struct sherd_transaction_key keys[SIM_KEYS_MAX];
    uint8_t key[SIM_KEYS_MAX];
    int64_t seen[SIM_KEYS_MAX], value[SIM_KEYS_MAX];
    struct history_call *call[SIM_KEYS_MAX];
    uint32_t order;   /* its call there */
    uint64_t late_us; /* all keys but the first are prepared so much later */
    uint8_t record, reading;
    bool failed, told;
};

static struct sim_cluster *cluster_of(const struct sim_transaction *x)
{
    return x->client->cluster;
}

void sim_transactions_begin(struct sim_cluster *c)
{
    c->has_transactions = (c->config.seed % 4 != 0 && !c->config.full_cache) || c->config.straddle;
    order_clear(&c->order);
}

/* ---- what became of one ---- */

struct resolving {
    struct sim_client *client;
    uint64_t life;
    struct sherd_ballot id;
    uint8_t record;
    enum sherd_asking how;
    void (*told)(void *context, enum sherd_outcome outcome);
    void *context;
};

/* As client/engine/operations/resolvers.c, but each asks for itself. */
static void on_looked(struct sim_op *o)
{
    const struct resolving *r = o->context;

    if (o->over) r->told(r->context, sherd_decision_seen(o->op.outcome, o->op.version));
}

static void look(struct resolving *r)
{
    struct sim_op *o = sim_op_new(r->client, SHERD_GOAL_LOOK, r->record, RESOLVE_US);

    o->context = r;
    o->done = on_looked;
    sim_op_submit(o);
}

static void on_shut(struct sim_op *o)
{
    struct resolving *r = o->context;
    struct sim_world *w = &r->client->cluster->world;

    if (!o->over) return;
    if (o->op.outcome == SHERD_CONFLICT)
        sherd_met_stay_away(&r->client->met, r->id, w->now_us, sim_random(w));
    if (o->op.outcome == SHERD_OK || o->op.outcome == SHERD_LOST)
        look(r);
    else
        r->told(r->context, SHERD_TIMEOUT);
}

static void begin_resolving(void *context, uint64_t life)
{
    struct resolving *r = context;
    struct sim_op *o = NULL;

    if (r->client->life != life) return;
    if (r->how == SHERD_ASK_ONLY) {
        look(r);
        return;
    }
    r->client->cluster->counts->resolved++;
    o = sim_op_new(r->client, SHERD_GOAL_FINISH, r->record, RESOLVE_US);
    o->op.shut_clock = sherd_decision_shut_clock(r->id);
    o->op.gives_way = r->how == SHERD_ASK_END_OR_GIVE_WAY;
    o->context = r;
    o->done = on_shut;
    sim_op_submit(o);
}

static void resolve(struct sim_client *cl, struct sherd_ballot id, enum sherd_asking how,
                    void (*told)(void *, enum sherd_outcome), void *context)
{
    struct resolving *r = sim_alloc(&cl->cluster->world, sizeof(*r));
    uint8_t key[SHERD_DECISION_KEY_BYTES];
    int record = sim_key_of(cl->cluster, sherd_decision_key(id, key));

    SHERD_ASSERT(record >= 0);
    *r = (struct resolving){cl, cl->life, id, (uint8_t)record, how, told, context};
    sim_after(&cl->cluster->world, 0, begin_resolving, r, cl->life);
}

static void on_resolved_for(void *context, enum sherd_outcome outcome)
{
    struct sim_op *o = context;

    if (o->over || o->life != o->client->life) return;
    sim_op_step(o, (struct sherd_event){.kind = SHERD_EVENT_RESOLVED, .outcome = outcome});
}

void sim_resolve_for(struct sim_op *o)
{
    resolve(o->client, o->op.blocker, o->op.asking, on_resolved_for, o);
}

/* ---- the order of all calls ---- */

/* That there never was a value may also be read where a tombstone was forgotten. */
static void note_read(struct sim_cluster *c, uint32_t call, uint8_t key,
                      struct sherd_ballot version)
{
    if (!sherd_ballot_is_zero(version) || !c->key[key].was_collected)
        order_touch(&c->order, call, key, false, version);
}

void sim_order_note(const struct sim_op *o, uint64_t start)
{
    struct sim_cluster *c = o->client->cluster;
    uint32_t call = 0;

    if (!c->has_transactions) return;
    call = order_add(&c->order, start, o->client->address);
    c->order.calls[call].end = c->world.order;
    if (o->op.goal == SHERD_GOAL_GET) note_read(c, call, o->key, o->op.version);
    /* An update that saw a tombstone may follow a later one, once that has been collected. */
    if (o->op.goal == SHERD_GOAL_UPDATE && (o->existed || !c->key[o->key].was_collected))
        note_read(c, call, o->key, o->op.expect);
    if (o->op.goal != SHERD_GOAL_GET) order_touch(&c->order, call, o->key, true, o->op.version);
}

/* The order knows of no losses. */
static bool was_any_value_lost(const struct sim_cluster *c)
{
    for (uint16_t i = 0; i < c->partitions; i++)
        if (c->lost_version[i] != 0) return true;
    for (uint8_t key = 0; key < c->names; key++)
        if (c->key[key].is_marked) return true;
    return false;
}

void sim_transactions_judge(struct sim_cluster *c)
{
    c->counts->with_many += c->has_transactions;
    if (!c->has_transactions || was_any_value_lost(c) || order_check(&c->order)) return;
    sim_fail(&c->world, "what was done to several keys fits no order");
    if (!c->config.quiet) order_print_left(&c->order, stdout);
}

/* ---- how one ends ---- */

static void note_order(struct sim_transaction *x)
{
    struct sim_cluster *c = cluster_of(x);

    order_remove(&c->order, x->order);
    for (uint8_t i = 0; i < x->t.count; i++) {
        const struct sherd_transaction_key *key = &x->keys[i];
        /* What is written takes the place of what is there now: a deletion, maybe, of a value that
         * came later than the transaction has seen none. */
        bool may_have_changed =
            key->writes || (!sherd_ballot_is_zero(key->absence) && c->key[x->key[i]].was_collected);

        if (key->reads && (key->existed || !may_have_changed))
            note_read(c, x->order, x->key[i], key->read);
        if (key->writes) order_touch(&c->order, x->order, x->key[i], true, key->ballot);
    }
}

static void close_call(struct sim_transaction *x, uint8_t i)
{
    struct history_call *call = x->call[i];
    enum sherd_outcome outcome = x->t.outcome;

    if (outcome == SHERD_OK) {
        call->end = cluster_of(x)->world.order;
        call->hit = x->keys[i].writes;
        call->seen = x->keys[i].writes ? call->value : x->seen[i];
    } else if (outcome != SHERD_UNCERTAIN || !x->keys[i].writes) {
        history_remove(call);
    }
}

static void tell(struct sim_transaction *x)
{
    struct sim_cluster *c = cluster_of(x);

    x->told = true;
    sim_trace(&c->world, "%s: transaction %s: %s", sim_who(x->client->address).text,
              sim_ballot_name(x->t.id).text, sherd_outcome_name(x->t.outcome));
    c->counts->several += x->t.outcome == SHERD_OK && x->t.count > 1;
    if (x->t.outcome == SHERD_OK)
        c->counts->transactions++;
    else
        c->counts->aborted++;
    if (x->t.outcome == SHERD_OK) note_order(x);
    if (x->t.outcome == SHERD_OK)
        c->order.calls[x->order].end = c->world.order;
    else if (x->t.outcome != SHERD_UNCERTAIN)
        order_remove(&c->order, x->order);
    for (uint8_t i = 0; i < x->t.count; i++) {
        if (x->keys[i].writes) sim_feed_note(c, x->key[i], x->keys[i].ballot, x->t.outcome);
        close_call(x, i);
    }
}

/* ---- its operations ---- */

static void begin_try(void *context, uint64_t life);
static void run_tasks(struct sim_transaction *x);

static bool tries_again(const struct sim_transaction *x)
{
    const struct sim_cluster *c = cluster_of(x);

    return x->t.failed && x->t.again && x->t.tries < TRIES_MAX && !c->calm &&
           c->names < SIM_NAMES_MAX;
}

static void advance(struct sim_transaction *x)
{
    struct sim_cluster *c = cluster_of(x);

    sherd_transaction_next(&x->t);
    if (x->t.phase == SHERD_TRANSACTION_DECIDING && !c->calm && sim_below(&c->world, 32) == 0)
        sherd_transaction_leave_home(&x->t);
    if (x->t.phase == SHERD_TRANSACTION_DECIDING) note_order(x);
    if (x->t.phase >= SHERD_TRANSACTION_APPLYING && !x->told && !tries_again(x)) tell(x);
    if (x->t.phase != SHERD_TRANSACTION_DONE)
        run_tasks(x);
    else if (!x->told)
        sim_after(&c->world, sim_below(&c->world, 20 * SIM_MS), begin_try, x, x->life);
}

static void told(struct sim_transaction *x, uint16_t part, enum sherd_outcome outcome,
                 struct sherd_ballot ballot, uint32_t held)
{
    sherd_transaction_told(&x->t, part, outcome, ballot, held);
    if (x->t.waiting == 0) advance(x);
}

static void on_task(struct sim_op *o)
{
    struct sim_transaction *x = o->context;
    bool is_look = o->op.goal == SHERD_GOAL_LOOK;

    if (!o->over) return;
    /* As in compute(): the read may be minutes old, and what had expired then count as none now. */
    if (is_look && o->op.outcome == SHERD_NOT_FOUND && !x->keys[o->delta].existed)
        x->seen[o->delta] = sim_expiry_look(o);
    told(x, (uint16_t)o->delta, o->op.outcome, is_look ? o->op.version : o->op.attempt, o->op.held);
}

static void on_resolved(void *context, enum sherd_outcome outcome)
{
    struct sim_transaction *x = context;

    if (x->client->life == x->life) told(x, x->t.count, outcome, SHERD_BALLOT_ZERO, 0);
}

static struct sherd_event compute(struct sim_op *o)
{
    const struct sim_transaction *x = o->context;

    if (!sherd_transaction_key_is_as_read(&x->keys[o->delta], o->op.exists, o->op.version))
        return (struct sherd_event){.kind = SHERD_EVENT_REFUSED, .outcome = SHERD_NOT_FOUND};
    /* To have no value is as it was read, whichever has expired here by now. */
    if (!o->op.exists) x->call[o->delta]->expect = sim_expiry_look(o);
    return (struct sherd_event){.kind = SHERD_EVENT_COMPUTED};
}

/* The keys written, as a number. */
static int64_t value_of_record(const struct sim_transaction *x)
{
    int64_t keys = 0;

    for (uint8_t i = 0; i < x->t.count; i++)
        if (x->keys[i].writes) keys |= INT64_C(1) << x->key[i];
    return keys;
}

static int64_t value_of(const struct sim_transaction *x, uint16_t part)
{
    if (part < x->t.count) return x->value[part];
    return x->t.phase == SHERD_TRANSACTION_DECIDING ? value_of_record(x) : 0;
}

static void submit_late(void *context, uint64_t life)
{
    struct sim_op *o = context;

    if (o->client->life == life) sim_op_submit(o);
}

static void run_task(struct sim_transaction *x, uint16_t part,
                     const struct sherd_transaction_task *task)
{
    uint8_t key = part < x->t.count ? x->key[part] : x->record;
    struct sim_op *o = NULL;

    if (x->t.phase == SHERD_TRANSACTION_RESOLVING) {
        resolve(x->client, x->t.id, SHERD_ASK_END, on_resolved, x);
        return;
    }
    o = sim_op_new(x->client, (enum sherd_goal)task->goal, key, OP_US + x->late_us);
    sherd_transaction_fill_operation(task, &o->op);
    sim_op_set_value(o, value_of(x, part));
    if (x->t.phase == SHERD_TRANSACTION_PREPARING && part < x->t.count && !x->keys[part].deletes)
        sim_expiry_give(o);
    o->context = x;
    o->delta = part;
    o->compute = compute;
    o->done = on_task;
    if (x->late_us != 0 && part != 0 && x->t.phase == SHERD_TRANSACTION_PREPARING)
        sim_after(&cluster_of(x)->world, x->late_us, submit_late, o, x->life);
    else
        sim_op_submit(o);
}

static void run_tasks(struct sim_transaction *x)
{
    uint8_t phase = x->t.phase;
    struct sherd_transaction_task task;

    for (uint16_t i = 0; i <= x->t.count && x->t.phase == phase; i++)
        if (sherd_transaction_get_task(&x->t, i, &task)) run_task(x, i, &task);
}

static void begin_try(void *context, uint64_t life)
{
    struct sim_transaction *x = context;
    struct sim_client *cl = x->client;
    struct sim_cluster *c = cl->cluster;
    uint8_t key[SHERD_DECISION_KEY_BYTES];
    struct sherd_ballot id = {.client = cl->client};

    if (cl->life != life) return;
    if (c->names == SIM_NAMES_MAX || (c->calm && x->t.tries > 0)) { /* others took the room */
        x->t.outcome = SHERD_CONFLICT;
        tell(x);
        return;
    }
    id.clock = sherd_hlc_next(&cl->clock, sim_wall_ms(c, cl->skew_ms));
    x->record = sim_key_add(c, sherd_decision_key(id, key));
    sim_losses_note_transaction(c, x->record, cl->map->map);
    sherd_transaction_begin(&x->t, id, cl->map->map, sim_partition_of(c, x->record), false);
    sim_trace(&c->world, "%s: transaction %s begins", sim_who(cl->address).text,
              sim_ballot_name(x->t.id).text);
    run_tasks(x);
}

/* ---- what it reads, and is to do ---- */

static struct history_call *add_call(struct sim_transaction *x, uint8_t i)
{
    struct sim_cluster *c = cluster_of(x);
    const struct sherd_transaction_key *key = &x->keys[i];
    enum history_kind kind = key->reads ? HISTORY_CAS : HISTORY_SET;
    struct history_call *call = NULL;

    if (!key->writes) kind = HISTORY_GET;
    call = history_add(&c->history[x->key[i]], kind, c->world.order);
    SHERD_ASSERT(call != NULL);
    call->process = x->client->address;
    if (key->writes) call->value = key->deletes ? HISTORY_NONE : x->value[i];
    if (key->writes && key->reads) call->expect = x->seen[i];
    call->or_none = key->reads && !key->existed;
    return call;
}

static bool has_room(const struct sim_cluster *c, uint8_t key)
{
    return c->history[key].count + 4 < c->history[key].room;
}

static void commit(struct sim_transaction *x)
{
    struct sim_cluster *c = cluster_of(x);

    for (uint8_t i = 0; i < x->t.count; i++)
        if (!has_room(c, x->key[i])) return;
    x->order = order_add(&c->order, c->world.order, x->client->address);
    for (uint8_t i = 0; i < x->t.count; i++)
        x->call[i] = add_call(x, i);
    begin_try(x, x->life);
}

static void on_read(struct sim_op *o)
{
    struct sim_transaction *x = o->context;
    uint8_t i = (uint8_t)o->delta;

    if (!o->over) return;
    x->keys[i].read = o->op.version;
    x->keys[i].existed = o->op.outcome == SHERD_OK;
    x->seen[i] = o->op.outcome == SHERD_OK ? o->current : HISTORY_NONE;
    if (o->op.outcome == SHERD_NOT_FOUND) x->seen[i] = sim_expiry_look(o);
    if (o->op.outcome != SHERD_OK && o->op.outcome != SHERD_NOT_FOUND) x->failed = true;
    if (--x->reading == 0 && !x->failed) commit(x);
}

static void read_key(struct sim_transaction *x, uint8_t i)
{
    struct sim_op *o = sim_op_new(x->client, SHERD_GOAL_GET, x->key[i], OP_US);

    o->context = x;
    o->delta = i;
    o->done = on_read;
    sim_op_submit(o);
}

void sim_transaction_start(struct sim_transaction *x)
{
    uint8_t reads = x->reading;

    for (uint8_t i = 0; i < x->t.count; i++)
        if (x->keys[i].reads) read_key(x, i);
    if (reads == 0) commit(x);
}

static void add_part(struct sim_transaction *x, uint8_t key, bool reads, bool writes)
{
    uint8_t i = (uint8_t)x->t.count++;

    x->key[i] = key;
    x->value[i] = ++cluster_of(x)->next_value;
    x->keys[i] = (struct sherd_transaction_key){.reads = reads, .writes = writes};
    if (reads) x->reading++;
}

static void make_delete(struct sim_transaction *x, uint8_t i)
{
    x->value[i] = 0;
    x->keys[i].deletes = true;
}

/* Without keys; NULL: this client cannot begin one now. */
static struct sim_transaction *new_transaction(struct sim_client *cl)
{
    struct sim_cluster *c = cl->cluster;
    struct sim_transaction *x = NULL;

    if (!sim_client_is_running(cl) || c->names + 1 >= SIM_NAMES_MAX) return NULL;
    for (uint8_t i = 0; i < c->keys; i++)
        if (!has_room(c, i)) return NULL;
    x = sim_alloc(&c->world, sizeof(*x));
    x->client = cl;
    x->life = cl->life;
    x->t.keys = x->keys;
    return x;
}

struct sim_transaction *sim_transaction_draw(struct sim_cluster *c)
{
    struct sim_client *cl = &c->client[sim_below(&c->world, c->clients)];
    uint8_t keys[SIM_KEYS_MAX], known = sim_namespaces_list_keys(cl, keys);
    uint8_t first = (uint8_t)sim_below(&c->world, known);
    uint8_t count = (uint8_t)(1 + sim_below(&c->world, known));
    bool deletes = sim_below(&c->world, 4) == 0; /* and writes nothing else */
    struct sim_transaction *x = new_transaction(cl);

    for (uint8_t i = 0; x && i < count; i++) {
        uint64_t what = sim_below(&c->world, 4); /* one is written blindly, one only read */
        add_part(x, keys[(first + i) % known], what != 0, what != 1);
        if (deletes && what != 1) make_delete(x, i);
    }
    return x;
}

void sim_transaction_set_all(struct sim_client *cl, uint64_t late_us)
{
    struct sim_transaction *x = new_transaction(cl);

    if (!x) return;
    x->late_us = late_us;
    for (uint8_t key = 0; key < cl->cluster->keys; key++)
        if (sim_client_knows_key(cl, key)) add_part(x, key, false, true);
    sim_transaction_start(x);
}

/* ---- records that stay (server/recovery/decisions.c) ---- */

static const struct sherd_entry *record_at(const struct sim_node *n, uint8_t record)
{
    const struct sherd_record *r = &n->cells[record].record;
    const struct sherd_entry *e = r->count ? &r->entries[r->count - 1] : NULL;

    return e && e->committed && !sherd_meta_is_bare(&e->meta) ? e : NULL;
}

bool sim_record_is_there(const struct sim_cluster *c, uint8_t record)
{
    for (uint8_t i = 0; i < c->nodes; i++)
        if (record_at(&c->node[i], record)) return true;
    return false;
}

struct sweeping {
    struct sim_node *node;
    uint8_t record;
    uint64_t keys; /* left, as bits */
};

static void sweep_next(struct sweeping *s);

static void on_swept(struct sim_op *o)
{
    struct sweeping *s = o->context;

    if (!o->over || (o->op.outcome != SHERD_OK && !sim_node_knows_dropped(s->node, o->key)))
        return; /* tried again later */
    if (o->op.goal == SHERD_GOAL_GET)
        s->keys = (uint64_t)o->current;
    else if (o->op.goal == SHERD_GOAL_REPAIR)
        s->keys &= s->keys - 1;
    if (o->op.goal != SHERD_GOAL_SET) sweep_next(s);
}

static void sweep_with(struct sweeping *s, enum sherd_goal goal, uint8_t key)
{
    struct sim_op *o = sim_op_new(&s->node->daemon, goal, key, OP_US);

    if (goal == SHERD_GOAL_SET) sim_op_set_value(o, 0);
    o->context = s;
    o->done = on_swept;
    sim_op_submit(o);
}

static void sweep_next(struct sweeping *s)
{
    if (s->keys == 0)
        sweep_with(s, SHERD_GOAL_SET, s->record);
    else
        sweep_with(s, SHERD_GOAL_REPAIR, (uint8_t)__builtin_ctzll(s->keys));
}

void sim_record_sweep(struct sim_node *n, uint8_t record)
{
    struct sim_cluster *c = n->cluster;
    const struct sherd_partition_state *mine = &n->states[sim_partition_of(c, record)];
    const struct sherd_entry *e = record_at(n, record);
    uint64_t *again_us = &n->swept_us[record];
    struct sweeping *s = NULL;

    if (!e || mine->holders == 0 || sherd_slots_first(mine->holders) != mine->slot) return;
    uint64_t wall_ms = sim_wall_ms(c, n->skew_ms);
    if (sherd_clock_wall_ms(e->ballot.clock) + SWEEP_MS > wall_ms &&
        !sherd_ballot_is_ahead(e->ballot, wall_ms))
        return;
    if (*again_us > c->world.now_us) return;
    *again_us = c->world.now_us + SWEEP_AGAIN_US;
    s = sim_alloc(&c->world, sizeof(*s));
    *s = (struct sweeping){.node = n, .record = record};
    sweep_with(s, SHERD_GOAL_GET, record);
}
