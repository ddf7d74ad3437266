/* GET /v1/namespaces/{ns}/search.
 *
 * A round asks each share for a page, in a helper thread each, merges the pages, and compares the
 * version of each hit with the cluster's. That comparison alone keeps old values out, however far
 * an index lags. If it leaves the page short, further rounds follow for a while. */
#include <string.h>

#include "client/gateway/http/helper.h"
#include "client/gateway/http/routes.h"
#include "client/gateway/http/search/merge.h"

enum { LIMIT_DEFAULT = 20, LIMIT_MAX = 100, SEARCHES_MAX = 32, ROUNDS_MS = 1000 };

static _Atomic unsigned searches; /* in the whole process */

struct asker {
    struct http_helper helper;
    struct http_request *request;
    unsigned source;
    bool is_asked; /* in this round */
    struct http_share_answer answer;
};

struct check {
    struct sherd_op op;
    struct gateway_buffer key;
    json_t *hit;
    unsigned source;
};

struct searching {
    struct gateway_buffer text, prefix;
    struct http_share_question question;
    uint64_t limit, end_ms;
    bool has_slot;
    bool is_for_peer;     /* only this gateway's share counts, and hits keep their positions */
    unsigned first_share; /* that of the merge's source 0 */
    struct http_merge merge;
    struct asker askers[SEARCH_SHARES_MAX];
    struct check checks[LIMIT_MAX];
    size_t check_count;
    size_t pending; /* askers or checks */
    json_t *hits;
    bool is_building, is_windowed;
};

static void begin_round(struct http_request *r);

static void reply(struct http_request *r)
{
    struct searching *s = r->state;
    json_t *missing = json_array();

    for (unsigned i = 0; i < s->merge.count; i++) {
        if (!s->merge.sources[i].is_missing ||
            json_array_append_new(missing, json_integer(s->first_share + i + 1)) == 0)
            continue;
        json_decref(missing);
        missing = NULL;
    }
    for (size_t i = 0; !s->is_for_peer && i < json_array_size(s->hits); i++)
        json_object_del(json_array_get(s->hits, i), "position");
    http_reply_json(r, MHD_HTTP_OK,
                    json_pack("{sOsosbsbso}", "hits", s->hits, "cursor",
                              http_merge_cursor(&s->merge), "building", s->is_building, "windowed",
                              s->is_windowed, "missing_shares", missing));
}

/* ---- checking hits against the cluster ---- */

static bool is_current(const struct check *c)
{
    char version[SHERD_VERSION_TEXT_SIZE];

    sherd_version_format(c->op.result.version, version);
    return c->op.outcome == SHERD_OK &&
           strcmp(version, json_string_value(json_object_get(c->hit, "version"))) == 0;
}

static bool take_hit(struct http_request *r, const struct check *c)
{
    struct searching *s = r->state;
    enum sherd_outcome outcome = c->op.outcome;

    if (outcome != SHERD_OK && outcome != SHERD_NOT_FOUND && outcome != SHERD_LOST)
        return http_fail_outcome(r, outcome);
    http_merge_pass(&s->merge, c->source);
    if (!is_current(c)) return true;
    if (!http_check_key(r, SHERD_ROLE_READER, c->op.key)) return false;
    return (json_object_set_new(c->hit, "size", json_integer((json_int_t)c->op.size)) == 0 &&
            json_array_append(s->hits, c->hit) == 0) ||
           http_fail_outcome(r, SHERD_NO_MEMORY);
}

static void end_round(struct http_request *r)
{
    struct searching *s = r->state;

    for (size_t i = 0; i < s->check_count && json_array_size(s->hits) < s->limit; i++)
        if (!take_hit(r, &s->checks[i])) return;
    if (json_array_size(s->hits) == s->limit || !http_merge_has_more(&s->merge) ||
        gateway_now_ms() >= s->end_ms) {
        reply(r);
        return;
    }
    s->question.query.limit = LIMIT_MAX; /* more outdated hits are likely to follow */
    begin_round(r);
}

