#include "server/raft/raft.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/param.h>

#include "client/base/clock.h"
#include "client/base/host.h"
#include "client/base/log.h"
#include "server/raft/survey.h"

enum {
    RUNNING_MAX = 64,
    REQUEST_BYTES_MAX = 16 << 20, /* of all jobs that have not been taken back */
    RESULT_BYTES_MAX = 8 << 20,   /* above this no job begins until the service has taken them */
    WAIT_MS = 100,
    WARN_EVERY_US = 10000000,
};

struct sherd_raft {
    struct sherd_etcd *etcd;
    struct sherd_signals *signals;
    uint16_t self;
    int notice;
    pthread_t thread;
    atomic_bool is_stopping;

    size_t request_bytes; /* the service's */

    pthread_mutex_t lock; /* for the next five */
    struct sherd_raft_jobs submitted, ended;
    _Atomic size_t result_bytes;
    struct sherd_raft_view view;
    json_t *surveyed;

    /* The thread's. */
    struct sherd_raft_jobs waiting;
    unsigned running;
    uint64_t warned_us;
    struct sherd_raft_space space;
    struct sherd_raft_versions versions;
    struct sherd_raft_cleaner cleaner;
    struct sherd_raft_survey survey;
};

/* NOLINTNEXTLINE(readability-function-size): the nesting is the macro's */
static void append_all(struct sherd_raft_jobs *to, struct sherd_raft_jobs *from)
{
    STAILQ_CONCAT(to, from);
}

/* Returns 0 while it is not known. */
static uint64_t cluster_time_ms(const struct sherd_raft *raft, uint64_t now_us)
{
    if (!atomic_load(&raft->signals->has_clock_offset)) return 0;
    return (uint64_t)((int64_t)(now_us / 1000) + atomic_load(&raft->signals->clock_offset_ms));
}

static void hand_back(struct sherd_raft *raft, struct sherd_raft_job *job)
{
    pthread_mutex_lock(&raft->lock);
    bool is_first = STAILQ_EMPTY(&raft->ended);
    raft->result_bytes += job->result.size;
    STAILQ_INSERT_TAIL(&raft->ended, job, link);
    pthread_mutex_unlock(&raft->lock);
    if (is_first) eventfd_write(raft->notice, 1);
}

static void refuse(struct sherd_raft *raft, struct sherd_raft_job *job, enum sherd_outcome outcome)
{
    sherd_raft_job_end(job, outcome);
    hand_back(raft, job);
}

static sherd_etcd_done on_reply;

static void ask(struct sherd_raft *raft, struct sherd_raft_job *job)
{
    if (sherd_raft_job_is_late(job, cluster_time_ms(raft, sherd_clock_now_us()))) {
        refuse(raft, job, SHERD_CLOCK);
        return;
    }

    struct sherd_etcd_request request = sherd_raft_job_request(job, sherd_etcd_prefix(raft->etcd));

    if (sherd_etcd_start(raft->etcd, request, on_reply, job) == 0)
        raft->running++;
    else
        refuse(raft, job, SHERD_NO_QUORUM);
}

static void on_reply(void *context, int status, json_t *reply)
{
    struct sherd_raft_job *job = context;
    struct sherd_raft *raft = job->raft;

    raft->running--;
    if (status < 0 && !raft->is_stopping &&
        (raft->warned_us == 0 || sherd_clock_now_us() - raft->warned_us > WARN_EVERY_US)) {
        raft->warned_us = sherd_clock_now_us();
        log_warn("raft: a request has failed: %s", sherd_etcd_error(raft->etcd));
    }
    if (sherd_raft_job_take(job, sherd_etcd_prefix(raft->etcd), status, reply))
        hand_back(raft, job);
    else
        ask(raft, job);
}

