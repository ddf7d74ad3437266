/* /v1/settings and /v1/settings/NAME: what `sherd config list`, `set` and `unset` do. */
#include "client/report/settings.h"

#include <sherd/config.h>

#include "client/base/conf_settings.h"
#include "client/gateway/http/admin/change.h"
#include "client/gateway/http/routes.h"

enum { NAME_SIZE = 64, VALUE_SIZE = 128 };

/* ---- The list ---- */

/* What a form needs to know of each setting. */
static json_t *describe_known(void)
{
    json_t *known = json_array();

    for (enum sherd_setting_id id = 0; id < SHERD_SETTINGS; id++)
        json_array_append_new(known, json_pack("{ss, sb, ss}", "name", sherd_setting_name(id),
                                               "per_node", !sherd_setting_is_shared(id), "must_be",
                                               sherd_setting_must_be(id)));
    return known;
}

static enum sherd_outcome list(struct http_call *call, struct sherd_client *client)
{
    struct report_health health;

    if (report_health_ask((struct report_source){.client = client}, &health) < 0)
        return SHERD_NO_MEMORY;

    enum sherd_outcome outcome = health.refusal;
    if (outcome == SHERD_OK && !health.has_info) outcome = SHERD_NO_QUORUM;
    if (outcome == SHERD_OK) call->json = report_settings_json(&health, SHERD_CONFIG_CLUSTER, NULL);
    if (call->json && json_object_set_new(call->json, "known", describe_known()) < 0)
        outcome = SHERD_NO_MEMORY;
    report_health_fini(&health);
    return outcome;
}

static void run_list(struct http_request *r)
{
    struct http_call *call = r->state;

    call->work = list;
    call->timeout_ms = REPORT_HEALTH_TIMEOUT_MS;
    http_call_start(r, call);
}

/* ---- Changes ---- */

struct question {
    struct http_call call;
    uint64_t node;
    char name[NAME_SIZE], room[VALUE_SIZE];
    const char *value; /* NULL: it is unset */
};

static enum sherd_outcome change(struct http_call *call, struct sherd_client *client)
{
    const struct question *q = (const struct question *)call;
    enum sherd_outcome outcome = SHERD_OK;

    if (sherd_config_set(client, (uint16_t)q->node, q->name, q->value, &outcome) < 0)
        return SHERD_UNCERTAIN;
    call->why =
        outcome == SHERD_NOT_FOUND ? "there is no such node" : report_settings_refusal(outcome);
    call->json =
        json_pack("{ss, so, ss?}", "name", sherd_setting_name(sherd_setting_find(q->name)), "node",
                  q->node == SHERD_CONFIG_CLUSTER ? json_null() : json_integer((json_int_t)q->node),
                  "value", q->value);
    return outcome;
}

static bool read_value(struct http_request *r, struct question *q)
{
    struct http_problem problem;

    if (!http_json_has_only(r->json, "value", &problem)) return http_fail_problem(r, &problem);
    return http_change_read_member(r, "value", q->room, sizeof(q->room), &q->value) &&
           (q->value ||
            http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT", "the body needs a value"));
}

static bool check(struct http_request *r, const struct question *q)
{
    struct http_problem problem;
    char why[HTTP_PROBLEM_SIZE];

    if (sherd_config_check((uint16_t)q->node, q->name, q->value, why, sizeof(why))) return true;
    http_problem_set(&problem, SHERD_BAD_ARGUMENT, "%s", why);
    return http_fail_problem(r, &problem);
}

static void run_change(struct http_request *r)
{
    struct question *q = r->state;

    q->call.work = change;
    q->node = SHERD_CONFIG_CLUSTER;
    if (http_change_read_name(r, q->name, sizeof(q->name), "there is no such setting") &&
        http_request_number(r, "node", 0, SHERD_NODES_MAX - 1, &q->node) &&
        (!r->handler->takes_json || read_value(r, q)) && check(r, q))
        http_change_start(r, &q->call);
}

const struct http_handler http_get_settings = {.state_size = sizeof(struct http_call),
                                               .run = run_list};
const struct http_handler http_set_setting = {
    .state_size = sizeof(struct question), .takes_json = true, .run = run_change};
const struct http_handler http_unset_setting = {.state_size = sizeof(struct question),
                                                .run = run_change};
