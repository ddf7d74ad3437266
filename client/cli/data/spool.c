#include "client/cli/data/spool.h"

#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/param.h>
#include <time.h>

#include "client/base/write_all.h"

enum {
    PARTS = 2, /* one is written, one waits */
    STEP_BYTES = 256 << 10,
};

struct cli_spool {
    int fd;
    pthread_t thread;
    sem_t filled, empty; /* parts */
    atomic_int error;
    atomic_bool has_progressed;
    unsigned next;
    struct sherd_value parts[PARTS]; /* of size 0: the end */
};

static void take(sem_t *parts)
{
    while (sem_wait(parts) < 0 && errno == EINTR)
        continue;
}

static void *write_parts(void *context)
{
    struct cli_spool *s = context;

    for (unsigned i = 0;; i = (i + 1) % PARTS) {
        struct sherd_value *part = &s->parts[i];

        take(&s->filled);
        if (part->size == 0) return NULL;
        for (size_t at = 0; at < part->size && s->error == 0; at += STEP_BYTES) {
            s->error = -sherd_write_all(s->fd, (const uint8_t *)part->data + at,
                                        MIN(part->size - at, STEP_BYTES));
            s->has_progressed = true;
        }
        sherd_value_fini(part);
        sem_post(&s->empty);
    }
}

static void free_spool(struct cli_spool *s)
{
    sem_destroy(&s->filled);
    sem_destroy(&s->empty);
    free(s);
}

int cli_spool_open(int fd, struct cli_spool **out)
{
    struct cli_spool *s = malloc(sizeof(*s));
    int rc;

    if (s == NULL) return -ENOMEM;
    s->fd = fd;
    s->next = 0;
    atomic_init(&s->error, 0);
    atomic_init(&s->has_progressed, false);
    sem_init(&s->filled, 0, 0);
    sem_init(&s->empty, 0, PARTS);
    rc = -pthread_create(&s->thread, NULL, write_parts, s);
    if (rc < 0)
        free_spool(s);
    else
        *out = s;
    return rc;
}

bool cli_spool_await_progress(struct cli_spool *s)
{
    do {
        struct timespec until;

        clock_gettime(CLOCK_REALTIME, &until);
        until.tv_sec++;
        if (sem_timedwait(&s->empty, &until) == 0) {
            sem_post(&s->empty);
            return false;
        }
    } while (!atomic_exchange(&s->has_progressed, false));
    return true;
}

bool cli_spool_put(struct cli_spool *s, struct sherd_value part)
{
    take(&s->empty);
    s->parts[s->next] = part;
    s->next = (s->next + 1) % PARTS;
    sem_post(&s->filled);
    return s->error == 0;
}

int cli_spool_close(struct cli_spool *s)
{
    int rc;

    cli_spool_put(s, (struct sherd_value){0});
    pthread_join(s->thread, NULL);
    rc = -s->error;
    free_spool(s);
    return rc;
}