static void on_checked(struct sherd_op *op)
{
    struct http_request *r = op->context;
    struct searching *s = r->state;

    if (--s->pending == 0) end_round(r);
}

static bool submit_check(struct http_request *r, struct check *c)
{
    struct sherd_op *op = &c->op;
    struct http_problem problem;

    sherd_value_fini(&op->result);
    c->key.size = 0;

    bool has_key = http_json_get_bytes(c->hit, "key", &c->key, &problem);

    *op = (struct sherd_op){.kind = SHERD_OP_LOOK,
                            .ns = r->ns,
                            .key = http_view(&c->key),
                            .skip_origin = true,
                            .done = on_checked,
                            .context = r};
    if (has_key && sherd_submit(r->server->client, op) == 0) return true;
    op->outcome = SHERD_NO_MEMORY;
    return false;
}

static void check_hits(struct http_request *r)
{
    struct searching *s = r->state;

    for (s->check_count = 0; s->check_count < s->question.query.limit; s->check_count++) {
        struct check *c = &s->checks[s->check_count];

        c->hit = http_merge_pick(&s->merge, &c->source);
        if (!c->hit) break;
        if (submit_check(r, c)) s->pending++;
    }
    if (s->pending == 0) end_round(r);
}

/* ---- asking the shares ---- */

/* Replies for a share that has no page. */
static void fail(struct http_request *r, const struct http_share_answer *answer)
{
    switch (answer->status) {
    case SEARCH_OFF:
        http_fail(r, MHD_HTTP_CONFLICT, "SEARCH_OFF",
                  "the namespace is not searchable; 'sherd ns set %s --search on' makes it so",
                  r->ns_name);
        break;
    case SEARCH_BAD_QUERY:
        http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_QUERY", "%s", answer->message);
        break;
    case SEARCH_BAD_POSITION:
        http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_CURSOR", "%s", answer->message);
        break;
    default:
        http_fail(r, MHD_HTTP_SERVICE_UNAVAILABLE,
                  answer->status == SEARCH_TIMEOUT ? "TIMEOUT" : "SEARCH_FAILED", "%s",
                  answer->message);
    }
}

static void take_answers(struct http_request *r)
{
    struct searching *s = r->state;
    const struct http_share_answer *failure = NULL;

    for (unsigned i = 0; i < s->merge.count; i++) {
        const struct http_share_answer *answer = &s->askers[i].answer;
        bool is_own = s->first_share + i == r->server->gateway->search_settings.share;

        if (!s->askers[i].is_asked) continue;
        http_merge_give(&s->merge, i, answer->page);
        s->is_building |= json_is_true(json_object_get(answer->page, "building"));
        s->is_windowed |= json_is_true(json_object_get(answer->page, "windowed"));
        if (!answer->page && (is_own || (!failure && answer->status != SEARCH_FAILED)))
            failure = answer;
    }
    if (failure)
        fail(r, failure);
    else
        check_hits(r);
}

static void ask(struct http_helper *h, struct sherd_client *client)
{
    struct asker *a = (struct asker *)h;
    const struct searching *s = a->request->state;

    (void)client;
    http_share_ask(&s->question, s->first_share + a->source, s->merge.sources[a->source].position,
                   &a->answer);
}

static void on_answer(struct http_helper *h, bool has_ended)
{
    struct http_request *r = ((struct asker *)h)->request;
    struct searching *s = r->state;

    if (has_ended && --s->pending == 0) take_answers(r);
}

static void begin_round(struct http_request *r)
{
    struct searching *s = r->state;

    for (unsigned i = 0; i < s->merge.count; i++) {
        struct asker *a = &s->askers[i];

        *a = (struct asker){
            .helper = {.needs_no_client = true, .work = ask, .on_news = on_answer},
            .request = r,
            .source = i,
            .is_asked = http_merge_is_open(&s->merge, i),
            .answer = {.status = SEARCH_FAILED, .message = "the gateway cannot start a thread"},
        };
        if (a->is_asked && http_helper_start(r->server, &a->helper) == 0) s->pending++;
    }
    if (s->pending == 0) take_answers(r);
}

