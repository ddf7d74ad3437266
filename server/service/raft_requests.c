#include "server/service/raft_requests.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "server/raft/raft.h"

enum { RETRY_MS = 10000, TELL_EVERY_MS = 100 };

/* Returns OK if the thread has taken the request. */
static enum sherd_outcome submit(struct sherd_raft_requests *q, const struct sherd_request *r,
                                 const struct sherd_sender *sender)
{
    const struct sherd_namespace *ns = sherd_namespaces_of_key(&q->partitions->namespaces, r->key);
    struct sherd_raft_job *job = NULL;

    if (!ns || ns->strategy != SHERD_STRATEGY_RAFT) return SHERD_NO_NAMESPACE;

    int rc = sherd_raft_job_new(r, q->partitions, q->clock->now_us, &job);
    if (rc == -ENOMEM) return SHERD_NO_QUORUM;
    if (rc < 0) {
        q->outlet.counters->bad_request++;
        return SHERD_BAD_ARGUMENT;
    }

    bool is_too_big = sherd_rules_forbid(ns, job->request.value.size);
    job->sender = *sender;
    if (!is_too_big && q->raft && sherd_raft_submit(q->raft, job)) return SHERD_OK;
    sherd_raft_job_free(job);
    return is_too_big ? SHERD_TOO_BIG : SHERD_NO_QUORUM;
}

void sherd_raft_requests_serve(struct sherd_raft_requests *q, const struct sherd_request *r,
                               uint64_t session, struct sherd_router_message *in,
                               struct sherd_router_reply *reply)
{
    struct sherd_sender sender;
    struct sherd_raft_result refusal = {.outcome = SHERD_BAD_ARGUMENT};
    uint8_t body[SHERD_RAFT_SMALL_RESULT_BYTES];

    q->outlet.counters->requests++;
    if (sherd_sender_of(r, session, in, &sender)) refusal.outcome = submit(q, r, &sender);
    if (refusal.outcome == SHERD_OK) return;
    sherd_raft_result_encode(&refusal, body);
    sherd_outlet_add_result(&q->outlet, r,
                            (struct sherd_bytes){body, sherd_raft_result_bytes(&refusal)}, reply);
}

/* ---- Results ---- */

/* Sends the first of the jobs in one message with those behind it that have the same sender. */
static void answer_first(struct sherd_raft_requests *q, struct sherd_raft_jobs *jobs)
{
    struct sherd_late_reply late;
    struct sherd_raft_job *job;

    sherd_late_reply_begin(&late, &q->outlet, &STAILQ_FIRST(jobs)->sender);
    while ((job = STAILQ_FIRST(jobs)) != NULL && sherd_late_reply_takes(&late, &job->sender)) {
        /* A large result comes of no change, so a client that reads too slowly can ask again. */
        if (job->large_result && !sherd_late_reply_allows(&late, job->result.size))
            sherd_raft_job_end(job, SHERD_NO_QUORUM);
        sherd_late_reply_add(&late, &job->sender, job->result);
        STAILQ_REMOVE_HEAD(jobs, link);
        sherd_raft_job_free(job);
    }
    sherd_late_reply_send(&late);
}

/* ---- The thread ---- */

static void stop(struct sherd_raft_requests *q, struct sherd_raft_jobs *ended)
{
    if (!q->raft) return;
    sherd_raft_stop(q->raft, ended);
    close(q->notice);
    q->raft = NULL;
}

/* The eventfd is edge-triggered, so each write gives an event and nobody has to read it. */
static void start(struct sherd_raft_requests *q)
{
    struct epoll_event event = {.events = EPOLLIN | EPOLLET};
    struct sherd_conf *conf = malloc(sizeof(*conf));

    q->retry_ms = q->clock->now_ms + RETRY_MS;
    q->etcd_changes = atomic_load(&q->signals->keeper.etcd_changes);
    q->notice = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (conf && q->notice >= 0 && epoll_ctl(q->epoll, EPOLL_CTL_ADD, q->notice, &event) == 0) {
        *conf = *q->conf;
        q->etcd_changes = sherd_keeper_post_get_etcd(&q->signals->keeper, &conf->etcd);
        if (conf->etcd.urls[0] != '\0') sherd_raft_start(conf, q->signals, q->notice, &q->raft);
        explicit_bzero(&conf->etcd, sizeof(conf->etcd));
    }
    if (!q->raft && q->notice >= 0) close(q->notice);
    free(conf);
}

static void tell_map(struct sherd_raft_requests *q)
{
    const struct sherd_partitions *map = q->partitions;
    const struct sherd_raft_view view = {
        .cluster = map->cluster,
        .version = map->version,
        .is_live = map->version != 0 && map->live >= map->version,
        .namespaces = map->namespaces,
    };

    q->told_ms = q->clock->now_ms;
    sherd_raft_set_view(q->raft, &view);
}

bool sherd_raft_requests_step(struct sherd_raft_requests *q)
{
    struct sherd_raft_jobs ended = STAILQ_HEAD_INITIALIZER(ended);
    uint64_t changes = atomic_load(&q->signals->keeper.etcd_changes);

    if (changes == 0) return false;
    if (changes != q->etcd_changes || (!q->raft && q->clock->now_ms >= q->retry_ms)) {
        stop(q, &ended);
        start(q);
    }
    if (q->raft) sherd_raft_take(q->raft, &ended);
    if (q->raft && q->clock->now_ms >= q->told_ms + TELL_EVERY_MS) tell_map(q);
    if (STAILQ_EMPTY(&ended)) return false;
    while (!STAILQ_EMPTY(&ended))
        answer_first(q, &ended);
    return true;
}

void sherd_raft_requests_report(const struct sherd_raft_requests *q, json_t *stats)
{
    if (q && q->raft) json_object_set_new(stats, "etcd", sherd_raft_last_survey(q->raft));
}

void sherd_raft_requests_fini(struct sherd_raft_requests *q)
{
    struct sherd_raft_jobs ended = STAILQ_HEAD_INITIALIZER(ended);

    stop(q, &ended);
    while (!STAILQ_EMPTY(&ended))
        answer_first(q, &ended);
}
