#include "tests/simulation/actors/load.h"

#include "client/value/compute.h"
#include "tests/simulation/actors/engine.h"
#include "tests/simulation/scenarios/expiry.h"
#include "tests/simulation/scenarios/feed.h"
#include "tests/simulation/scenarios/namespaces.h"
#include "tests/simulation/scenarios/transactions.h"
#include "tests/simulation/scenarios/uploads.h"
#include "tests/simulation/story.h"

enum {
    CALLS_AT_ONCE = 2,
    CROWDED_SEEDS = 7, /* one in so many */
    OPEN_MAX = 16,
    TIMEOUT_MIN_US = 100 * SIM_MS,
    TIMEOUT_MAX_US = 1500 * SIM_MS
};

static struct sherd_event computed(struct sim_op *o, int64_t value)
{
    sim_op_set_value(o, value);
    sim_uploads_update(o);
    sim_expiry_give(o);
    return (struct sherd_event){.kind = SHERD_EVENT_COMPUTED};
}

static struct sherd_event refused(enum sherd_outcome outcome)
{
    return (struct sherd_event){.kind = SHERD_EVENT_REFUSED, .outcome = outcome};
}

/* By the code that ships. */
static struct sherd_event decide_eviction(struct sim_op *o)
{
    const struct sherd_op op = {
        .kind = SHERD_OP_EVICT, .use_expect = true, .expect = sherd_version_of(o->expect)};
    const struct sherd_current current = {.exists = o->op.exists,
                                          .version = sherd_version_of(o->op.version),
                                          .expires_ms = o->op.found.expires_ms};
    struct sherd_new_value none;
    enum sherd_outcome outcome = sherd_compute(&op, &current, 0, &none);

    if (outcome != SHERD_OK) return refused(outcome);
    struct sherd_event event = computed(o, 0);
    o->op.meta.flags |= SHERD_META_EVICTED;
    return event;
}

static struct sherd_event decide(struct sim_op *o)
{
    struct sherd_ballot version = o->op.exists ? o->op.version : SHERD_BALLOT_ZERO;

    if (o->evicts) return decide_eviction(o);
    switch (o->kind) {
    case HISTORY_CAS:
        if (!sherd_ballot_equal(version, o->expect)) return refused(SHERD_CONFLICT);
        return computed(o, o->delta);
    case HISTORY_INCREMENT: return computed(o, (o->op.exists ? o->current : 0) + o->delta);
    default: /* REPLACE, REMOVE */
        return o->op.exists ? computed(o, o->delta) : refused(SHERD_NOT_FOUND);
    }
}

/* As the history has it. */
static int64_t value_of(int64_t value) { return value > 0 ? value : HISTORY_NONE; }

/* Who finds a value expired has replaced just that one, or looked at it (expiry.h). Only the last
 * attempt can take effect, so the history has what that found. */
static struct sherd_event compute(struct sim_op *o)
{
    struct sherd_event event = decide(o);
    int64_t expired = sim_expiry_look(o);
    struct history_call *call = o->call;

    o->existed = o->op.exists;
    call->kind = o->kind;
    call->value = value_of(o->delta);
    call->expect = value_of(o->expect_value);
    call->seen = HISTORY_NONE;
    call->or_none = expired != HISTORY_NONE;
    if (o->evicts && !o->op.exists && event.kind == SHERD_EVENT_COMPUTED) {
        if (!sherd_ballot_equal(o->op.version, o->expect))
            sim_fail(&o->client->cluster->world, "key %u: another version is evicted", o->key);
        call->expect = expired;
    }
    if (expired == HISTORY_NONE) return event;
    call->kind = event.kind == SHERD_EVENT_COMPUTED ? HISTORY_CAS : HISTORY_GET;
    call->expect = call->seen = expired;
    return event;
}

static void learn(struct sim_op *o, int64_t value)
{
    o->client->known[o->key] = value > 0 ? o->op.version : SHERD_BALLOT_ZERO;
    o->client->known_value[o->key] = value;
}

