#include "server/origin/agent.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/param.h>
#include <time.h>

#include "client/base/clock.h"
#include "client/value/compute.h"
#include "server/origin/backlog.h"
#include "server/origin/fetch.h"
#include "server/origin/finder.h"
#include "server/origin/mounts.h"
#include "server/origin/write.h"

enum {
    THREADS_MIN = 4,
    THREADS_MAX = 32,
    LINKS_MAX = 256, /* each worker has one to each node */
    WAITING_BYTES_MAX = 32 << 20,
    TICK_MS = 100,
    IDLE_MS = 30000, /* then a worker closes its connections */
    FLUSH_MS = 10000,
    CONFIRM_MS = 1000, /* for a client to say that it still wants its write */
    GRACE_MS = 2000,   /* for the jobs under way in a server that stops */
    SEARCH_PAUSE_MS = 5000,
    SEARCH_PAUSE_FACTOR = 20, /* times what the last search took, if that is longer */
    NOTE_PAUSE_MS = 5000,     /* after a failure to note the folder origins */
    STOP_PATIENCE_MS = 3000,  /* for a journal that does not shrink */
    STOP_MS_MAX = 10000,
};

struct thread {
    struct sherd_agent *agent;
    pthread_t id;
    struct sherd_worker worker;
    uint64_t map_version;                 /* that the worker has */
    const struct sherd_origin_job *job;   /* under way; others read it under the mutex */
    struct sherd_origin_job *unconfirmed; /* that job, while it waits for a CONFIRM */
    struct sherd_origin_jobs joined;      /* misses that share its outcome */
};

struct sherd_agent {
    struct sherd_worker blank; /* what each worker begins as */
    int notice;
    size_t thread_max;
    struct sherd_origin_counters counters;
    atomic_bool is_stopping, has_ended;
    _Atomic uint64_t next_warning_us[SHERD_WORKER_WARNINGS];
    _Atomic uint64_t mount_notes[SHERD_NAMESPACES_MAX];
    uint64_t review_us; /* the service's own */

    pthread_mutex_t mutex; /* for all that follows */
    pthread_cond_t has_work, has_news, has_confirmation;
    void *map;
    size_t map_size;
    uint64_t map_version;
    struct sherd_origin_jobs waiting, ended;
    size_t waiting_bytes;
    struct sherd_backlog backlog;
    bool has_dropped_keys; /* the backlog had no space for some */
    uint64_t note_due_us;  /* of the folder origins; UINT64_MAX: they are noted */
    bool is_noting;
    struct {
        uint64_t began_us; /* 0: the server is not about to stop */
        uint64_t progress_us;
        uint64_t least; /* sendable entries in the cluster, of all searches since it began */
    } last_flush;
    size_t thread_count, idle_count;
    struct thread threads[THREADS_MAX], finder;
};

/* ---- Under the mutex ---- */

static void *run_worker(void *context);

static void wait_ms(struct sherd_agent *a, pthread_cond_t *cond, uint32_t ms)
{
    struct timespec until;

    clock_gettime(CLOCK_MONOTONIC, &until);

    uint64_t ns = (uint64_t)until.tv_nsec + ms * UINT64_C(1000000);

    until.tv_sec += (time_t)(ns / 1000000000);
    until.tv_nsec = (long)(ns % 1000000000);
    pthread_cond_timedwait(cond, &a->mutex, &until);
}

static int start_thread(struct sherd_agent *a, struct thread *t, void *(*run)(void *))
{
    *t = (struct thread){.agent = a, .worker = a->blank};
    TAILQ_INIT(&t->joined);
    return -pthread_create(&t->id, NULL, run, t);
}

/* Makes sure that some worker looks for work. One that finds some calls the next. */
static void call_worker(struct sherd_agent *a)
{
    if (a->idle_count > 0) {
        pthread_cond_signal(&a->has_work);
    } else if (a->thread_count < a->thread_max && !atomic_load(&a->is_stopping) &&
               start_thread(a, &a->threads[a->thread_count], run_worker) == 0) {
        a->thread_count++;
        a->idle_count++;
    }
}

