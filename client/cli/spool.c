#include "client/cli/spool.h"

#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdlib.h>

enum { PARTS = 4 }; /* one chunk of a value */

struct cli_spool {
    FILE *file;
    pthread_t thread;
    sem_t filled, empty; /* parts; the one at `next` is the caller's, and neither */
    atomic_int error;
    unsigned next;
    size_t sizes[PARTS]; /* 0: the end */
    char parts[PARTS][CLI_SPOOL_PART_BYTES];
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
        take(&s->filled);
        if (s->sizes[i] == 0) return NULL;
        if (s->error == 0 && fwrite(s->parts[i], 1, s->sizes[i], s->file) != s->sizes[i])
            s->error = errno;
        sem_post(&s->empty);
    }
}

static void free_spool(struct cli_spool *s)
{
    sem_destroy(&s->filled);
    sem_destroy(&s->empty);
    free(s);
}

int cli_spool_open(FILE *file, struct cli_spool **out)
{
    struct cli_spool *s = malloc(sizeof(*s)); /* a small value touches little of it */
    int rc;

    if (s == NULL) return -ENOMEM;
    s->file = file;
    s->next = 0;
    atomic_init(&s->error, 0);
    sem_init(&s->filled, 0, 0);
    sem_init(&s->empty, 0, PARTS - 1);
    rc = -pthread_create(&s->thread, NULL, write_parts, s);
    if (rc < 0)
        free_spool(s);
    else
        *out = s;
    return rc;
}

void *cli_spool_room(struct cli_spool *s) { return s->error == 0 ? s->parts[s->next] : NULL; }

void cli_spool_put(struct cli_spool *s, size_t size)
{
    s->sizes[s->next] = size;
    s->next = (s->next + 1) % PARTS;
    sem_post(&s->filled);
    take(&s->empty);
}

int cli_spool_close(struct cli_spool *s)
{
    int rc;

    s->sizes[s->next] = 0;
    sem_post(&s->filled);
    pthread_join(s->thread, NULL);
    rc = -s->error;
    free_spool(s);
    return rc;
}