static void close_read(struct sim_op *o, struct history_call *call)
{
    switch (o->op.outcome) {
    case SHERD_OK:
        sim_expiry_look(o);
        call->seen = value_of(o->current);
        learn(o, o->current);
        break;
    case SHERD_NOT_FOUND:
        call->seen = sim_expiry_look(o);
        call->or_none = true;
        learn(o, 0);
        break;
    case SHERD_LOST:
        call->seen = HISTORY_LOST;
        if (o->op.found.flags & SHERD_META_LOST) break;
        __attribute__((fallthrough));
    default: history_remove(call); return;
    }
    call->end = o->client->cluster->world.order;
}

static void close_write(struct sim_op *o, struct history_call *call)
{
    switch (o->op.outcome) {
    case SHERD_OK:
        call->hit = true;
        call->seen = value_of(o->value);
        learn(o, o->value);
        break;
    case SHERD_CONFLICT:
    case SHERD_NOT_FOUND: break; /* it was looked at, and was not so */
    case SHERD_UNCERTAIN: return;
    default: history_remove(call); return;
    }
    call->end = o->client->cluster->world.order;
}

static void on_done(struct sim_op *o)
{
    struct sim_cluster *c = o->client->cluster;
    struct history_call *call = o->call;
    uint64_t start = call ? call->start : 0;

    if (!call) return;
    o->call = NULL;
    c->counts->outcomes[o->op.outcome]++;
    sim_trace(&c->world, "%s: %s key %u value %lld: %s", sim_who(o->client->address).text,
              history_kind_name((enum history_kind)o->kind), o->key,
              (long long)(o->kind == HISTORY_GET ? o->current : o->value),
              sherd_outcome_name(o->op.outcome));
    if (o->op.outcome == SHERD_LOST && !c->lossy && !o->op.corrupt_reads &&
        !sim_expiry_is_due(c, &o->op.found))
        sim_fail(&c->world, "key %u: LOST was said, and too little was lost for it", o->key);
    if (o->evicts && o->op.outcome == SHERD_OK) {
        c->counts->evicted++;
        c->counts->evicted_expired += !o->op.exists;
    }
    if (o->kind == HISTORY_GET)
        close_read(o, call);
    else
        close_write(o, call);
    if (o->kind != HISTORY_GET)
        sim_feed_note(c, o->key, o->op.outcome == SHERD_OK ? o->op.version : o->op.attempt,
                      o->op.outcome);
    if (o->op.outcome == SHERD_OK || (o->kind == HISTORY_GET && o->op.outcome == SHERD_NOT_FOUND))
        sim_order_note(o, start);
}

static enum sherd_goal goal_of(enum history_kind kind)
{
    if (kind == HISTORY_GET) return SHERD_GOAL_GET;
    return kind == HISTORY_SET || kind == HISTORY_DELETE ? SHERD_GOAL_SET : SHERD_GOAL_UPDATE;
}

/* A version that there never was: nothing may come of it. */
static void make_up_version(struct sim_op *o, struct history_call *call)
{
    o->expect.clock += 1 + sim_below(&o->client->cluster->world, 1 << 20);
    o->expect_value = ++o->client->cluster->next_value;
    call->expect = o->expect_value;
}

/* What is to be the current value; where that is known it is mostly not read again. */
static void expect_value(struct sim_op *o, struct history_call *call)
{
    struct sim_cluster *c = o->client->cluster;

    o->expect = SHERD_BALLOT_ZERO;
    if (sim_below(&c->world, 5) == 0) { /* only if there is no value */
        o->op.guesses_absent = sim_below(&c->world, 2) == 0;
        return;
    }
    o->expect = o->client->known[o->key];
    o->expect_value = o->client->known_value[o->key];
    call->expect = value_of(o->expect_value);
    if (sherd_ballot_is_zero(o->expect)) return;
    if (sim_below(&c->world, 16) == 0) make_up_version(o, call);
    if (sim_below(&c->world, 4) != 0) o->op.expected = o->expect;
}