static void move_first(struct sherd_origin_jobs *to, struct sherd_origin_jobs *from)
{
    struct sherd_origin_job *job = TAILQ_FIRST(from);

    TAILQ_REMOVE(from, job, link);
    TAILQ_INSERT_TAIL(to, job, link);
}

static void move_jobs(struct sherd_origin_jobs *to, struct sherd_origin_jobs *from)
{
    while (!TAILQ_EMPTY(from))
        move_first(to, from);
}

static void dequeue(struct sherd_agent *a, struct sherd_origin_job *job)
{
    TAILQ_REMOVE(&a->waiting, job, link);
    a->waiting_bytes -= job->bytes;
}

static bool is_write(const struct sherd_origin_job *job)
{
    return job->request.operation == SHERD_ORIGIN_WRITE ||
           job->request.operation == SHERD_ORIGIN_DISCARD;
}

/* A slow origin leaves a quarter of the workers to the other namespaces. */
static bool may_begin(const struct sherd_agent *a, const struct sherd_origin_job *job)
{
    size_t in_namespace = 0;

    for (size_t i = 0; i < a->thread_count; i++) {
        const struct sherd_origin_job *other = a->threads[i].job;

        if (!other || other->key.ns != job->key.ns) continue;
        if (is_write(other) == is_write(job) && sherd_origin_key_equals(&other->key, &job->key))
            return false;
        in_namespace++;
    }
    return in_namespace < a->thread_max - a->thread_max / 4;
}

static struct sherd_origin_job *take_job(struct sherd_agent *a)
{
    struct sherd_origin_job *job;

    TAILQ_FOREACH(job, &a->waiting, link)
    if (may_begin(a, job)) break;
    if (job) dequeue(a, job);
    return job;
}

static void count_backlog(struct sherd_agent *a)
{
    atomic_store(&a->counters.unwritten, a->backlog.count);
    atomic_store(&a->counters.failing, a->backlog.failed);
}

static void add_to_backlog(struct sherd_agent *a, const struct sherd_origin_key *key,
                           bool was_found)
{
    if (!sherd_backlog_add(&a->backlog, key, was_found)) a->has_dropped_keys = true;
    count_backlog(a);
}

/* Ends the jobs whose deadline is before `time_us`. Nothing of them was done. */
static void end_waiting(struct sherd_agent *a, uint64_t time_us, enum sherd_outcome outcome)
{
    struct sherd_origin_job *next;

    for (struct sherd_origin_job *job = TAILQ_FIRST(&a->waiting); job; job = next) {
        next = TAILQ_NEXT(job, link);
        if (job->deadline_us >= time_us) continue;
        dequeue(a, job);
        sherd_origin_job_end(job, outcome);
        TAILQ_INSERT_TAIL(&a->ended, job, link);
    }
}

/* Releases the mutex, and gives the worker the newest map. */
static void begin_work(struct thread *t)
{
    struct sherd_agent *a = t->agent;
    uint64_t version = a->map_version;
    size_t size = a->map_size;
    void *copy = size != 0 && t->map_version != version ? malloc(size) : NULL;

    if (copy) memcpy(copy, a->map, size);
    pthread_mutex_unlock(&a->mutex);
    if (copy && sherd_worker_take_map(&t->worker, (struct sherd_bytes){copy, size}) == 0)
        t->map_version = version;
    free(copy);
}

static void close_worker(struct thread *t)
{
    pthread_mutex_unlock(&t->agent->mutex);
    sherd_worker_close(&t->worker);
    t->map_version = 0;
    pthread_mutex_lock(&t->agent->mutex);
}

/* ---- Workers ---- */

static void gather_misses(void *context)
{
    struct thread *t = context;
    struct sherd_agent *a = t->agent;
    struct sherd_origin_job *next;

    pthread_mutex_lock(&a->mutex);
    for (struct sherd_origin_job *job = TAILQ_FIRST(&a->waiting); job; job = next) {
        next = TAILQ_NEXT(job, link);
        if (job->request.operation != SHERD_ORIGIN_FETCH ||
            !sherd_origin_key_equals(&job->key, &t->job->key))
            continue;
        dequeue(a, job);
        TAILQ_INSERT_TAIL(&t->joined, job, link);
        atomic_fetch_add(&a->counters.joined, 1);
    }
    pthread_mutex_unlock(&a->mutex);
}

