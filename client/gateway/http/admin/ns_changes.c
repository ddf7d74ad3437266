/* PUT, PATCH and DELETE /v1/namespaces/NAME: what `sherd ns create`, `set` and `drop` do.
 * GET /v1/namespaces/NAME/buckets: what a drop would destroy of S3. */
#include <stdlib.h>
#include <string.h>

#include "client/gateway/http/admin/change.h"
#include "client/gateway/http/admin/namespaces.h"
#include "client/gateway/http/routes.h"
#include "client/report/ns_change.h"

enum { TEXT_SIZE = 2 * SHERD_NS_ORIGIN_SIZE };

struct question {
    struct http_call call;
    char name[SHERD_NS_NAME_SIZE];
    struct report_ns_change change;
    char texts[REPORT_NS_OPTIONS][TEXT_SIZE];
    struct sherd_ns ns;
};

/* Finds the rules that the change starts from. */
static enum sherd_outcome begin(struct question *q, struct sherd_client *client)
{
    struct sherd_ns *all = calloc(SHERD_NS_MAX, sizeof(*all));
    enum sherd_outcome outcome = SHERD_OK;
    size_t count = 0, i = 0;

    if (!all || sherd_ns_list(client, all, &count, &outcome) < 0) outcome = SHERD_NO_MEMORY;
    while (outcome == SHERD_OK && i < count && strcmp(all[i].name, q->name) != 0)
        i++;
    if (outcome == SHERD_OK && q->change.action == REPORT_NS_CREATE)
        report_ns_begin(client, &all[0], q->name, &q->ns);
    else if (outcome == SHERD_OK && i < count)
        q->ns = all[i];
    else if (outcome == SHERD_OK)
        outcome = SHERD_NO_NAMESPACE;
    free(all);
    return outcome;
}

static enum sherd_outcome submit(struct question *q, struct sherd_client *client)
{
    enum sherd_outcome outcome = SHERD_OK;

    if (report_ns_submit(client, &q->change, &q->ns, &outcome) < 0) return SHERD_UNCERTAIN;
    q->call.why = report_ns_refusal(&q->change, &q->ns, outcome);
    return outcome;
}

static enum sherd_outcome drop(struct question *q, struct sherd_client *client)
{
    struct report_ns_buckets buckets = {};

    if (report_ns_may_have_buckets(&q->ns)) buckets = report_ns_find_buckets(client, q->name);

    enum sherd_outcome outcome = submit(q, client);

    if (outcome == SHERD_OK) q->call.json = report_ns_dropped_json(q->name, &buckets.found);
    free(buckets.found.list);
    return outcome;
}

static enum sherd_outcome change(struct http_call *call, struct sherd_client *client)
{
    struct question *q = (struct question *)call;
    enum sherd_outcome outcome = begin(q, client);

    if (outcome != SHERD_OK) return outcome;
    if (q->change.action == REPORT_NS_DROP) return drop(q, client);
    if (!report_ns_choose(&q->change, &q->ns)) {
        call->why = q->change.why;
        return SHERD_BAD_ARGUMENT;
    }
    outcome = submit(q, client);
    if (outcome != SHERD_OK) return outcome;
    /* Any other error would promise that nothing has changed. */
    outcome = http_namespace_describe(client, q->name, &call->json);
    return outcome == SHERD_OK ? SHERD_OK : SHERD_UNCERTAIN;
}

static bool read_options(struct http_request *r, struct question *q)
{
    struct gateway_buffer names = {0};
    struct http_problem problem;
    bool is_any_given = false;

    for (enum report_ns_option option = 0; option < REPORT_NS_OPTIONS; option++)
        gateway_buffer_printf(&names, "%s%s", option > 0 ? " " : "", report_ns_member(option));
    gateway_buffer_add(&names, "", 1);

    bool is_known = names.has_failed
                        ? http_problem_set(&problem, SHERD_NO_MEMORY, "no memory is left")
                        : http_json_has_only(r->json, names.data, &problem);
    gateway_buffer_fini(&names);
    if (!is_known) return http_fail_problem(r, &problem);
    for (enum report_ns_option option = 0; option < REPORT_NS_OPTIONS; option++) {
        if (!http_change_read_member(r, report_ns_member(option), q->texts[option], TEXT_SIZE,
                                     &q->change.given[option]))
            return false;
        is_any_given |= q->change.given[option] != NULL;
    }
    return is_any_given || q->change.action == REPORT_NS_CREATE ||
           http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT", "the body names nothing to change");
}

static void run(struct http_request *r)
{
    struct question *q = r->state;

    q->call.work = change;
    q->change.is_from_json = true;
    q->change.action = r->handler == &http_create_namespace ? REPORT_NS_CREATE
                       : r->handler == &http_set_namespace  ? REPORT_NS_SET
                                                            : REPORT_NS_DROP;
    if (http_change_read_name(
            r, q->name, sizeof(q->name),
            "the name of a namespace has 1 to 31 of a-z, 0-9, '.', '_' and '-'") &&
        (!r->handler->takes_json || read_options(r, q)))
        http_change_start(r, &q->call);
}

static enum sherd_outcome list_buckets(struct http_call *call, struct sherd_client *client)
{
    struct sherd_buckets buckets;
    enum sherd_outcome outcome = SHERD_OK;

    if (sherd_bucket_list(client, call->request->ns_name, &buckets, &outcome) < 0)
        outcome = SHERD_NO_MEMORY;
    if (outcome == SHERD_OK)
        call->json = json_pack("{so}", "buckets", report_ns_buckets_json(&buckets));
    free(buckets.list);
    return outcome;
}

static void run_listing(struct http_request *r)
{
    struct http_call *call = r->state;

    call->work = list_buckets;
    http_call_start(r, call);
}

const struct http_handler http_get_buckets = {.state_size = sizeof(struct http_call),
                                              .run = run_listing};
const struct http_handler http_create_namespace = {
    .state_size = sizeof(struct question), .takes_json = true, .run = run};
const struct http_handler http_set_namespace = {
    .state_size = sizeof(struct question), .takes_json = true, .run = run};
const struct http_handler http_drop_namespace = {.state_size = sizeof(struct question), .run = run};
