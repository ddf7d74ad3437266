/* PUT and DELETE of a key.
 *
 * Preconditions are evaluated before the body is read, and the write then carries the condition
 * under which that verdict still holds. A body is collected in memory until it turns out to be a
 * large value. From then on it is passed on part by part, as fast as the cluster takes it. */
#include <inttypes.h>
#include <sherd/async.h>
#include <sherd/attributes.h>
#include <string.h>

#include "client/gateway/http/headers.h"
#include "client/gateway/http/plan.h"
#include "client/gateway/http/routes.h"

enum { PART_BYTES = 1 << 20 };

struct upload {
    struct sherd_op look, write;
    struct gateway_buffer attributes;
    struct sherd_upload *large;
    uint64_t size_max;
    bool keeps_ttl, keeps_attributes;
    bool is_complete; /* the whole body has arrived */
};

static bool has_preconditions(const struct http_request *r)
{
    return http_request_header(r, MHD_HTTP_HEADER_IF_MATCH) ||
           http_request_header(r, MHD_HTTP_HEADER_IF_NONE_MATCH);
}

/* A version never returns, so a list in If-None-Match that passes now will always pass. */
static void make_conditional(struct http_request *r)
{
    struct upload *u = r->state;
    const char *match = http_request_header(r, MHD_HTTP_HEADER_IF_MATCH);
    const char *none = http_request_header(r, MHD_HTTP_HEADER_IF_NONE_MATCH);
    bool is_put = u->write.kind == SHERD_OP_SET;

    if (match && strcmp(match, "*") != 0) {
        u->write.expect = u->look.result.version;
        u->write.use_expect = true;
        if (is_put) u->write.kind = SHERD_OP_CAS;
    } else if (match) {
        if (is_put) u->write.kind = SHERD_OP_REPLACE;
    } else if (u->look.outcome == SHERD_NOT_FOUND && !is_put) {
        http_fail_outcome(r, SHERD_NOT_FOUND);
    } else if (none && strcmp(none, "*") == 0) {
        u->write.kind = SHERD_OP_ADD;
    }
}

/* The write names the version of `old`, so nothing that is kept can be out of date. */
static void keep(struct http_request *r, const struct sherd_value *old)
{
    struct upload *u = r->state;
    struct sherd_bytes type;

    if (u->keeps_ttl) u->write.expires_ms = old->expires_ms != 0 ? old->expires_ms : UINT64_MAX;
    if (!u->keeps_attributes) return;
    if (sherd_attributes_find(old->attributes, SHERD_ATTRIBUTE_REDIS_TYPE, &type)) {
        http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT",
                  "the key holds a Redis hash, which only Redis commands can change");
        return;
    }
    gateway_buffer_add(&u->attributes, old->attributes.data, old->attributes.size);
    if (u->attributes.has_failed) http_fail_outcome(r, SHERD_NO_MEMORY);
    u->write.attributes = http_view(&u->attributes);
}

static void on_looked(struct sherd_op *op)
{
    struct http_request *r = op->context;
    bool exists = op->outcome == SHERD_OK || op->outcome == SHERD_TOO_BIG;
    const struct sherd_version *version = exists ? &op->result.version : NULL;

    if (!version && op->outcome != SHERD_NOT_FOUND)
        http_fail_outcome(r, op->outcome);
    else if (http_headers_judge(r, version, true) == HTTP_VERDICT_GO_ON)
        make_conditional(r);
    if (r->web.status == 0) keep(r, &op->result);
    sherd_value_fini(&op->result);
    op->result = (struct sherd_value){0};
    http_request_resume(r);
}

static void begin_write(struct http_request *r, enum sherd_op_kind kind)
{
    struct upload *u = r->state;

    u->write.kind = kind;
    u->write.ns = r->ns;
    u->write.key = http_view(&r->key);
    u->look.kind = u->keeps_attributes ? SHERD_OP_GET : SHERD_OP_LOOK; /* LOOK brings none */
    u->look.near_use = SHERD_NEAR_BYPASS;
    if (has_preconditions(r)) http_request_submit(r, &u->look, on_looked);
}

static bool check_size(struct http_request *r, uint64_t size)
{
    const struct upload *u = r->state;

    if (size <= u->size_max) return size <= SHERD_VALUE_MAX || http_request_begin_transfer(r);
    return http_fail(r, MHD_HTTP_CONTENT_TOO_LARGE, "TOO_BIG",
                     "the limit for a value in this namespace is %" PRIu64 " bytes", u->size_max);
}

static const char *parse_keep(struct http_request *r, struct sherd_bytes list)
{
    struct upload *u = r->state;
    const char *match = http_request_header(r, MHD_HTTP_HEADER_IF_MATCH);
    struct sherd_bytes ttl;

    if (list.size != 0 && (!match || strcmp(match, "*") == 0))
        return "'keep' needs If-Match with an ETag";
    while (list.size != 0) {
        struct sherd_bytes word = http_split(&list, ',');

        if (http_text_is(word, "ttl"))
            u->keeps_ttl = true;
        else if (http_text_is(word, "attributes"))
            u->keeps_attributes = true;
        else
            return "'keep' takes ttl, attributes, or both with a comma between them";
    }
    if (u->keeps_ttl && http_query_find(r->query, "ttl", &ttl))
        return "keep=ttl cannot be combined with 'ttl'";
    if (u->keeps_attributes && u->attributes.size != 0)
        return "keep=attributes cannot be combined with Content-Type or Sherd-Meta- headers";
    return NULL;
}