static void serve_fetch(struct thread *t, struct sherd_origin_job *job)
{
    struct sherd_worker *w = &t->worker;
    struct sherd_fetch fetch = {.is_refresh = job->request.operation == SHERD_ORIGIN_REFRESH,
                                .must_cache = job->request.operation == SHERD_ORIGIN_HOLD,
                                .gather = gather_misses,
                                .context = t};
    struct sherd_origin_result result = {.outcome = sherd_fetch_run(w, &fetch)};
    struct sherd_origin_job *other;

    result.value = (struct sherd_bytes){w->reason, strlen(w->reason)};
    if (fetch.is_uncached && result.outcome == SHERD_OK) {
        result.is_uncached = true;
        result.version = sherd_ballot_of(fetch.value.version);
        result.value = (struct sherd_bytes){fetch.value.data, fetch.value.size};
        result.attributes = (struct sherd_bytes){fetch.attributes, fetch.attributes_size};
    }
    /* After a timeout the others try for themselves, since they may have more time. */
    if (!fetch.is_uncached && result.outcome != SHERD_NOT_FOUND && !sherd_worker_is_late(w))
        gather_misses(t);
    sherd_origin_job_answer(job, &result);
    TAILQ_FOREACH(other, &t->joined, link)
    sherd_origin_job_answer(other, &result);
    sherd_value_fini(&fetch.value);
}

static void hand_back(struct sherd_agent *a, struct sherd_origin_job *job)
{
    TAILQ_INSERT_TAIL(&a->ended, job, link);
    atomic_store(&a->has_ended, true);
    eventfd_write(a->notice, 1);
}

static bool await_confirmation(void *context, struct sherd_origin_job *job)
{
    struct thread *t = context;
    struct sherd_agent *a = t->agent;
    struct sherd_origin_job *question = sherd_origin_job_new_question(job);
    uint64_t until_us = sherd_clock_now_us() + CONFIRM_MS * UINT64_C(1000);

    if (!question) return false;
    pthread_mutex_lock(&a->mutex);
    t->unconfirmed = job;
    hand_back(a, question);
    while (t->unconfirmed && sherd_clock_now_us() < until_us)
        wait_ms(a, &a->has_confirmation, sherd_clock_ms_until(until_us));

    bool is_confirmed = !t->unconfirmed;

    t->unconfirmed = nullptr;
    pthread_mutex_unlock(&a->mutex);
    return is_confirmed;
}

/* This and the next two are entered and left with the mutex. */
static void serve(struct thread *t, struct sherd_origin_job *job)
{
    struct sherd_agent *a = t->agent;
    bool is_unsettled = false;

    t->job = job;
    begin_work(t);

    enum sherd_outcome outcome = sherd_worker_aim(&t->worker, &job->key, job->deadline_us);

    if (outcome != SHERD_OK)
        sherd_origin_job_end(job, outcome);
    else if (job->request.operation == SHERD_ORIGIN_DISCARD)
        sherd_origin_discard(&t->worker, job);
    else if (is_write(job))
        is_unsettled = sherd_origin_write(&t->worker, job, await_confirmation, t);
    else
        serve_fetch(t, job);
    pthread_mutex_lock(&a->mutex);
    t->job = NULL;
    if (is_unsettled) add_to_backlog(a, &job->key, false);
    hand_back(a, job);
    move_jobs(&a->ended, &t->joined);
}

static void settle(struct thread *t, struct sherd_backlog_item *item)
{
    struct sherd_agent *a = t->agent;
    struct sherd_worker *w = &t->worker;
    bool was_found = item->was_found;

    item->was_found = false;
    begin_work(t);

    enum sherd_outcome outcome =
        sherd_worker_aim(w, &item->key, sherd_clock_now_us() + FLUSH_MS * UINT64_C(1000));

    if (outcome == SHERD_OK) outcome = sherd_origin_settle(w, was_found);
    pthread_mutex_lock(&a->mutex);
    sherd_backlog_give_back(&a->backlog, item, outcome, sherd_clock_now_us());
    count_backlog(a);
}

