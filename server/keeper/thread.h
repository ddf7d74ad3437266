/* thread.h - starts a thread that takes no signals, which are for the main thread. */
#ifndef SHERD_SERVER_KEEPER_THREAD_H
#define SHERD_SERVER_KEEPER_THREAD_H

#include <pthread.h>
#include <signal.h>
#include <string.h>

#include "client/base/log.h"

/* Returns 0, or a negative errno, logged. */
static inline int sherd_keeper_thread_start(pthread_t *thread, void *(*run)(void *), void *context)
{
    sigset_t all, before;

    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);

    int rc = pthread_create(thread, NULL, run, context);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (rc != 0) log_error("keeper: no thread: %s", strerror(rc));
    return -rc;
}

#endif