static void describe(struct sim_op *o, struct history_call *call)
{
    struct sim_cluster *c = o->client->cluster;

    switch (o->kind) {
    case HISTORY_INCREMENT:
        o->delta = call->value = 1000000 * (1 + (int64_t)sim_below(&c->world, 1000000000));
        o->op.want_value = true;
        break;
    case HISTORY_DELETE: sim_op_set_value(o, 0); break;
    case HISTORY_GET:
    case HISTORY_REMOVE: break;
    case HISTORY_SET:
        call->value = ++c->next_value;
        sim_op_set_value(o, call->value);
        sim_uploads_give(o);
        sim_expiry_give(o);
        break;
    default: o->delta = call->value = ++c->next_value; break;
    }
    if (o->kind == HISTORY_CAS) expect_value(o, call);
    if (o->kind == HISTORY_REPLACE && c->uploads) o->op.want_value = o->op.keeps_chunks = true;
}

static struct sim_op *open_call(struct sim_client *cl, enum history_kind kind, uint8_t key,
                                uint64_t timeout_us)
{
    struct sim_cluster *c = cl->cluster;
    struct history_call *call = history_add(&c->history[key], kind, c->world.order);
    struct sim_op *o = NULL;

    if (!call) return NULL;
    o = sim_op_new(cl, goal_of(kind), key, timeout_us);
    o->kind = (uint8_t)kind;
    o->call = call;
    call->process = cl->address;
    o->compute = compute;
    o->done = on_done;
    c->counts->calls++;
    return o;
}

static struct sim_op *make(struct sim_client *cl, enum history_kind kind, uint8_t key,
                           uint64_t timeout_us)
{
    struct sim_op *o = open_call(cl, kind, key, timeout_us);

    if (!o) return NULL;
    o->op.ack_quorum = sim_chance(&cl->cluster->world, cl->cluster->weather.quorum);
    describe(o, o->call);
    return o;
}

static bool is_busy(const struct sim_client *cl, uint8_t key)
{
    int count = 0;

    for (const struct sim_op *o = cl->ops; o; o = o->next) {
        if (o->key == key) return true;
        count++;
    }
    return count >= CALLS_AT_ONCE;
}

/* No room but for the last look; or so many calls are open that their order says nothing any more,
 * and takes the checker for ever. */
static bool is_full(const struct history *h)
{
    unsigned open = 0;

    for (uint32_t i = 0; i < h->count; i++)
        open += h->calls[i].end == UINT64_MAX;
    return h->count > SIM_HISTORY_MAX - 8 || open > OPEN_MAX;
}

bool sim_load_is_over(const struct sim_cluster *c)
{
    for (uint8_t key = 0; key < c->keys; key++)
        if (!is_full(&c->history[key])) return false;
    return true;
}

static bool may_call(const struct sim_client *cl, uint8_t key)
{
    return sim_client_is_running(cl) && sim_client_knows_key(cl, key) && !is_busy(cl, key) &&
           !is_full(&cl->cluster->history[key]);
}

/* What this call is to be, if it may be; NULL: it may not now. */
static struct sim_op *draw(struct sim_cluster *c)
{
    static const uint8_t kinds[] = {
        HISTORY_GET, HISTORY_GET,    HISTORY_GET,       HISTORY_SET,      HISTORY_SET,
        HISTORY_SET, HISTORY_DELETE, HISTORY_CAS,       HISTORY_CAS,      HISTORY_REPLACE,
        HISTORY_CAS, HISTORY_REMOVE, HISTORY_INCREMENT, HISTORY_INCREMENT};
    struct sim_client *cl = &c->client[sim_below(&c->world, c->clients)];
    uint8_t keys[SIM_KEYS_MAX], known = sim_namespaces_list_keys(cl, keys);
    uint8_t key = keys[sim_below(&c->world, known)];
    enum history_kind kind = kinds[sim_below(&c->world, sizeof(kinds))];
    uint64_t timeout_us = TIMEOUT_MIN_US + sim_below(&c->world, TIMEOUT_MAX_US - TIMEOUT_MIN_US);

