/* GET /v1/status, /v1/top, /v1/du and /v1/rebalance: the shared sample, as one user may see it. */
#include <stdlib.h>
#include <string.h>

#include "client/gateway/http/routes.h"
#include "client/gateway/http/state/sampler.h"
#include "client/report/snapshot.h"
#include "client/report/status.h"
#include "client/report/usage.h"
#include "client/report/verdict.h"
#include "client/report/warnings.h"

enum { WAIT_MS_MAX = 10000 };

struct view {
    uint64_t asked_ms;
    struct sherd_user user;
    struct report_space spaces[SHERD_NS_MAX]; /* those that the user may read */
    size_t count;
};

static json_t *describe_warnings(const struct report_health *h, const struct view *v)
{
    static const char label[] = "warning: ";
    char *text = NULL, *rest, *line;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);

    if (!out) return NULL;
    report_warnings_print(out, h, v->spaces, v->count);

    json_t *lines = fclose(out) == 0 ? json_array() : NULL;

    for (rest = text; lines && (line = strsep(&rest, "\n")) != NULL;) {
        if (strncmp(line, label, strlen(label)) == 0) line += strlen(label);
        if (*line != '\0') json_array_append_new(lines, report_json_text(line));
    }
    free(text);
    return lines;
}

static json_t *describe_status(const struct report_health *h, const struct view *v)
{
    json_t *status = report_status_json(h, v->spaces, v->count, &v->user), *row;
    struct report_recovery recovery = report_status_recovery(h);
    struct report_verdict verdict = report_verdict_of(h);
    size_t i;
    int rc = json_object_update_new(
        status,
        json_pack("{sIsos{ssssss}s{sIsIsI}}", "time_ms", (json_int_t)h->asked_wall_ms, "warnings",
                  describe_warnings(h, v), "verdict_text", "data", verdict.data.text, "reads",
                  verdict.reads.text, "writes", verdict.writes.text, "recovery", "done",
                  (json_int_t)recovery.done, "total", (json_int_t)recovery.total, "bytes_done",
                  (json_int_t)recovery.done_bytes));

    json_array_foreach(json_object_get(status, "nodes"), i, row)
    {
        const struct report_node *node = &h->nodes[report_stats_number(row, NULL, "id")];

        rc |= json_object_update_new(row,
                                     json_pack("{sbsisi}", "draining", node->is_draining, "weight",
                                               (int)node->weight, "slots", (int)node->slots));
    }
    if (rc == 0) return status;
    json_decref(status);
    return NULL;
}

static json_t *describe_rates(const struct http_sample *s, const struct sherd_user *user)
{
    if (user->ns_count == 0 && user->prefix[0] == '\0') return json_incref(s->snapshot);

    json_t *history = json_copy(s->history);
    json_t *snapshot = history ? report_snapshot_take(history, &s->health, user) : NULL;

    json_decref(history);
    return snapshot;
}

static json_t *describe(const struct http_handler *handler, const struct http_sample *s,
                        struct view *v)
{
    for (size_t i = 0; i < s->space_count; i++)
        if (report_may_see(&v->user, s->spaces[i].ns.name)) v->spaces[v->count++] = s->spaces[i];
    if (handler == &http_get_status) return describe_status(&s->health, v);
    if (handler == &http_get_top) return describe_rates(s, &v->user);
    if (handler == &http_get_du) return report_usage_json(&s->health, v->spaces, v->count);

    struct report_moves moves = report_moves_of(&s->rebalance, &s->health, v->spaces, v->count);

    return report_moves_json(&s->rebalance, &moves);
}

/* That no node answers is a status, but it leaves the other reports without figures. */
static enum sherd_outcome outcome_of(const struct http_handler *handler,
                                     const struct http_sample *s)
{
    if (s->outcome != SHERD_OK || handler == &http_get_status) return s->outcome;
    if (!s->health.has_info || s->health.silent == s->health.members) return SHERD_NO_QUORUM;
    return handler == &http_get_rebalance ? s->rebalance_outcome : SHERD_OK;
}

static void reply(struct http_request *r, const struct http_sample *sample)
{
    enum sherd_outcome outcome = outcome_of(r->handler, sample);
    struct view *v = r->state;

    if (!http_check_role(r, SHERD_ROLE_READER)) return; /* its pass may have lapsed meanwhile */
    if (!gateway_users_describe(r->server->gateway, &r->pass.login, &v->user))
        outcome = SHERD_DENIED;
    if (outcome == SHERD_OK)
        http_reply_json(r, MHD_HTTP_OK, describe(r->handler, sample, v));
    else
        http_fail_outcome(r, outcome);
}

static bool is_ready(struct web_request *web)
{
    const struct view *v = ((struct http_request *)web)->state;

    return http_sample_is_ready(v->asked_ms);
}

static void attempt(struct web_request *web)
{
    struct http_request *r = (struct http_request *)web;
    const struct view *v = r->state;
    struct http_sample *sample = http_sample_hold(r->server, v->asked_ms);

    if (sample)
        reply(r, sample);
    else if (gateway_now_ms() - v->asked_ms < WAIT_MS_MAX)
        web_request_poll(web, is_ready, attempt);
    else
        http_fail(r, MHD_HTTP_SERVICE_UNAVAILABLE, "BUSY",
                  "the survey of the nodes has not ended within %d s", WAIT_MS_MAX / 1000);
    http_sample_release(sample);
}

static void run(struct http_request *r)
{
    struct view *v = r->state;

    v->asked_ms = gateway_now_ms();
    attempt(&r->web);
}

const struct http_handler http_get_status = {.state_size = sizeof(struct view), .run = run};
const struct http_handler http_get_top = {.state_size = sizeof(struct view), .run = run};
const struct http_handler http_get_du = {.state_size = sizeof(struct view), .run = run};
const struct http_handler http_get_rebalance = {.state_size = sizeof(struct view), .run = run};