static bool read_keep(struct http_request *r)
{
    struct gateway_buffer list = {0};

    if (http_request_parameter(r, "keep", &list)) {
        const char *problem = parse_keep(r, http_view(&list));

        if (problem) http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT", "%s", problem);
    }
    gateway_buffer_fini(&list);
    return r->web.status == 0;
}

static void begin_put(struct http_request *r)
{
    struct upload *u = r->state;
    struct sherd_ns_rules rules = {0};
    uint64_t ttl = 0;

    sherd_ns_rules(r->server->client, r->ns, &rules);
    u->size_max = rules.value_max != 0 ? rules.value_max : SHERD_LARGE_MAX;
    if (!http_request_number(r, "ttl", 0, HTTP_TTL_MAX, &ttl) ||
        !http_headers_get_attributes(r, &u->attributes) || !read_keep(r) ||
        (r->web.length != WEB_LENGTH_UNKNOWN && !check_size(r, r->web.length)))
        return;
    u->write.ttl_ms = ttl * 1000;
    u->write.attributes = http_view(&u->attributes);
    begin_write(r, SHERD_OP_SET);
}

static void begin_delete(struct http_request *r) { begin_write(r, SHERD_OP_REMOVE); }

static void on_written(void *context, enum sherd_outcome outcome)
{
    struct http_request *r = context;
    const struct upload *u = r->state;

    http_request_count(r, outcome, true);
    if (outcome == SHERD_OK) {
        http_reply_empty(r, MHD_HTTP_NO_CONTENT);
        if (r->handler == &http_put_value) http_headers_put_etag(r, u->write.result.version);
    } else if ((outcome == SHERD_CONFLICT || outcome == SHERD_NOT_FOUND) && has_preconditions(r)) {
        http_fail_precondition(r);
    } else {
        http_fail_outcome(r, outcome);
    }
}

static void on_op_done(struct sherd_op *op)
{
    if (op->kind == SHERD_OP_REMOVE && op->outcome == SHERD_LOST && !op->use_expect) {
        op->kind = SHERD_OP_DELETE; /* only this deletes a value that is lost */
        if (http_request_check_client(op->context))
            http_request_submit(op->context, op, on_op_done);
        return;
    }
    on_written(op->context, op->outcome);
}

/* A body can take minutes, during which the user may be revoked. */
static bool may_still_write(struct http_request *r)
{
    return http_check_key(r, SHERD_ROLE_WRITER, http_view(&r->key)) && http_request_check_client(r);
}

/* The client may write the key again, and this write must not replace that one. */
static void withdraw(void *context)
{
    struct http_request *r = context;
    struct upload *u = r->state;

    sherd_withdraw(r->server->client, &u->write);
    if (!u->large || r->web.status != 0) return;
    sherd_put_abandon(u->large);
    u->large = nullptr;
    http_fail_outcome(r, SHERD_UNCERTAIN);
}

static void on_part_taken(void *context, enum sherd_outcome outcome)
{
    struct http_request *r = context;
    struct upload *u = r->state;

    http_request_drop_body(r);
    if (outcome != SHERD_OK)
        on_written(r, outcome);
    else if (u->is_complete)
        http_request_await(r, sherd_put_submit_commit(u->large, &u->write, on_written, r));
    else
        http_request_resume(r);
}

static void send_part(struct http_request *r)
{
    struct upload *u = r->state;

    if (!may_still_write(r)) return;

    int rc = u->large ? 0 : sherd_put_open(r->server->client, &u->write, 0, &u->large);

    if (rc == 0 && r->web.length != WEB_LENGTH_UNKNOWN) sherd_put_expect(u->large, r->web.length);
    if (rc == 0) rc = sherd_put_submit(u->large, http_view(&r->body), on_part_taken, r);
    http_request_await(r, rc);
}

static bool receive(struct http_request *r, struct sherd_bytes part)
{
    if (!check_size(r, r->web.received + part.size)) return false;
    if (!r->is_transfer || r->body.size == 0 || r->body.size + part.size <= PART_BYTES)
        return http_request_collect(r, part);
    send_part(r);
    return false;
}

static void run(struct http_request *r)
{
    struct upload *u = r->state;

    u->is_complete = true;
    web_request_on_hangup(&r->web, withdraw, r);
    if (u->large) {
        send_part(r);
        return;
    }
    u->write.value = http_view(&r->body);
    if (may_still_write(r)) http_request_submit(r, &u->write, on_op_done);
}

static void fini(struct http_request *r)
{
    struct upload *u = r->state;

    if (u->large) sherd_put_abandon(u->large);
    sherd_value_fini(&u->write.result);
    gateway_buffer_fini(&u->attributes);
}

const struct http_handler http_put_value = {.state_size = sizeof(struct upload),
                                            .begin = begin_put,
                                            .receive = receive,
                                            .run = run,
                                            .fini = fini};

const struct http_handler http_delete_value = {
    .state_size = sizeof(struct upload), .begin = begin_delete, .run = run, .fini = fini};
