/* The routes that read and write keys in JSON. Each makes a plan, and runs it as one job. */
#include <sherd/async.h>
#include <sherd/attributes.h>
#include <stdlib.h>

#include "client/gateway/http/routes.h"
#include "client/gateway/http/transactions.h"

struct operation {
    struct gateway_job job;
    struct http_request *request;
    struct http_plan plan;
    void (*reply)(struct http_request *r); /* after success */

    /* What the last run of the job has found. */
    json_t *items; /* NULL if there was no memory */
    size_t failed_step;
    bool is_abandoned; /* at that step */

    uint32_t ns; /* of the gateway, for a transaction that starts */
    bool has_id;
    struct gateway_buffer id; /* of an open transaction */
};

/* Running a plan */

static bool holds(const struct http_step *step, const struct gateway_item *item)
{
    return item->exists == step->must_exist &&
           (!step->has_version || gateway_version_equal(item->version, step->version));
}

static bool describe_value(json_t *json, const struct gateway_item *item, uint64_t now_ms)
{
    struct sherd_bytes type;
    int failures = json_object_set_new(json, "size", json_integer((json_int_t)item->size));

    if (item->expires_ms > now_ms)
        failures |= json_object_set_new(
            json, "ttl", json_integer((json_int_t)((item->expires_ms - now_ms + 999) / 1000)));
    if (sherd_attributes_find(item->attributes, SHERD_ATTRIBUTE_CONTENT_TYPE, &type))
        json_object_set_new(json, "content_type", json_stringn(type.data, type.size));
    if (item->is_large) failures |= json_object_set_new(json, "too_large", json_true());
    return failures == 0 && http_json_set_version(json, item->version);
}

/* Returns {"value", "found"}, or NULL. */
static json_t *describe_found(bool is_found, const struct sherd_bytes *value)
{
    json_t *json = json_pack("{snsb}", "value", "found", is_found);

    if (!is_found || !value || http_json_set_bytes(json, "value", *value)) return json;
    json_decref(json);
    return NULL;
}

static void read_item(struct operation *o, struct http_step *step, const struct gateway_item *item)
{
    json_t *json = describe_found(item->exists, item->is_large ? NULL : &item->value);
    bool is_whole = json != NULL;

    step->must_exist = step->has_version = item->exists;
    step->version = item->version;
    if (is_whole && (o->request->handler != &http_cache_get || item->is_large))
        is_whole = http_json_set_bytes(json, "key", http_view(&step->key)) &&
                   (!item->exists || describe_value(json, item, o->job.now_ms));
    if (json_array_append_new(o->items, json) == 0 && is_whole) return;
    json_decref(o->items);
    o->items = NULL;
}

static void write_item(const struct http_step *step, struct gateway_item *item, uint64_t now_ms)
{
    if (step->kind == HTTP_STEP_DELETE) gateway_item_delete(item);
    if (step->kind == HTTP_STEP_PUT)
        gateway_item_set(item, http_view(&step->value), http_view(&step->attributes),
                         step->ttl_ms != 0 ? now_ms + step->ttl_ms : item->default_expires_ms,
                         now_ms);
}

static bool run_job(struct gateway_job *job)
{
    struct operation *o = (struct operation *)job;
    uint64_t read_bytes = 0;

    json_decref(o->items);
    o->items = json_array();
    o->is_abandoned = false;
    for (size_t i = 0; i < job->key_count; i++) {
        struct http_step *step = &o->plan.steps[i];
        const struct gateway_item *item = job->keys[i].item;

        if (step->kind == HTTP_STEP_GET) read_bytes += item->value.size;
        if ((step->kind == HTTP_STEP_CHECK && !holds(step, item)) ||
            read_bytes > GATEWAY_REQUEST_BYTES_MAX) { /* one key may be named many times */
            o->failed_step = i;
            o->is_abandoned = true;
            return false;
        }
        if (step->kind == HTTP_STEP_GET) read_item(o, step, item);
    }
    for (size_t i = 0; i < job->key_count; i++)
        write_item(&o->plan.steps[i], job->keys[i].item, job->now_ms);
    return true;
}

static void on_job_done(struct gateway_job *job, enum sherd_outcome outcome)
{
    struct operation *o = (struct operation *)job;
    struct http_request *r = o->request;

    if (outcome == SHERD_OK)
        o->reply(r);
    else if (outcome != SHERD_DENIED || !o->is_abandoned) /* servers deny a revoked gateway */
        http_fail_outcome(r, outcome);
    else if (o->plan.steps[o->failed_step].kind != HTTP_STEP_CHECK)
        http_fail_outcome(r, SHERD_TOO_BIG);
    else if (o->has_id)
        http_fail(r, MHD_HTTP_CONFLICT, "CONFLICT",
                  "a key has changed since the transaction read it; nothing changed");
    else
        http_fail(r, MHD_HTTP_PRECONDITION_FAILED, "CONDITION_FAILED",
                  "conditions[%zu] does not hold; nothing changed", o->failed_step);
    json_decref(o->items);
    o->items = NULL;
    http_plan_fini(&o->plan);
}

