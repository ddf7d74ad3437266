#include "client/base/host.h"

#include <errno.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/param.h>
#include <unistd.h>
#include <zmq.h>

enum {
    /* ZeroMQ takes three mailboxes and two epolls. The rest is for the clients that were opened
     * just before, and are connecting. */
    DESCRIPTORS = 5 + 16,
    /* ZeroMQ's reaper, and two spare: a joined thread counts against the limit a moment longer. */
    OTHER_THREADS = 1 + 2,
    IO_THREADS_MAX = 4, /* each encrypts about a gigabyte a second */
    LOCK_AGAIN_US = 500, /* an open takes some milliseconds */
};

/* The process in which a thread holds the lock; 0: none. Not a mutex, which a child would inherit
 * locked, and without the thread. */
static _Atomic pid_t holder;
static int cancel_state; /* of who holds it */

void sherd_host_lock(void)
{
    pid_t self = getpid();
    int before;

    pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &before);
    while (atomic_exchange(&holder, self) == self)
        usleep(LOCK_AGAIN_US);
    cancel_state = before;
}

void sherd_host_unlock(void)
{
    int before = cancel_state;

    atomic_store(&holder, 0);
    pthread_setcancelstate(before, NULL);
}

bool sherd_host_has_descriptors(void)
{
    int taken[DESCRIPTORS], count = 0;

    while (count < DESCRIPTORS && (taken[count] = eventfd(0, EFD_CLOEXEC)) >= 0)
        count++;
    for (int i = 0; i < count; i++)
        close(taken[i]);
    return count == DESCRIPTORS;
}

int sherd_host_start_thread(pthread_t *out, void *(*run)(void *), void *argument)
{
    sigset_t all, before;
    int rc;

    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    rc = pthread_create(out, NULL, run, argument);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return rc == 0 ? 0 : -EAGAIN;
}

static void *pass_gate(void *gate)
{
    pthread_mutex_lock(gate);
    pthread_mutex_unlock(gate);
    return NULL;
}

static bool has_threads(int wanted)
{
    pthread_mutex_t gate = PTHREAD_MUTEX_INITIALIZER; /* all are to be there at once */
    pthread_t threads[OTHER_THREADS + IO_THREADS_MAX];
    int count = 0;

    pthread_mutex_lock(&gate);
    while (count < wanted && sherd_host_start_thread(&threads[count], pass_gate, &gate) == 0)
        count++;
    pthread_mutex_unlock(&gate);
    for (int i = 0; i < count; i++)
        pthread_join(threads[i], NULL);
    return count == wanted;
}

int sherd_host_new_context(unsigned processors, void **out)
{
    int io_threads = (int)MIN(MAX(processors / 2, 1), IO_THREADS_MAX);

    if (!has_threads(OTHER_THREADS + io_threads)) return -EAGAIN;
    if (!sherd_host_has_descriptors()) return -EMFILE;
    *out = zmq_ctx_new();
    if (*out) zmq_ctx_set(*out, ZMQ_IO_THREADS, io_threads);
    return *out ? 0 : -ENOMEM;
}
