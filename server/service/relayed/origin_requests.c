#include "server/service/relayed/origin_requests.h"

#include <errno.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "client/base/log.h"
#include "server/origin/agent.h"

enum { RETRY_MS = 1000 };

static bool has_origin(const struct sherd_namespaces *all)
{
    for (uint16_t i = 0; i < all->count; i++)
        if (all->list[i].k != 0 && all->list[i].origin[0] != '\0') return true;
    return false;
}

/* The eventfd is edge-triggered, so each write gives an event and nobody has to read it. */
static int start(struct sherd_origin_requests *q)
{
    struct epoll_event event = {.events = EPOLLIN | EPOLLET};
    int rc;

    q->notice = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (q->notice < 0) return -errno;
    rc = epoll_ctl(q->epoll, EPOLL_CTL_ADD, q->notice, &event) == 0 ? 0 : -errno;
    if (rc == 0)
        rc = sherd_agent_start(q->conf, sherd_access_keys(q->access), q->notice, &q->agent);
    if (rc < 0) close(q->notice);
    return rc;
}

static void follow_map(struct sherd_origin_requests *q)
{
    const struct sherd_bytes map = {q->metadata->map, q->metadata->map_size};
    int rc = 0;

    if (q->map_version == q->partitions->version || q->clock->now_ms < q->retry_ms) return;
    if (!q->agent && has_origin(&q->partitions->namespaces)) rc = start(q);
    if (q->agent) rc = sherd_agent_set_map(q->agent, map, q->partitions->version);
    if (rc == 0) {
        q->map_version = q->partitions->version;
        return;
    }
    log_warn("origins cannot be served: %s", strerror(-rc));
    q->retry_ms = q->clock->now_ms + RETRY_MS;
}

/* The agent writes to the origin before the cache, so the cache's refusal would come too late. */
static enum sherd_outcome check_credit(struct sherd_origin_requests *q,
                                       const struct sherd_namespace *ns,
                                       const struct sherd_origin_request *r)
{
    if (r->operation != SHERD_ORIGIN_WRITE || r->kind == SHERD_OP_DELETE ||
        r->kind == SHERD_OP_REMOVE || r->kind == SHERD_OP_TAKE)
        return SHERD_OK;

    enum sherd_credit_verdict verdict = sherd_meter_judge(q->meter, ns);

    if (verdict == SHERD_CREDIT_LACKS) return SHERD_NO_CREDIT;
    return verdict == SHERD_CREDIT_WAIT ? SHERD_NO_QUORUM : SHERD_OK;
}

/* Returns OK if the agent has taken the request. */
static enum sherd_outcome submit(struct sherd_origin_requests *q, const struct sherd_request *r,
                                 const struct sherd_sender *sender)
{
    const struct sherd_namespace *ns = sherd_namespaces_of_key(&q->partitions->namespaces, r->key);
    struct sherd_origin_job *job = NULL;

    if (!ns || ns->origin[0] == '\0') return SHERD_NO_NAMESPACE;

    int rc = sherd_origin_job_new(r, q->partitions->cluster, &job);
    if (rc == -ENOMEM) return SHERD_NO_QUORUM;
    if (rc < 0) {
        q->outlet.counters->bad_request++;
        return SHERD_BAD_ARGUMENT;
    }
    job->sender = *sender;
    follow_map(q);

    enum sherd_outcome outcome = check_credit(q, ns, &job->request);

    if (outcome == SHERD_OK && q->agent && sherd_agent_submit(q->agent, job)) return SHERD_OK;
    sherd_origin_job_free(job);
    return outcome == SHERD_OK ? SHERD_NO_QUORUM : outcome;
}

void sherd_origin_requests_serve(struct sherd_origin_requests *q, const struct sherd_request *r,
                                 uint64_t session, struct sherd_router_message *in,
                                 struct sherd_router_reply *reply)
{
    struct sherd_sender sender;
    struct sherd_origin_result refusal = {.outcome = SHERD_BAD_ARGUMENT};
    uint8_t body[SHERD_ORIGIN_SMALL_RESULT_BYTES];

    q->outlet.counters->requests++;
    if (sherd_sender_of(r, session, in, &sender)) refusal.outcome = submit(q, r, &sender);
    if (refusal.outcome == SHERD_OK) return;
    sherd_origin_result_encode(&refusal, body);
    sherd_outlet_add_result(&q->outlet, r,
                            (struct sherd_bytes){body, sherd_origin_result_bytes(&refusal)}, reply);
}

/* Sends the first of the jobs in one message with those behind it that have the same sender. */
static void answer_first(struct sherd_origin_requests *q, struct sherd_origin_jobs *jobs)
{
    struct sherd_late_reply late;
    struct sherd_origin_job *job;

    sherd_late_reply_begin(&late, &q->outlet, &TAILQ_FIRST(jobs)->sender);
    while ((job = TAILQ_FIRST(jobs)) != NULL && sherd_late_reply_takes(&late, &job->sender)) {
        if (job->large_result && !sherd_late_reply_allows(&late, job->result.size))
            sherd_origin_job_lose_result(job);
        sherd_late_reply_add(&late, &job->sender, job->result);
        TAILQ_REMOVE(jobs, job, link);
        sherd_origin_job_free(job);
    }
    sherd_late_reply_send(&late);
}

bool sherd_origin_requests_step(struct sherd_origin_requests *q)
{
    struct sherd_origin_jobs ended = TAILQ_HEAD_INITIALIZER(ended);

    follow_map(q);
    if (!q->agent) return false;
    sherd_agent_take(q->agent, q->clock->now_us, &ended);
    if (TAILQ_EMPTY(&ended)) return false;
    while (!TAILQ_EMPTY(&ended))
        answer_first(q, &ended);
    return true;
}

bool sherd_origin_requests_delay_stop(struct sherd_origin_requests *q)
{
    const struct sherd_namespaces *all = &q->partitions->namespaces;
    bool has_journal = false;

    for (const struct sherd_namespace *ns = all->list; ns < all->list + all->count; ns++)
        has_journal |= sherd_namespace_has_journal(ns);
    return q->agent && has_journal && sherd_agent_flush_before_stop(q->agent, q->clock->now_us);
}

void sherd_origin_requests_end(struct sherd_origin_requests *q)
{
    struct sherd_origin_jobs ended = TAILQ_HEAD_INITIALIZER(ended);

    if (!q->agent || q->has_ended) return;
    q->has_ended = true;
    sherd_agent_interrupt(q->agent, &ended);
    while (!TAILQ_EMPTY(&ended))
        answer_first(q, &ended);
}

void sherd_origin_requests_fini(struct sherd_origin_requests *q)
{
    if (!q->agent) return;
    sherd_origin_requests_end(q);
    sherd_agent_join(q->agent);
    close(q->notice);
    q->agent = NULL;
}

void sherd_origin_requests_report(const struct sherd_origin_requests *q, json_t *stats)
{
    static const struct sherd_origin_counters none;
    const struct sherd_origin_counters *counters =
        q && q->agent ? sherd_agent_counters(q->agent) : &none;
    json_t *out = json_object();

#define X(name) \
    json_object_set_new(out, #name, json_integer((json_int_t)atomic_load(&counters->name)));
    SHERD_ORIGIN_COUNTER_MAP(X)
#undef X
    json_object_set_new(stats, "origin", out);
}