/* ---- the request ---- */

/* A gateway names the share that it expects, so differing settings cannot lose hits unnoticed. */
static bool read_share(struct http_request *r)
{
    const struct search_settings *own = &r->server->gateway->search_settings;
    struct searching *s = r->state;
    struct gateway_buffer given = {0};
    char name[32];

    snprintf(name, sizeof(name), "%u/%u", own->share + 1, own->shares);

    bool is_read = http_request_parameter(r, "share", &given);

    s->is_for_peer = given.size != 0;
    s->first_share = s->is_for_peer ? own->share : 0;
    if (is_read && s->is_for_peer && !http_text_is(http_view(&given), name))
        is_read =
            http_fail(r, MHD_HTTP_CONFLICT, "WRONG_SHARE", "this gateway has the share %s", name);
    gateway_buffer_fini(&given);
    return is_read;
}

static bool read_cursor(struct http_request *r)
{
    struct searching *s = r->state;
    struct gateway_buffer cursor = {0};
    unsigned count = s->is_for_peer ? 1 : r->server->gateway->search_settings.shares;
    bool is_read = http_request_parameter(r, "cursor", &cursor) &&
                   (http_merge_init(&s->merge, count, http_view(&cursor)) ||
                    http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_CURSOR",
                              "the cursor must come from an earlier page of the same query"));

    gateway_buffer_fini(&cursor);
    return is_read;
}

static bool read_query(struct http_request *r)
{
    struct searching *s = r->state;

    s->limit = LIMIT_DEFAULT;
    if (!http_request_number(r, "limit", 1, LIMIT_MAX, &s->limit) ||
        !http_request_parameter(r, "q", &s->text) ||
        !http_request_parameter(r, "prefix", &s->prefix) || !http_narrow_prefix(r, &s->prefix))
        return false;
    if (s->text.size == 0 || s->text.size > SEARCH_QUERY_BYTES_MAX)
        return http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_QUERY", "a query must have 1 to %d bytes",
                         SEARCH_QUERY_BYTES_MAX);
    if (s->prefix.size > SHERD_KEY_MAX)
        return http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT", "'prefix' may have %d bytes",
                         SHERD_KEY_MAX);
    s->question = (struct http_share_question){
        .gateway = r->server->gateway,
        .query = {.ns = r->ns_name,
                  .text = http_view(&s->text),
                  .prefix = http_view(&s->prefix),
                  .limit = s->limit},
        .authorization = http_authorization(r),
    };
    return true;
}

static void run(struct http_request *r)
{
    struct searching *s = r->state;

    if (!read_query(r) || !read_share(r) || !read_cursor(r)) return;
    if (!r->server->gateway->search) {
        http_fail(r, MHD_HTTP_SERVICE_UNAVAILABLE, "SEARCH_FAILED",
                  "this gateway keeps no index; see its log");
        return;
    }
    s->has_slot = http_take_slot(&searches, SEARCHES_MAX);
    if (!s->has_slot) {
        http_fail(r, MHD_HTTP_SERVICE_UNAVAILABLE, "BUSY", "the limit for searches is %d at once",
                  SEARCHES_MAX);
        return;
    }
    s->hits = json_array();
    s->end_ms = gateway_now_ms() + ROUNDS_MS;
    http_request_wait(r);
    begin_round(r);
}

static void fini(struct http_request *r)
{
    struct searching *s = r->state;

    if (s->has_slot) atomic_fetch_sub(&searches, 1);
    for (size_t i = 0; i < LIMIT_MAX; i++) {
        sherd_value_fini(&s->checks[i].op.result);
        gateway_buffer_fini(&s->checks[i].key);
    }
    http_merge_fini(&s->merge);
    json_decref(s->hits);
    gateway_buffer_fini(&s->text);
    gateway_buffer_fini(&s->prefix);
}

const struct http_handler http_search = {
    .state_size = sizeof(struct searching), .run = run, .fini = fini};