/* A worker does it, because a file system that hangs must not hold up the finder. */
static void note_folders(struct thread *t)
{
    struct sherd_agent *a = t->agent;

    a->is_noting = true;
    a->note_due_us = UINT64_MAX;
    begin_work(t);

    bool is_done = sherd_mounts_note_all(&t->worker);

    pthread_mutex_lock(&a->mutex);
    a->is_noting = false;
    if (!is_done && a->note_due_us == UINT64_MAX)
        a->note_due_us = sherd_clock_now_us() + NOTE_PAUSE_MS * UINT64_C(1000);
}

static bool must_note(const struct sherd_agent *a)
{
    return a->map_version != 0 && !a->is_noting && a->note_due_us <= sherd_clock_now_us();
}

/* Returns false if there is nothing to do. A quarter of the workers may flush at a time, and
 * three quarters before a stop. */
static bool work(struct thread *t)
{
    struct sherd_agent *a = t->agent;
    struct sherd_origin_job *job = take_job(a);
    size_t flushers = a->thread_max / 4 * (a->last_flush.began_us != 0 ? 3 : 1);
    struct sherd_backlog_item *item = !job && a->backlog.taken < flushers
                                          ? sherd_backlog_take(&a->backlog, sherd_clock_now_us())
                                          : NULL;

    if (!job && !item && !must_note(a)) return false;
    a->idle_count--;
    if (!TAILQ_EMPTY(&a->waiting) || a->backlog.count > a->backlog.taken) call_worker(a);
    if (job)
        serve(t, job);
    else if (item)
        settle(t, item);
    else
        note_folders(t);
    a->idle_count++;
    return true;
}

static void *run_worker(void *context)
{
    struct thread *t = context;
    struct sherd_agent *a = t->agent;
    uint64_t busy_us = 0;

    pthread_mutex_lock(&a->mutex);
    while (!atomic_load(&a->is_stopping)) {
        if (work(t))
            busy_us = sherd_clock_now_us();
        else if (t->worker.client && sherd_clock_now_us() - busy_us >= IDLE_MS * UINT64_C(1000))
            close_worker(t);
        else
            wait_ms(a, &a->has_work, IDLE_MS);
    }
    close_worker(t);
    pthread_mutex_unlock(&a->mutex);
    return NULL;
}

/* ---- The finder ---- */

static void on_found(void *context, const struct sherd_origin_key *key)
{
    struct sherd_agent *a = context;

    pthread_mutex_lock(&a->mutex);
    add_to_backlog(a, key, true);
    pthread_mutex_unlock(&a->mutex);
}

/* A new map may have changed the agents, so it cuts a long pause short. */
static bool is_search_due(const struct sherd_agent *a, bool has_new_map, uint64_t idle_us,
                          uint64_t took_us)
{
    if (a->map_version == 0) return false;
    if (a->last_flush.began_us != 0) return idle_us >= TICK_MS * UINT64_C(1000);
    if (a->has_dropped_keys && a->backlog.count == 0) return true;
    return idle_us >= SEARCH_PAUSE_MS * UINT64_C(1000) &&
           (has_new_map || idle_us >= took_us * SEARCH_PAUSE_FACTOR);
}

/* A search that has not seen everything may raise a count, but not lower it. */
static void count_stuck(_Atomic uint64_t *counter, uint64_t count, bool is_complete)
{
    if (is_complete || count > atomic_load(counter)) atomic_store(counter, count);
}