static bool check_plan(struct http_request *r)
{
    const struct operation *o = r->state;

    for (size_t i = 0; i < o->plan.count; i++) {
        const struct http_step *step = &o->plan.steps[i];

        if (!http_check_key(r, step->kind >= HTTP_STEP_PUT ? SHERD_ROLE_WRITER : SHERD_ROLE_READER,
                            http_view(&step->key)))
            return false;
    }
    return true;
}

static void review_jobs(void *context)
{
    const struct http_request *r = context;

    gateway_jobs_review(r->server->thread->jobs);
}

static void submit(struct http_request *r, void (*reply)(struct http_request *r))
{
    static const enum gateway_need needs[] = {
        [HTTP_STEP_CHECK] = GATEWAY_NEED_META,
        [HTTP_STEP_GET] = GATEWAY_NEED_VALUE,
        [HTTP_STEP_PUT] = GATEWAY_NEED_NOTHING,
        [HTTP_STEP_DELETE] = GATEWAY_NEED_NOTHING,
    };
    struct operation *o = r->state;
    struct gateway_job *job = &o->job;

    if (!check_plan(r)) return;
    job->keys = calloc(o->plan.count + 1, sizeof(*job->keys));
    if (!job->keys) {
        http_fail_outcome(r, SHERD_NO_MEMORY);
        return;
    }
    for (; job->key_count < o->plan.count; job->key_count++) {
        const struct http_step *step = &o->plan.steps[job->key_count];

        job->keys[job->key_count] = (struct gateway_key){
            .ns = r->ns, .key = http_view(&step->key), .need = needs[step->kind]};
        r->has_written |= step->kind >= HTTP_STEP_PUT;
        job->needs_version |= step->kind <= HTTP_STEP_GET;
        job->may_abandon |= step->kind == HTTP_STEP_CHECK || job->key_count != 0;
    }
    job->run = run_job;
    job->done = on_job_done;
    o->request = r;
    o->reply = reply;
    if (r->has_written) {
        job->sender = &r->web.sender;
        if (!gateway_sender_check(job->sender)) web_request_on_hangup(&r->web, review_jobs, r);
    }
    http_request_wait(r);
    gateway_jobs_submit(r->server->thread->jobs, job);
}

static void fini(struct http_request *r)
{
    struct operation *o = r->state;

    free(o->job.keys);
    http_plan_fini(&o->plan);
    gateway_buffer_fini(&o->id);
}

static void reply_success(struct http_request *r)
{
    http_reply_json(r, MHD_HTTP_OK, json_pack("{sb}", "success", true));
}

/* Batches, and transactions in one request */

static void reply_items(struct http_request *r)
{
    const struct operation *o = r->state;

    http_reply_json(r, MHD_HTTP_OK, json_pack("{sbsO}", "success", true, "items", o->items));
}

static void run_batch(struct http_request *r, const char *name, enum http_step_kind kind,
                      void (*reply)(struct http_request *r))
{
    struct operation *o = r->state;
    struct http_problem problem;

    if (!http_json_has_only(r->json, name, &problem) ||
        !http_plan_parse_list(&o->plan, kind, r->json, name, &problem))
        http_fail_problem(r, &problem);
    else if (!http_json_get(r->json, name))
        http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT", "the array '%s' is missing", name);
    else
        submit(r, reply);
}

static void batch_get(struct http_request *r) { run_batch(r, "keys", HTTP_STEP_GET, reply_items); }

static void batch_put(struct http_request *r)
{
    struct operation *o = r->state;

    o->job.may_split = true;
    run_batch(r, "items", HTTP_STEP_PUT, reply_success);
}

static void transact(struct http_request *r)
{
    struct operation *o = r->state;
    struct http_problem problem;

    if (http_json_has_only(r->json, "conditions get put delete", &problem) &&
        http_plan_parse_list(&o->plan, HTTP_STEP_CHECK, r->json, "conditions", &problem) &&
        http_plan_parse_list(&o->plan, HTTP_STEP_GET, r->json, "get", &problem) &&
        http_plan_parse_list(&o->plan, HTTP_STEP_PUT, r->json, "put", &problem) &&
        http_plan_parse_list(&o->plan, HTTP_STEP_DELETE, r->json, "delete", &problem))
        submit(r, reply_items);
    else
        http_fail_problem(r, &problem);
}

/* /cache, and open transactions */

