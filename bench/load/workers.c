/* workers.c - clients that keep a cluster busy. */
#include "bench/load/workers.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "bench/load/worker.h"

enum { TELL_EVERY_MS = 100 };

struct member {
    struct bench_worker worker;
    struct crew *crew;
    pthread_t thread;
};

struct crew {
    const struct bench_work *work;
    struct member *members;
    pthread_barrier_t ready; /* after the warm-up, when it was forgotten, and after the run */
    bool failed;             /* one cannot go on, so none does */
    pthread_mutex_t lock;    /* of `running` */
    pthread_cond_t ended;
    unsigned running;
    struct bench_tally *spare;
};

/* ---- A client's thread ---- */

/* Its part of all operations. */
static uint64_t part_of(const struct bench_worker *w, uint64_t operations)
{
    uint64_t client = w->chooser.client, clients = w->chooser.clients;

    if (operations == UINT64_MAX) return operations;
    return operations * (client + 1) / clients - operations * client / clients;
}

static uint64_t end_of(uint64_t duration_ms)
{
    return duration_ms == 0 ? UINT64_MAX : bench_now_ns() + duration_ms * 1000000;
}

static void *run_member(void *argument)
{
    struct member *m = argument;
    struct bench_worker *w = &m->worker;
    const struct bench_work *work = w->work;
    struct crew *c = m->crew;

    bench_worker_open(w);
    if (w->rc == 0) bench_worker_pass(w, part_of(w, work->warmup), end_of(work->warmup_ms));
    pthread_barrier_wait(&c->ready);
    pthread_barrier_wait(&c->ready);
    w->chooser.next = 0;
    if (!c->failed) bench_worker_pass(w, part_of(w, work->operations), end_of(work->duration_ms));
    pthread_mutex_lock(&c->lock);
    c->running--;
    pthread_cond_signal(&c->ended);
    pthread_mutex_unlock(&c->lock);
    pthread_barrier_wait(&c->ready); /* to close is no part of what the others measure */
    bench_worker_close(w);
    return NULL;
}

/* ---- All of them ---- */

/* Takes away what all have counted since the last time. */
static void collect(struct crew *c, struct bench_tally *lately)
{
    memset(lately, 0, sizeof(*lately));
    for (unsigned i = 0; i < c->work->clients; i++) {
        struct bench_worker *w = &c->members[i].worker;
        struct bench_tally *counted = w->lately;
        memset(c->spare, 0, sizeof(*c->spare));
        pthread_mutex_lock(&w->lock);
        w->lately = c->spare;
        pthread_mutex_unlock(&w->lock);
        bench_tally_merge(lately, counted);
        c->spare = counted;
    }
}

static double how_much(const struct bench_work *work, const struct bench_tally *t)
{
    double operations = (double)bench_tally_count(t) / (double)work->operations;
    double time = (double)(bench_now_ns() - t->started_ns) / 1e6 / (double)work->duration_ms;
    double done = work->duration_ms == 0 || time < operations ? operations : time;

    return done < 1 ? done : 1;
}

/* False: not within the time until the watcher is told again. */
static bool wait_for_end(struct crew *c)
{
    uint64_t at = bench_now_ns() + TELL_EVERY_MS * UINT64_C(1000000);
    struct timespec until = {(time_t)(at / 1000000000), (long)(at % 1000000000)};
    bool ended;
    int rc = 0;

    pthread_mutex_lock(&c->lock);
    while (c->running > 0 && rc == 0)
        rc = pthread_cond_clockwait(&c->ended, &c->lock, CLOCK_MONOTONIC, &until);
    ended = c->running == 0;
    pthread_mutex_unlock(&c->lock);
    return ended;
}

static void let_begin(struct crew *c, const struct bench_watcher *watcher, struct bench_tally *out)
{
    pthread_barrier_wait(&c->ready);
    for (unsigned i = 0; i < c->work->clients; i++)
        c->failed = c->failed || c->members[i].worker.rc < 0;
    collect(c, out); /* of the warm-up */
    bench_tally_keep_failures(out);
    if (watcher) watcher->begin(watcher->context);
    out->cpu_ns = bench_cpu_ns();
    out->started_ns = bench_now_ns();
    pthread_barrier_wait(&c->ready);
}