static void *run_finder(void *context)
{
    struct thread *t = context;
    struct sherd_agent *a = t->agent;
    struct sherd_finder finder = {.worker = &t->worker, .found = on_found, .context = a};
    uint64_t ended_us = 0, took_us = 0, took_before_us = 0, searched_version = 0;

    pthread_mutex_lock(&a->mutex);
    while (!atomic_load(&a->is_stopping)) {
        uint64_t now_us = sherd_clock_now_us(), version = a->map_version;

        finder.looks_everywhere = searched_version != version;
        /* A large journal makes every search slow, and a busy moment only one. */
        if (!is_search_due(a, finder.looks_everywhere, now_us - ended_us,
                           MIN(took_us, took_before_us))) {
            wait_ms(a, &a->has_news, a->last_flush.began_us != 0 ? TICK_MS : SEARCH_PAUSE_MS / 10);
            continue;
        }

        bool is_last_flush = a->last_flush.began_us != 0;

        a->has_dropped_keys = false;
        begin_work(t);

        bool is_complete = sherd_finder_run(&finder);

        ended_us = sherd_clock_now_us();
        took_before_us = took_us;
        /* One that has failed, or is a map's first, may have waited for nodes instead of working.
         */
        took_us = is_complete && !finder.looks_everywhere ? ended_us - now_us : 0;
        if (is_complete) searched_version = version;
        count_stuck(&a->counters.refused, finder.refused.count, is_complete);
        count_stuck(&a->counters.lost, finder.lost, is_complete);
        pthread_mutex_lock(&a->mutex);
        if (is_last_flush && is_complete && finder.sendable < a->last_flush.least) {
            a->last_flush.least = finder.sendable;
            a->last_flush.progress_us = ended_us;
        }
    }
    close_worker(t);
    pthread_mutex_unlock(&a->mutex);
    return NULL;
}

/* ---- The service's side ---- */

static void free_agent(struct sherd_agent *a)
{
    sherd_backlog_fini(&a->backlog);
    pthread_cond_destroy(&a->has_confirmation);
    pthread_cond_destroy(&a->has_news);
    pthread_cond_destroy(&a->has_work);
    pthread_mutex_destroy(&a->mutex);
    free(a->map);
    free(a);
}

int sherd_agent_start(const struct sherd_conf *conf, const struct sherd_keys *keys, int notice,
                      struct sherd_agent **out)
{
    struct sherd_agent *a = calloc(1, sizeof(*a));
    pthread_condattr_t monotonic;

    if (!a) return -ENOMEM;
    a->blank = (struct sherd_worker){.conf = conf,
                                     .keys = keys,
                                     .counters = &a->counters,
                                     .is_stopping = &a->is_stopping,
                                     .next_warning_us = a->next_warning_us,
                                     .mount_notes = a->mount_notes};
    a->notice = notice;
    a->thread_max = MIN(MAX(LINKS_MAX / conf->node_count, THREADS_MIN), THREADS_MAX);
    TAILQ_INIT(&a->waiting);
    TAILQ_INIT(&a->ended);
    pthread_mutex_init(&a->mutex, NULL);
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&a->has_work, &monotonic);
    pthread_cond_init(&a->has_news, &monotonic);
    pthread_cond_init(&a->has_confirmation, &monotonic);
    pthread_condattr_destroy(&monotonic);

    int rc = start_thread(a, &a->finder, run_finder);

    if (rc < 0)
        free_agent(a);
    else
        *out = a;
    return rc;
}

/* The other agents need this node's shards, so it waits for their entries too. */
bool sherd_agent_flush_before_stop(struct sherd_agent *a, uint64_t now_us)
{
    pthread_mutex_lock(&a->mutex);
    if (a->last_flush.began_us == 0) {
        a->last_flush.began_us = a->last_flush.progress_us = now_us;
        a->last_flush.least = UINT64_MAX;
        pthread_cond_signal(&a->has_news);
    }

    bool goes_on = a->last_flush.least != 0 &&
                   now_us < a->last_flush.progress_us + STOP_PATIENCE_MS * UINT64_C(1000) &&
                   now_us < a->last_flush.began_us + STOP_MS_MAX * UINT64_C(1000);

    pthread_mutex_unlock(&a->mutex);
    return goes_on;
}

static bool is_serving(const struct sherd_agent *a)
{
    for (size_t i = 0; i < a->thread_count; i++)
        if (a->threads[i].job) return true;
    return false;
}

