#include "tests/support/fake_engine.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "coord/base/assert.h"
#include "coord/membership/map_codec.h"
#include "server/common/digest.h"

struct sherd_engine *fake_engine_new(void)
{
    struct sherd_engine *e = calloc(1, sizeof(*e));

    SHERD_ASSERT(e);
    e->end = SHERD_LISTING_END;
    e->nodes_asked = 3;
    return e;
}

void fake_engine_free(struct sherd_engine *e)
{
    for (size_t i = 0; i < e->call_count; i++)
        free(e->calls[i].bytes);
    free(e);
}

/* engine.h */

int fake_engine_open_error;

int sherd_engine_open(const struct sherd_engine_config *config, struct sherd_engine **out)
{
    (void)config;
    *out = fake_engine_open_error == 0 ? fake_engine_new() : NULL;
    return fake_engine_open_error;
}

void sherd_engine_close(struct sherd_engine *e) { fake_engine_free(e); }

int sherd_engine_poll(struct sherd_engine *e, int timeout_ms)
{
    (void)e;
    (void)timeout_ms;
    return 0;
}

static struct sherd_bytes copy(struct fake_call *c, struct sherd_bytes b)
{
    if (!b.data) return b;
    c->bytes = malloc(b.size ? b.size : 1);
    SHERD_ASSERT(c->bytes);
    if (b.size) memcpy(c->bytes, b.data, b.size);
    return (struct sherd_bytes){c->bytes, b.size};
}

int sherd_engine_call(struct sherd_engine *e, uint16_t node, const struct sherd_request *request,
                      uint32_t timeout_ms, sherd_call_done *done, void *context)
{
    if (node == SHERD_KEEPER ? e->keeper_gone : e->silent[node] || e->unready[node])
        return -ENOTCONN;
    if (request->kind == SHERD_LIST && request->what == SHERD_LIST_DIGEST &&
        request->body.size == SHERD_DIGEST_SUMMARY_BYTES && !e->has_summaries)
        return -ENOTCONN;
    SHERD_ASSERT(e->call_count < FAKE_CALLS_MAX && done);

    struct fake_call *c = &e->calls[e->call_count++];
    *c = (struct fake_call){.open = true,
                            .node = node,
                            .timeout_ms = timeout_ms,
                            .request = *request,
                            .done = done,
                            .context = context};
    if (request->key.size) memcpy(c->key, request->key.data, request->key.size);
    c->request.key.data = c->key;
    if (request->kind == SHERD_INSERT)
        c->request.shard = copy(c, request->shard);
    else
        c->request.body = copy(c, request->body);
    return 0;
}

int sherd_engine_submit(struct sherd_engine *e, struct sherd_op *op)
{
    SHERD_ASSERT(e->op_count < FAKE_OPS_MAX);
    e->ops[e->op_count++] = op;
    return 0;
}

const struct sherd_map *sherd_engine_map(const struct sherd_engine *e) { return e->map; }

int sherd_engine_take_map(struct sherd_engine *e, struct sherd_bytes encoded)
{
    (void)encoded;
    e->taken++;
    return 0;
}

void sherd_engine_on_push(struct sherd_engine *e, sherd_push_handler *handler, void *context)
{
    e->push = handler;
    e->push_context = context;
}

void sherd_engine_doubt_keeper(struct sherd_engine *e, bool doubts) { e->doubts_keeper = doubts; }

uint64_t sherd_engine_life_at(struct sherd_engine *e, const char *endpoint, uint64_t sought)
{
    (void)endpoint;
    e->sought = sought;
    return e->life;
}

bool sherd_engine_is_reachable(const struct sherd_engine *e, uint16_t node)
{
    return !e->silent[node];
}

int sherd_engine_connect_error(const struct sherd_engine *e) { return e->connect_error; }

bool sherd_engine_clock_offset(const struct sherd_engine *e, int64_t *out)
{
    *out = e->clock_offset_ms;
    return true;
}

uint64_t sherd_engine_time_ms(const struct sherd_engine *e) { return e->time_ms; }

/* listing.h */

struct sherd_listing {
    struct sherd_engine *engine;
    size_t at;
    bool paced, asked;
};

int sherd_listing_open(struct sherd_engine *e, const struct sherd_listing_options *options,
                       struct sherd_listing **out)
{
    struct sherd_listing *l = calloc(1, sizeof(*l));

    SHERD_ASSERT(l);
    l->engine = e;
    l->paced = options->paced;
    e->options = *options;
    e->listings_open++;
    e->listings_opened++;
    *out = l;
    return 0;
}

enum sherd_listing_state sherd_listing_next(struct sherd_listing *l, struct sherd_listed *out)
{
    struct sherd_engine *e = l->engine;
    bool has_key = l->at < e->listed_count;

    if (!has_key && e->end != SHERD_LISTING_WAIT) return e->end;
    if (l->paced && !l->asked) return SHERD_LISTING_HELD;
    if (!has_key) return SHERD_LISTING_WAIT;
    l->asked = false;
    *out = e->listed[l->at++];
    return SHERD_LISTING_KEY;
}

unsigned sherd_listing_ask(struct sherd_listing *l, uint16_t records)
{
    l->asked = true;
    l->engine->pages_asked++;
    l->engine->page_records = records;
    return l->engine->nodes_asked;
}

bool sherd_listing_should_give_way(const struct sherd_listing *l) { return l->engine->clients; }

uint32_t sherd_listing_heard(const struct sherd_listing *l) { return l->engine->heard; }
uint32_t sherd_listing_epoch(const struct sherd_listing *l) { return l->engine->epoch; }

void sherd_listing_close(struct sherd_listing *l)
{
    if (!l) return;
    l->engine->listings_open--;
    free(l);
}

/* The test's side */

struct fake_call *fake_call(struct sherd_engine *e, uint8_t kind)
{
    for (size_t i = 0; i < e->call_count; i++)
        if (e->calls[i].open && e->calls[i].request.kind == kind) return &e->calls[i];
    return NULL;
}

unsigned fake_call_count(const struct sherd_engine *e, uint8_t kind)
{
    unsigned count = 0;

    for (size_t i = 0; i < e->call_count; i++)
        count += e->calls[i].open && e->calls[i].request.kind == kind;
    return count;
}

void fake_answer(struct fake_call *call, const struct sherd_answer *answer)
{
    SHERD_ASSERT(call && call->open);
    call->open = false;
    call->done(call->context, answer);
}

void fake_answer_kind(struct fake_call *call, uint8_t kind)
{
    struct sherd_answer answer = {.kind = kind};

    fake_answer(call, &answer);
}

unsigned fake_op_count(const struct sherd_engine *e)
{
    unsigned count = 0;

    for (size_t i = 0; i < e->op_count; i++)
        count += e->ops[i] != NULL;
    return count;
}

static struct sherd_op **first_op(struct sherd_engine *e)
{
    struct sherd_op **at = e->ops;

    SHERD_ASSERT(fake_op_count(e) != 0);
    while (!*at)
        at++;
    return at;
}

struct sherd_op *fake_op(struct sherd_engine *e, enum sherd_op_kind kind)
{
    struct sherd_op *op = *first_op(e);

    SHERD_ASSERT(op->kind == kind);
    return op;
}

void fake_finish(struct sherd_engine *e, enum sherd_outcome outcome)
{
    struct sherd_op **at = first_op(e), *op = *at;

    *at = NULL;
    op->outcome = outcome;
    op->done(op);
}