static void follow(struct crew *c, const struct bench_watcher *watcher, struct bench_tally *lately,
                   struct bench_tally *out)
{
    while (!wait_for_end(c)) {
        if (!watcher) continue;
        collect(c, lately);
        bench_tally_merge(out, lately);
        watcher->go_on(watcher->context, lately, how_much(c->work, out));
    }
    out->ended_ns = bench_now_ns();
    out->cpu_ns = bench_cpu_ns() - out->cpu_ns;
    pthread_barrier_wait(&c->ready);
    collect(c, lately);
    bench_tally_merge(out, lately);
    if (!watcher) return;
    watcher->go_on(watcher->context, lately, 1);
    watcher->end(watcher->context);
}

/* Threads that could not be started would leave the others waiting at the barrier. */
static void must_start(struct crew *c, unsigned index)
{
    struct member *m = &c->members[index];
    int rc;

    m->crew = c;
    m->worker.work = c->work;
    m->worker.chooser = bench_chooser_of(c->work->workload, c->work->seed, index, c->work->clients);
    pthread_mutex_init(&m->worker.lock, NULL);
    m->worker.lately = calloc(1, sizeof(*m->worker.lately));
    rc = m->worker.lately ? pthread_create(&m->thread, NULL, run_member, m) : ENOMEM;
    if (rc != 0) exit(bench_fail(BENCH_ENVIRONMENT, "cannot start a thread: %s", strerror(rc)));
}

static int report(const struct bench_worker *w)
{
    if (w->error[0] != '\0') return bench_fail(BENCH_ENVIRONMENT, "%s", w->error);
    return bench_fail(BENCH_ENVIRONMENT, "the client failed: %s", strerror(-w->rc));
}

/* An exit code: that of the first client that could not go on. */
static int end_all(struct crew *c)
{
    int code = 0;

    for (unsigned i = 0; i < c->work->clients; i++) {
        struct member *m = &c->members[i];
        pthread_join(m->thread, NULL);
        pthread_mutex_destroy(&m->worker.lock);
        free(m->worker.lately);
        if (m->worker.rc != 0 && code == 0) code = report(&m->worker);
    }
    return code;
}

int bench_workers_run(const struct bench_work *work, const struct bench_watcher *watcher,
                      struct bench_tally *out)
{
    struct crew c = {.work = work,
                     .members = calloc(work->clients, sizeof(*c.members)),
                     .spare = malloc(sizeof(*c.spare)),
                     .lock = PTHREAD_MUTEX_INITIALIZER,
                     .ended = PTHREAD_COND_INITIALIZER,
                     .running = work->clients};
    struct bench_tally *lately = malloc(sizeof(*lately));
    int code = 0;

    if (!c.members || !c.spare || !lately) {
        code = bench_fail(BENCH_ENVIRONMENT, "no memory");
    } else {
        pthread_barrier_init(&c.ready, NULL, work->clients + 1);
        for (unsigned i = 0; i < work->clients; i++)
            must_start(&c, i);
        let_begin(&c, watcher, out);
        follow(&c, watcher, lately, out);
        code = end_all(&c);
        pthread_barrier_destroy(&c.ready);
    }
    free(c.members);
    free(c.spare);
    free(lately);
    return code;
}

int bench_workers_rate(const struct bench_work *work, double *rate)
{
    struct bench_tally *tally = malloc(sizeof(*tally));
    int code;

    if (tally == NULL) return bench_fail(BENCH_ENVIRONMENT, "no memory");
    code = bench_workers_run(work, NULL, tally);
    if (code == 0) code = bench_tally_report_failures(tally, work->workload->name);
    if (code == 0) *rate = bench_tally_rate(tally);
    free(tally);
    return code;
}

int bench_workers_pass(const struct bench_options *o, const char *conf, bool reads)
{
    struct bench_workload load = {
        .name = reads ? "reads" : "writes",
        .share = {[BENCH_READ] = reads, [BENCH_UPDATE] = !reads},
        .wanted = reads ? BENCH_UNIFORM : BENCH_ORDERED,
        .records = o->records,
        .value_size = (size_t)o->value_size,
        .key_size = (size_t)o->key_size,
    };
    struct bench_work work = {
        .conf = conf,
        .ns = o->ns,
        .workload = &load,
        .operations = o->records,
        .depth = (unsigned)o->depth,
        .clients = 1,
        .timeout_ms = (uint32_t)o->timeout_ms,
        .ack_quorum = o->quorum,
        .seed = bench_now_ns(),
    };
    double rate;

    return bench_workers_rate(&work, &rate);
}