void sherd_agent_interrupt(struct sherd_agent *a, struct sherd_origin_jobs *ended)
{
    uint64_t until_us = sherd_clock_now_us() + GRACE_MS * UINT64_C(1000);

    pthread_mutex_lock(&a->mutex);
    atomic_store(&a->is_stopping, true);
    pthread_cond_broadcast(&a->has_work);
    pthread_cond_signal(&a->has_news);
    while (is_serving(a) && sherd_clock_now_us() < until_us)
        wait_ms(a, &a->has_news, TICK_MS / 10);
    end_waiting(a, UINT64_MAX, SHERD_NO_QUORUM);
    move_jobs(ended, &a->ended);
    pthread_mutex_unlock(&a->mutex);
}

void sherd_agent_join(struct sherd_agent *a)
{
    struct sherd_origin_job *next;

    pthread_join(a->finder.id, NULL);
    for (size_t i = 0; i < a->thread_count; i++)
        pthread_join(a->threads[i].id, NULL);
    for (struct sherd_origin_job *job = TAILQ_FIRST(&a->ended); job; job = next) {
        next = TAILQ_NEXT(job, link);
        sherd_origin_job_free(job);
    }
    free_agent(a);
}

int sherd_agent_set_map(struct sherd_agent *a, struct sherd_bytes map, uint64_t version)
{
    void *copy = malloc(map.size);

    if (!copy) return -ENOMEM;
    memcpy(copy, map.data, map.size);
    pthread_mutex_lock(&a->mutex);
    free(a->map);
    a->map = copy;
    a->map_size = map.size;
    a->map_version = version;
    a->note_due_us = 0;
    pthread_cond_signal(&a->has_news);
    pthread_mutex_unlock(&a->mutex);
    return 0;
}

/* The write's result then answers the CONFIRM. A client has one write of a key under way. */
static bool take_confirmation(struct sherd_agent *a, struct sherd_origin_job *confirmation)
{
    bool is_awaited = false;

    pthread_mutex_lock(&a->mutex);
    for (struct thread *t = a->threads; t < a->threads + a->thread_count && !is_awaited; t++) {
        struct sherd_origin_job *job = t->unconfirmed;

        is_awaited = job && job->sender.address.session == confirmation->sender.address.session &&
                     sherd_origin_key_equals(&job->key, &confirmation->key);
        if (!is_awaited) continue;
        job->sender = confirmation->sender;
        t->unconfirmed = nullptr;
        pthread_cond_broadcast(&a->has_confirmation);
    }
    pthread_mutex_unlock(&a->mutex);
    if (is_awaited) sherd_origin_job_free(confirmation);
    return is_awaited;
}

bool sherd_agent_submit(struct sherd_agent *a, struct sherd_origin_job *job)
{
    if (job->request.operation == SHERD_ORIGIN_CONFIRM) return take_confirmation(a, job);
    pthread_mutex_lock(&a->mutex);

    bool has_space = a->waiting_bytes + job->bytes <= WAITING_BYTES_MAX;

    if (has_space) {
        TAILQ_INSERT_TAIL(&a->waiting, job, link);
        a->waiting_bytes += job->bytes;
        if (may_begin(a, job)) call_worker(a);
    }
    pthread_mutex_unlock(&a->mutex);
    return has_space;
}

void sherd_agent_take(struct sherd_agent *a, uint64_t now_us, struct sherd_origin_jobs *ended)
{
    bool is_tick = now_us >= a->review_us;

    if (!is_tick && !atomic_load(&a->has_ended)) return;
    pthread_mutex_lock(&a->mutex);
    if (is_tick) {
        a->review_us = now_us + TICK_MS * UINT64_C(1000);
        end_waiting(a, now_us, SHERD_TIMEOUT);
        if (a->backlog.count > a->backlog.taken || !TAILQ_EMPTY(&a->waiting) || must_note(a))
            call_worker(a);
    }
    atomic_store(&a->has_ended, false);
    move_jobs(ended, &a->ended);
    pthread_mutex_unlock(&a->mutex);
}

const struct sherd_origin_counters *sherd_agent_counters(const struct sherd_agent *a)
{
    return &a->counters;
}
