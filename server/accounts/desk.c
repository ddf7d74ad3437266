#include "server/accounts/desk.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

/* Other users cannot take all places, so an administrator always gets a turn. */
enum { WAITING_MAX = 64, ADMIN_WAITING_MAX = 128 };

int sherd_desk_open(struct sherd_desk *desk)
{
    *desk = (struct sherd_desk){.lock = PTHREAD_MUTEX_INITIALIZER};
    STAILQ_INIT(&desk->waiting);
    STAILQ_INIT(&desk->finished);
    desk->accountant_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    desk->keeper_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    return desk->accountant_fd < 0 || desk->keeper_fd < 0 ? -errno : 0;
}

static struct sherd_account_job *take_first(struct sherd_account_jobs *jobs)
{
    struct sherd_account_job *job = STAILQ_FIRST(jobs);

    if (job) STAILQ_REMOVE_HEAD(jobs, link);
    return job;
}

static void free_all(struct sherd_account_jobs *jobs)
{
    struct sherd_account_job *job;

    while ((job = take_first(jobs)))
        sherd_account_job_free(job);
}

void sherd_desk_close(struct sherd_desk *desk)
{
    free_all(&desk->waiting);
    free_all(&desk->finished);
    free(desk->map.bytes);
    if (desk->accountant_fd >= 0) close(desk->accountant_fd);
    if (desk->keeper_fd >= 0) close(desk->keeper_fd);
    pthread_mutex_destroy(&desk->lock);
}

static void clear(int fd)
{
    eventfd_t count;

    eventfd_read(fd, &count);
}

bool sherd_desk_submit(struct sherd_desk *desk, struct sherd_account_job *job)
{
    unsigned limit = job->rights.role >= SHERD_ROLE_ADMIN ? ADMIN_WAITING_MAX : WAITING_MAX;

    pthread_mutex_lock(&desk->lock);

    bool is_taken = desk->waiting_count < limit;

    if (is_taken) {
        STAILQ_INSERT_TAIL(&desk->waiting, job, link);
        desk->waiting_count++;
        eventfd_write(desk->accountant_fd, 1);
    }
    pthread_mutex_unlock(&desk->lock);
    return is_taken;
}

bool sherd_desk_post_map(struct sherd_desk *desk, struct sherd_bytes map, bool has_ledger)
{
    void *bytes = malloc(map.size);

    if (!bytes) return false;
    memcpy(bytes, map.data, map.size);
    pthread_mutex_lock(&desk->lock);
    free(desk->map.bytes);
    desk->map = (struct sherd_desk_map){bytes, map.size, has_ledger};
    eventfd_write(desk->accountant_fd, 1);
    pthread_mutex_unlock(&desk->lock);
    return true;
}

struct sherd_account_job *sherd_desk_take_finished(struct sherd_desk *desk)
{
    pthread_mutex_lock(&desk->lock);

    struct sherd_account_job *job = take_first(&desk->finished);

    if (job && STAILQ_EMPTY(&desk->finished)) clear(desk->keeper_fd);
    pthread_mutex_unlock(&desk->lock);
    return job;
}

void sherd_desk_ask_to_stop(struct sherd_desk *desk)
{
    atomic_store(&desk->is_stopping, true);
    eventfd_write(desk->accountant_fd, 1);
}

struct sherd_account_job *sherd_desk_take(struct sherd_desk *desk, struct sherd_desk_map *map,
                                          bool *is_new)
{
    pthread_mutex_lock(&desk->lock);

    struct sherd_account_job *job = take_first(&desk->waiting);

    if (job) desk->waiting_count--;
    if (desk->waiting_count == 0) clear(desk->accountant_fd);
    if (desk->map.bytes) {
        free(map->bytes);
        *map = desk->map;
        desk->map.bytes = NULL;
        *is_new = true;
    }
    pthread_mutex_unlock(&desk->lock);
    return job;
}

void sherd_desk_finish(struct sherd_desk *desk, struct sherd_account_job *job)
{
    pthread_mutex_lock(&desk->lock);
    STAILQ_INSERT_TAIL(&desk->finished, job, link);
    eventfd_write(desk->keeper_fd, 1);
    pthread_mutex_unlock(&desk->lock);
}