    if (c->uploads && sim_below(&c->world, 3) == 0) kind = HISTORY_SET;
    if (c->uploads && sim_below(&c->world, 6) == 0) kind = HISTORY_REPLACE; /* a touch */
    return may_call(cl, key) ? make(cl, kind, key, timeout_us) : NULL;
}

static void begin(struct sim_op *o)
{
    int64_t value = o->call->value == HISTORY_NONE ? 0 : o->call->value;

    sim_trace(&o->client->cluster->world, "%s asks: %s key %u, value %lld",
              sim_who(o->client->address).text, history_kind_name((enum history_kind)o->kind),
              o->key, (long long)value);
    sim_uploads_hold_up(o);
    sim_op_submit(o);
}

/* In some schedules all other clients write the key at the same moment, so that attempts are
 * overtaken. The checker then finds an increment that was lost or applied twice. */
static void gather_crowd(struct sim_cluster *c, uint8_t key)
{
    if (c->config.seed % CROWDED_SEEDS != 0 || c->uploads) return;
    for (uint8_t i = 0; i < c->clients; i++)
        sim_load_offer(&c->client[i], i % 4 == 3 ? HISTORY_SET : HISTORY_INCREMENT, key,
                       TIMEOUT_MAX_US);
}

/* The number-th call begins, or comes to nothing. */
static bool try_call(struct sim_cluster *c, uint32_t number)
{
    uint64_t saved = sim_enter(&c->world, SIM_STREAM_CALLS + number);
    bool of_many = c->has_transactions && sim_below(&c->world, 4) == 0;
    struct sim_transaction *x = of_many ? sim_transaction_draw(c) : NULL;
    struct sim_op *o = of_many ? NULL : draw(c);

    sim_leave(&c->world, saved);
    if (!o && !x) return false;
    if (number < SIM_SKIPS_MAX) c->begun[number / 64] |= UINT64_C(1) << number % 64;
    if (x) {
        sim_transaction_start(x);
    } else {
        begin(o);
        gather_crowd(c, o->key);
    }
    return true;
}

bool sim_load_call(struct sim_cluster *c)
{
    const struct sim_skips *skips = c->config.skips;
    uint32_t number = c->call_count++;

    if (!skips) return try_call(c, number);
    if (number < skips->call_count && !sim_has_bit(skips->calls, number)) try_call(c, number);
    return sim_has_bit(skips->begun, number); /* so that the next one comes when it came then */
}

const struct sim_op *sim_load_ask(struct sim_client *cl, enum history_kind kind, uint8_t key,
                                  uint64_t timeout_us)
{
    struct sim_op *o = make(cl, kind, key, timeout_us);

    if (o) begin(o);
    return o;
}

void sim_load_offer(struct sim_client *cl, enum history_kind kind, uint8_t key, uint64_t timeout_us)
{
    if (may_call(cl, key)) sim_load_ask(cl, kind, key, timeout_us);
}

bool sim_load_evict(struct sim_client *daemon, uint8_t key, const struct sherd_entry *e,
                    uint64_t timeout_us)
{
    struct sim_cluster *c = daemon->cluster;

    if (is_full(&c->history[key])) return false;
    struct sim_op *o = open_call(daemon, HISTORY_CAS, key, timeout_us);
    SHERD_ASSERT(o != NULL);
    o->evicts = true;
    o->expect = e->version;
    o->expect_value = sim_expiry_value_of(c, key, &e->meta);
    o->op.ack_quorum = true;
    o->op.expected = o->expect;
    o->call->expect = o->expect_value;
    begin(o);
    return true;
}
