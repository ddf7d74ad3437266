#include "server/store/disk/workers.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "coord/base/assert.h"

static constexpr unsigned THREADS_OF[SHERD_DISK_LANES] = {
    [SHERD_DISK_LOG] = 1, [SHERD_DISK_READS] = SHERD_DISK_THREADS_MAX, [SHERD_DISK_UPKEEP] = 4};

int sherd_disk_workers_init(struct sherd_disk_workers *w)
{
    *w = (struct sherd_disk_workers){.fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};

    int rc = w->fd < 0 ? -errno : 0;

    pthread_mutex_init(&w->lock, nullptr);
    STAILQ_INIT(&w->finished);
    for (struct sherd_disk_pool *p = w->pools; p < w->pools + SHERD_DISK_LANES; p++) {
        p->owner = w;
        pthread_cond_init(&p->has_job, nullptr);
        STAILQ_INIT(&p->waiting);
    }
    return rc;
}

void sherd_disk_workers_fini(struct sherd_disk_workers *w)
{
    SHERD_ASSERT(w->busy == 0);
    pthread_mutex_lock(&w->lock);
    w->must_stop = true;
    pthread_mutex_unlock(&w->lock);
    for (struct sherd_disk_pool *p = w->pools; p < w->pools + SHERD_DISK_LANES; p++) {
        pthread_cond_broadcast(&p->has_job);
        for (unsigned i = 0; i < p->count; i++)
            pthread_join(p->threads[i], nullptr);
        pthread_cond_destroy(&p->has_job);
    }
    pthread_mutex_destroy(&w->lock);
    if (w->fd >= 0) close(w->fd);
}

/* Runs the first job that waits. The lock is held before and after. */
static void run_first(struct sherd_disk_pool *p)
{
    struct sherd_disk_workers *w = p->owner;
    struct sherd_disk_job *job = STAILQ_FIRST(&p->waiting);

    STAILQ_REMOVE_HEAD(&p->waiting, link);
    p->waiting_count--;
    pthread_mutex_unlock(&w->lock);
    job->run(job);
    pthread_mutex_lock(&w->lock);
    STAILQ_INSERT_TAIL(&w->finished, job, link);
    if (atomic_exchange(&w->has_finished, true)) return;
    /* The owner may wake at once, and should not find the lock taken. */
    pthread_mutex_unlock(&w->lock);
    eventfd_write(w->fd, 1);
    pthread_mutex_lock(&w->lock);
}

static void *work(void *context)
{
    struct sherd_disk_pool *p = context;

    pthread_mutex_lock(&p->owner->lock);
    while (!p->owner->must_stop) {
        if (p->waiting_count > 0) {
            run_first(p);
            continue;
        }
        p->idle++;
        pthread_cond_wait(&p->has_job, &p->owner->lock);
        p->idle--;
    }
    pthread_mutex_unlock(&p->owner->lock);
    return nullptr;
}

/* Dozens of usual stacks would take too many addresses from a process that has a limit on them. */
static bool start_thread(struct sherd_disk_pool *p)
{
    enum { STACK_BYTES = 1 << 20 };
    pthread_attr_t attributes;
    sigset_t all;

    sigfillset(&all);
    pthread_attr_init(&attributes);
    pthread_attr_setstacksize(&attributes, STACK_BYTES);

    bool has_started = pthread_attr_setsigmask_np(&attributes, &all) == 0 &&
                       pthread_create(&p->threads[p->count], &attributes, work, p) == 0;

    pthread_attr_destroy(&attributes);
    return has_started;
}

void sherd_disk_workers_submit(struct sherd_disk_workers *w, enum sherd_disk_lane lane,
                               struct sherd_disk_job *job)
{
    struct sherd_disk_pool *p = &w->pools[lane];

    SHERD_ASSERT(!job->is_busy);
    job->is_busy = true;
    w->busy++;
    pthread_mutex_lock(&w->lock);
    STAILQ_INSERT_TAIL(&p->waiting, job, link);
    if (++p->waiting_count > p->idle && p->count < THREADS_OF[lane] && start_thread(p)) p->count++;
    if (p->count == 0) run_first(p);
    pthread_mutex_unlock(&w->lock);
    pthread_cond_signal(&p->has_job);
}

void sherd_disk_workers_collect(struct sherd_disk_workers *w)
{
    struct sherd_disk_job *first;
    eventfd_t count;

    /* Without the count, its writer is about to make the descriptor readable. */
    if (!atomic_load(&w->has_finished) || eventfd_read(w->fd, &count) < 0) return;
    pthread_mutex_lock(&w->lock);
    first = STAILQ_FIRST(&w->finished);
    STAILQ_INIT(&w->finished);
    atomic_store(&w->has_finished, false);
    pthread_mutex_unlock(&w->lock);
    for (struct sherd_disk_job *job = first, *next; job; job = next) {
        next = STAILQ_NEXT(job, link);
        job->is_busy = false;
        w->busy--;
        if (job->done) job->done(job);
    }
}

void sherd_disk_workers_await(struct sherd_disk_workers *w, const struct sherd_disk_job *job)
{
    while (job ? job->is_busy : w->busy > 0) {
        poll(&(struct pollfd){.fd = w->fd, .events = POLLIN}, 1, -1);
        sherd_disk_workers_collect(w);
    }
}
