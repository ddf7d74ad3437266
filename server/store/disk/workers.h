/* workers.h - the threads that wait for the disk in place of a store's owner.
 *
 * A job belongs to a worker from sherd_disk_workers_submit() until its `done` is called. All
 * functions here, and `done`, run in the owner's thread. Threads start when they are needed. */
#ifndef SHERD_SERVER_STORE_DISK_WORKERS_H
#define SHERD_SERVER_STORE_DISK_WORKERS_H

#include <bsd/sys/queue.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>

/* Jobs of one lane never wait for those of another. */
enum sherd_disk_lane : uint8_t { SHERD_DISK_LOG, SHERD_DISK_READS, SHERD_DISK_UPKEEP };
enum { SHERD_DISK_LANES = 3, SHERD_DISK_THREADS_MAX = 32 };

struct sherd_disk_job {
    void (*run)(struct sherd_disk_job *job);
    void (*done)(struct sherd_disk_job *job); /* may be null */
    bool is_busy;
    STAILQ_ENTRY(sherd_disk_job) link;
};

STAILQ_HEAD(sherd_disk_jobs, sherd_disk_job);

struct sherd_disk_workers {
    pthread_mutex_t lock;
    struct sherd_disk_pool {
        struct sherd_disk_workers *owner;
        pthread_cond_t has_job;
        struct sherd_disk_jobs waiting;
        unsigned waiting_count, idle, count;
        pthread_t threads[SHERD_DISK_THREADS_MAX];
    } pools[SHERD_DISK_LANES];
    struct sherd_disk_jobs finished;
    atomic_bool has_finished;
    bool must_stop;
    unsigned busy; /* jobs */
    int fd;        /* readable while there are jobs to collect */
};

/* Call fini also if this fails. No job may be busy then. */
[[nodiscard]] int sherd_disk_workers_init(struct sherd_disk_workers *w);
void sherd_disk_workers_fini(struct sherd_disk_workers *w);

/* If the lane has no thread and none can be started, the job runs in this call. */
void sherd_disk_workers_submit(struct sherd_disk_workers *w, enum sherd_disk_lane lane,
                               struct sherd_disk_job *job);

/* Ends the jobs that have run. */
void sherd_disk_workers_collect(struct sherd_disk_workers *w);

/* Collects until this job has ended, or all jobs if it is null. */
void sherd_disk_workers_await(struct sherd_disk_workers *w, const struct sherd_disk_job *job);

#endif