/* Returns false if the job has to wait. Otherwise *refusal is OK, or why it may not begin. */
static bool judge(struct sherd_raft *raft, struct sherd_raft_job *job, enum sherd_outcome *refusal)
{
    uint64_t now_us = sherd_clock_now_us();

    *refusal = SHERD_NO_QUORUM;
    job->now_ms = cluster_time_ms(raft, now_us);
    if (now_us >= job->deadline_us || job->now_ms == 0) return true;
    if (raft->running >= RUNNING_MAX || raft->result_bytes > RESULT_BYTES_MAX) return false;

    enum sherd_raft_space_verdict space = job->request.operation == SHERD_RAFT_PUT
                                              ? sherd_raft_space_check(&raft->space, now_us)
                                              : SHERD_SPACE_FREE;
    if (space == SHERD_SPACE_FREE) *refusal = SHERD_OK;
    if (space == SHERD_SPACE_FULL) *refusal = SHERD_FULL;
    return space != SHERD_SPACE_PENDING;
}

static void begin_jobs(struct sherd_raft *raft)
{
    struct sherd_raft_job *job;
    enum sherd_outcome refusal;

    pthread_mutex_lock(&raft->lock);
    append_all(&raft->waiting, &raft->submitted);
    pthread_mutex_unlock(&raft->lock);
    while ((job = STAILQ_FIRST(&raft->waiting)) != NULL && judge(raft, job, &refusal)) {
        STAILQ_REMOVE_HEAD(&raft->waiting, link);
        if (refusal == SHERD_OK)
            ask(raft, job);
        else
            refuse(raft, job, refusal);
    }
}

/* Returns how long the thread may wait before it calls this again. */
static uint32_t clean(struct sherd_raft *raft)
{
    struct sherd_raft_cleaner *cleaner = &raft->cleaner;
    uint64_t now_us = sherd_clock_now_us(), now_ms = cluster_time_ms(raft, now_us);
    struct sherd_keeper_news news;
    struct sherd_raft_view view;

    if (!sherd_raft_cleaner_is_due(cleaner, now_us))
        return cleaner->is_busy ? WAIT_MS : MIN(WAIT_MS, sherd_clock_ms_until(cleaner->due_us));
    sherd_keeper_post_get(&raft->signals->keeper, &news);
    if (news.term == 0 || news.node != raft->self || now_ms == 0) return WAIT_MS;
    pthread_mutex_lock(&raft->lock);
    view = raft->view;
    pthread_mutex_unlock(&raft->lock);
    sherd_raft_cleaner_step(cleaner, &view, now_ms);
    return WAIT_MS;
}

static void post_survey(struct sherd_raft *raft, json_t *result)
{
    pthread_mutex_lock(&raft->lock);
    json_decref(raft->surveyed);
    raft->surveyed = result;
    pthread_mutex_unlock(&raft->lock);
}

static void survey(struct sherd_raft *raft)
{
    json_t *result = sherd_raft_survey_take(&raft->survey);
    const struct sherd_namespaces *all = &raft->view.namespaces;
    struct sherd_keeper_news news;
    bool has_raft = false;

    if (result) post_survey(raft, result);
    if (!sherd_raft_survey_is_due(&raft->survey, sherd_clock_now_us())) return;
    sherd_keeper_post_get(&raft->signals->keeper, &news);
    if (news.term != 0 && news.node != raft->self) {
        post_survey(raft, nullptr);
        return;
    }
    pthread_mutex_lock(&raft->lock);
    uint64_t cluster = raft->view.cluster;
    for (const struct sherd_namespace *ns = all->list; ns < all->list + all->count; ns++)
        has_raft |= ns->strategy == SHERD_STRATEGY_RAFT;
    pthread_mutex_unlock(&raft->lock);
    sherd_raft_survey_begin(&raft->survey, cluster, has_raft);
}

static void *run(void *context)
{
    struct sherd_raft *raft = context;

    while (!raft->is_stopping) {
        begin_jobs(raft);
        survey(raft);
        sherd_etcd_run(raft->etcd, clean(raft));
    }
    return NULL;
}

