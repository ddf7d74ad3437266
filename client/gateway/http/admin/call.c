#include "client/gateway/http/admin/call.h"

#include "client/base/log.h"

enum { CALLS_MAX = 16 };

static void run_work(struct http_helper *h, struct sherd_client *client)
{
    struct http_call *call = (struct http_call *)h;

    call->outcome = call->work(call, client);
    if (call->is_change && call->outcome == SHERD_DENIED)
        call->why = "the cluster does not take the gateway's --admin-credential for an "
                    "administrator's";
}

static void fail(const struct http_call *call)
{
    struct http_problem problem;

    if (!call->why) {
        http_fail_outcome(call->request, call->outcome);
        return;
    }
    http_problem_set(&problem, call->outcome, "%s", call->why);
    http_fail_problem(call->request, &problem);
}

/* The target has been accepted, so it holds only names and numbers. */
static void log_change(const struct http_request *r)
{
    log_info("%s changed the cluster: %s %.200s",
             r->server->gateway->users ? r->pass.login.name : "a client", r->web.method,
             r->web.target);
}

static void on_news(struct http_helper *h, bool has_ended)
{
    struct http_call *call = (struct http_call *)h;

    if (!has_ended) return;
    atomic_fetch_sub(&h->server->shared->calls, 1);
    if (call->outcome == SHERD_OK) {
        if (call->is_change) log_change(call->request);
        http_reply_json(call->request, MHD_HTTP_OK, call->json);
    } else {
        json_decref(call->json);
        fail(call);
    }
}

void http_call_start(struct http_request *r, struct http_call *call)
{
    if (!http_take_slot(&r->server->shared->calls, CALLS_MAX)) {
        http_fail(r, MHD_HTTP_SERVICE_UNAVAILABLE, "BUSY",
                  "the limit for questions about the cluster is %d at once", CALLS_MAX);
        return;
    }
    call->request = r;
    call->outcome = SHERD_NO_CLUSTER;
    call->helper.options = r->server->gateway->cluster;
    if (call->is_change) call->helper.options.credential = r->server->gateway->admin_credential;
    if (call->timeout_ms != 0) call->helper.options.timeout_ms = call->timeout_ms;
    call->helper.work = run_work;
    call->helper.on_news = on_news;
    if (http_helper_start(r->server, &call->helper) == 0) {
        http_request_wait(r);
        return;
    }
    atomic_fetch_sub(&r->server->shared->calls, 1);
    http_fail_outcome(r, SHERD_NO_MEMORY);
}
