/* GET /v1/whatif/stop, /lose and /drain: what would happen. They change nothing. */
#include <stdlib.h>
#include <string.h>

#include "client/gateway/http/admin/call.h"
#include "client/gateway/http/routes.h"
#include "client/report/forecast.h"
#include "client/report/space.h"

enum { NO_NODE = UINT16_MAX, LIST_SIZE = 2048, SUMMARY_SIZE = 160 };

static const char no_such_node[] = "the cluster has no such node";

struct question {
    struct http_call call;
    char zone[LIST_SIZE]; /* empty: not given */
    struct report_forecast forecast;
    uint64_t node; /* of a drain */
    struct report_health health;
};

static enum sherd_outcome foresee_outage(struct question *q, struct sherd_client *client)
{
    struct report_forecast *f = &q->forecast;
    enum sherd_outcome outcome = SHERD_OK;

    if (q->zone[0] != '\0' &&
        !report_forecast_choose_zone(client, q->zone, f->question.is_chosen)) {
        q->call.why = "no node is in that zone";
        return SHERD_NOT_FOUND;
    }
    if (report_forecast_ask(&q->health, f, &outcome) < 0) return SHERD_NO_MEMORY;
    if (outcome != SHERD_OK) return outcome;
    q->call.json = report_forecast_json(f);

    json_t *summary = json_string(report_forecast_summary(&f->result));

    return json_object_set_new(q->call.json, "summary", summary) == 0 ? SHERD_OK : SHERD_NO_MEMORY;
}

static json_t *describe_drain(const struct question *q, const struct sherd_drain *drain)
{
    char summary[SUMMARY_SIZE], size[REPORT_SIZE_TEXT], text[REPORT_COUNT_TEXT];
    struct report_space spaces[SHERD_NS_MAX];
    size_t count = report_space_sum(&q->health, spaces);
    uint64_t slots = 0, bytes = 0;
    json_t *rows = json_array();

    for (size_t i = 0; i < drain->namespace_count; i++) {
        const struct sherd_rebalance_ns *ns = &drain->namespaces[i];
        uint64_t part = report_space_of_slots(spaces, count, ns->name, ns->remaining);

        slots += ns->remaining;
        bytes += part;
        json_array_append_new(rows,
                              json_pack("{sssIsI}", "name", ns->name, "slots",
                                        (json_int_t)ns->remaining, "bytes", (json_int_t)part));
    }
    (void)snprintf(summary, sizeof(summary), "%s with about %s would move to the other nodes",
                   report_show_count(text, slots, "slot"), report_show_size(size, bytes));
    return json_pack("{sIsbsssIsIso}", "node", (json_int_t)q->node, "possible", drain->is_possible,
                     "summary", drain->is_possible ? summary : drain->why, "slots",
                     (json_int_t)slots, "bytes", (json_int_t)bytes, "namespaces", rows);
}

static enum sherd_outcome foresee_drain(struct question *q, struct sherd_client *client)
{
    enum sherd_outcome outcome = SHERD_OK;
    struct sherd_drain drain;

    if (sherd_whatif_drain(client, (uint16_t)q->node, &outcome, &drain) < 0) return SHERD_NO_MEMORY;
    if (outcome == SHERD_OK) q->call.json = describe_drain(q, &drain);
    return outcome;
}

static enum sherd_outcome work(struct http_call *call, struct sherd_client *client)
{
    struct question *q = (struct question *)call;
    enum sherd_outcome outcome;

    if (report_health_ask((struct report_source){.client = client}, &q->health) < 0)
        return SHERD_NO_MEMORY;
    if (!q->health.has_info)
        outcome = q->health.refusal != SHERD_OK ? q->health.refusal : SHERD_NO_QUORUM;
    else
        outcome = q->node != NO_NODE ? foresee_drain(q, client) : foresee_outage(q, client);
    if (outcome == SHERD_NOT_FOUND && !call->why) call->why = no_such_node;
    report_health_fini(&q->health);
    return outcome;
}

static void start(struct http_request *r, struct question *q)
{
    q->call.work = work;
    q->call.timeout_ms = REPORT_HEALTH_TIMEOUT_MS;
    http_call_start(r, &q->call);
}

static bool read_text(struct http_request *r, const char *name, char out[LIST_SIZE])
{
    struct gateway_buffer text = {0};
    bool is_read = http_request_parameter(r, name, &text);

    if (is_read && text.size != 0 && (text.size >= LIST_SIZE || memchr(text.data, '\0', text.size)))
        is_read = http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT",
                            "%s must be a text of fewer than %d bytes", name, LIST_SIZE);
    if (is_read && text.size != 0) memcpy(out, text.data, text.size);
    gateway_buffer_fini(&text);
    return is_read;
}

static bool choose_listed(char *list, bool *is_chosen)
{
    enum { DECIMAL = 10 };
    char *item, *end;

    while ((item = strsep(&list, ",")) != NULL) {
        long id = strtol(item, &end, DECIMAL);

        if (end == item || end[strspn(end, " ")] != '\0' || id < 0 || id >= SHERD_WHATIF_NODES)
            return false;
        is_chosen[id] = true;
    }
    return true;
}

static void run_outage(struct http_request *r)
{
    struct question *q = r->state;
    char list[LIST_SIZE] = "";

    q->node = NO_NODE;
    q->forecast.question.loses_stores = r->handler == &http_whatif_lose;
    if (!read_text(r, "nodes", list) || !read_text(r, "zone", q->zone)) return;
    if (list[0] != '\0' ? choose_listed(list, q->forecast.question.is_chosen) : q->zone[0] != '\0')
        start(r, q);
    else
        http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT",
                  "give a zone, or nodes as a list of ids from 0 to %d, such as nodes=1,4",
                  SHERD_WHATIF_NODES - 1);
}

static void run_drain(struct http_request *r)
{
    struct question *q = r->state;

    q->node = NO_NODE;
    if (!http_request_number(r, "node", 0, SHERD_WHATIF_NODES - 1, &q->node)) return;
    if (q->node != NO_NODE)
        start(r, q);
    else
        http_fail(r, MHD_HTTP_BAD_REQUEST, "BAD_ARGUMENT", "name the node, such as node=3");
}

const struct http_handler http_whatif_stop = {.state_size = sizeof(struct question),
                                              .run = run_outage};
const struct http_handler http_whatif_lose = {.state_size = sizeof(struct question),
                                              .run = run_outage};
const struct http_handler http_whatif_drain = {.state_size = sizeof(struct question),
                                               .run = run_drain};