/* Takes transaction_id from the query, or out of the body. It must be one of the user's own. */
static bool take_id(struct http_request *r, bool is_needed)
{
    static const char name[] = "transaction_id";
    struct operation *o = r->state;
    const json_t *member = http_json_get(r->json, name);
    struct sherd_bytes unused;
    struct http_problem problem;

    o->has_id = http_query_find(r->query, name, &unused);
    if (member ? o->has_id || !json_is_string(member) : is_needed && !o->has_id)
        return http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT",
                         "'%s' must be given once, as a string", name);
    if (member) gateway_buffer_add(&o->id, json_string_value(member), json_string_length(member));
    o->has_id |= member != NULL;
    json_object_del(r->json, name);
    if (!http_request_parameter(r, name, &o->id)) return false;
    return !o->has_id ||
           http_transactions_use(r->server->shared->transactions, http_view(&o->id), &r->pass.login,
                                 &problem) ||
           http_fail_problem(r, &problem);
}

static bool add_to_transaction(struct http_request *r)
{
    struct operation *o = r->state;
    struct http_problem problem;

    return http_transactions_add(r->server->shared->transactions, http_view(&o->id), o->plan.steps,
                                 &problem) ||
           http_fail_problem(r, &problem);
}

static void reply_cached(struct http_request *r)
{
    struct operation *o = r->state;
    json_t *item = json_array_get(o->items, 0);

    o->plan.steps[0].kind = HTTP_STEP_CHECK;
    if (json_object_get(item, "too_large"))
        http_fail(r, MHD_HTTP_CONTENT_TOO_LARGE, "TOO_BIG",
                  "the limit for a value in JSON is %u MiB; read this one from /v1/namespaces",
                  SHERD_VALUE_MAX >> 20);
    else if (!o->has_id || add_to_transaction(r))
        http_reply_json(r, MHD_HTTP_OK, json_incref(item));
}

static void cache_get(struct http_request *r)
{
    struct operation *o = r->state;
    struct http_step *step = http_plan_add(&o->plan, HTTP_STEP_GET);
    struct http_problem problem;
    bool is_written = false;

    if (!step) http_fail_outcome(r, SHERD_NO_MEMORY);
    if (!step || !take_id(r, false) || !http_request_parameter(r, "key", &step->key)) return;
    if (o->has_id && !http_transactions_read(r->server->shared->transactions, http_view(&o->id),
                                             step, &is_written, &problem)) {
        http_fail_problem(r, &problem);
    } else if (is_written) {
        struct sherd_bytes value = http_view(&step->value);

        http_reply_json(r, MHD_HTTP_OK, describe_found(true, &value));
    } else {
        submit(r, reply_cached);
    }
}

static void cache_set(struct http_request *r)
{
    struct operation *o = r->state;
    struct http_problem problem;

    if (!take_id(r, false)) return;
    if (!http_plan_parse_step(&o->plan, HTTP_STEP_PUT, r->json, &problem))
        http_fail_problem(r, &problem);
    else if (!o->has_id)
        submit(r, reply_success);
    else if (check_plan(r) && add_to_transaction(r))
        reply_success(r);
}

static void on_map(void *context, enum sherd_outcome outcome)
{
    struct http_request *r = context;
    char id[HTTP_TRANSACTION_ID_SIZE];

    if (outcome != SHERD_OK)
        http_fail_outcome(r, outcome);
    else if (http_transactions_start(r->server->shared->transactions,
                                     sherd_txn_timeout_ms(r->server->client), &r->pass.login, id))
        http_reply_json(r, MHD_HTTP_OK, json_pack("{ss}", "transaction_id", id));
    else
        http_fail(r, MHD_HTTP_SERVICE_UNAVAILABLE, "BUSY", "the limit for open transactions is %d",
                  HTTP_TRANSACTIONS_MAX);
}

/* To find the namespace brings the map up to date, and with it transaction_timeout. */
static void start(struct http_request *r)
{
    struct operation *o = r->state;

    http_request_await(
        r, sherd_ns_find_submit(r->server->client, r->server->gateway->ns, &o->ns, on_map, r));
}

static bool take_transaction(struct http_request *r)
{
    struct operation *o = r->state;
    struct http_problem problem;

    if (!take_id(r, true)) return false;
    return (http_json_has_only(r->json, "transaction_id", &problem) &&
            http_transactions_take(r->server->shared->transactions, http_view(&o->id), &o->plan,
                                   &problem)) ||
           http_fail_problem(r, &problem);
}

static void commit(struct http_request *r)
{
    if (take_transaction(r)) submit(r, reply_success);
}

static void rollback(struct http_request *r)
{
    if (take_transaction(r)) reply_success(r);
}

#define HANDLER(function, has_body)          \
    {.state_size = sizeof(struct operation), \
     .takes_json = (has_body),               \
     .run = (function),                      \
     .fini = fini}

const struct http_handler http_batch_get = HANDLER(batch_get, true);
const struct http_handler http_batch_put = HANDLER(batch_put, true);
const struct http_handler http_transact = HANDLER(transact, true);
const struct http_handler http_cache_get = HANDLER(cache_get, false);
const struct http_handler http_cache_set = HANDLER(cache_set, true);
const struct http_handler http_transaction_start = HANDLER(start, false);
const struct http_handler http_transaction_commit = HANDLER(commit, true);
const struct http_handler http_transaction_rollback = HANDLER(rollback, true);