int sherd_raft_start(const struct sherd_conf *conf, struct sherd_signals *signals, int notice,
                     struct sherd_raft **out)
{
    struct sherd_raft *raft = calloc(1, sizeof(*raft));
    int rc = raft ? sherd_etcd_open(conf, &raft->etcd) : -ENOMEM;

    if (rc == 0) {
        raft->signals = signals;
        raft->self = (uint16_t)conf->self;
        raft->notice = notice;
        raft->cleaner.etcd = raft->etcd;
        sherd_raft_space_init(&raft->space, raft->etcd, conf->state_dir);
        sherd_raft_survey_init(&raft->survey, raft->etcd, &raft->space);
        pthread_mutex_init(&raft->lock, NULL);
        STAILQ_INIT(&raft->submitted);
        STAILQ_INIT(&raft->ended);
        STAILQ_INIT(&raft->waiting);
        rc = sherd_host_start_thread(&raft->thread, run, raft);
        if (rc < 0) sherd_etcd_close(raft->etcd);
    }
    if (rc < 0) {
        log_error("raft: this node cannot serve Raft namespaces: %s", strerror(-rc));
        free(raft);
        return rc;
    }
    *out = raft;
    return 0;
}

void sherd_raft_stop(struct sherd_raft *raft, struct sherd_raft_jobs *ended)
{
    struct sherd_raft_job *job;

    if (!raft) return;
    raft->is_stopping = true;
    sherd_etcd_wake(raft->etcd);
    pthread_join(raft->thread, NULL);
    sherd_etcd_close(raft->etcd); /* ends those that are running */
    append_all(&raft->waiting, &raft->submitted);
    for (job = STAILQ_FIRST(&raft->waiting); job; job = STAILQ_NEXT(job, link))
        sherd_raft_job_end(job, SHERD_NO_QUORUM);
    append_all(ended, &raft->ended);
    append_all(ended, &raft->waiting);
    sherd_raft_survey_fini(&raft->survey);
    json_decref(raft->surveyed);
    pthread_mutex_destroy(&raft->lock);
    free(raft);
}

bool sherd_raft_submit(struct sherd_raft *raft, struct sherd_raft_job *job)
{
    if (raft->request_bytes + job->size > REQUEST_BYTES_MAX) return false;
    raft->request_bytes += job->size;
    job->raft = raft;
    job->versions = &raft->versions;
    pthread_mutex_lock(&raft->lock);
    bool is_first = STAILQ_EMPTY(&raft->submitted);
    STAILQ_INSERT_TAIL(&raft->submitted, job, link);
    pthread_mutex_unlock(&raft->lock);
    if (is_first) sherd_etcd_wake(raft->etcd);
    return true;
}

void sherd_raft_take(struct sherd_raft *raft, struct sherd_raft_jobs *ended)
{
    struct sherd_raft_jobs taken = STAILQ_HEAD_INITIALIZER(taken);

    if (raft->request_bytes == 0) return;
    pthread_mutex_lock(&raft->lock);
    append_all(&taken, &raft->ended);
    bool was_held_up = atomic_exchange(&raft->result_bytes, 0) > RESULT_BYTES_MAX;
    pthread_mutex_unlock(&raft->lock);
    if (was_held_up) sherd_etcd_wake(raft->etcd);
    for (struct sherd_raft_job *job = STAILQ_FIRST(&taken); job; job = STAILQ_NEXT(job, link))
        raft->request_bytes -= job->size;
    append_all(ended, &taken);
}

void sherd_raft_set_view(struct sherd_raft *raft, const struct sherd_raft_view *view)
{
    pthread_mutex_lock(&raft->lock);
    raft->view = *view;
    pthread_mutex_unlock(&raft->lock);
}

json_t *sherd_raft_last_survey(struct sherd_raft *raft)
{
    pthread_mutex_lock(&raft->lock);
    json_t *copy = json_deep_copy(raft->surveyed);
    pthread_mutex_unlock(&raft->lock);
    return copy;
}
