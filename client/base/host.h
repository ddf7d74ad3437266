/* host.h - the process in which the library is a guest: its descriptors and threads. */
#ifndef SHERD_CLIENT_BASE_HOST_H
#define SHERD_CLIENT_BASE_HOST_H

#include <pthread.h>
#include <sched.h>
#include <stdbool.h>

/* One thread at a time opens a client: what it has found to be free must still be when ZeroMQ takes
 * it. Cancellation is put off until the unlock. No pthread_atfork(): its handlers would deadlock
 * with those of a program that opens clients in them, or under a lock that they take. */
void sherd_host_lock(void);
void sherd_host_unlock(void);

/* A thread in which no signal handler of the caller's runs. 0, or -EAGAIN. */
int sherd_host_start_thread(pthread_t *out, void *(*run)(void *), void *argument);

/* Whether enough descriptors are free for another client to start and to connect. */
bool sherd_host_has_descriptors(void);

/* How many this process may run on. */
static inline unsigned sherd_host_processors(void)
{
    cpu_set_t allowed;

    return sched_getaffinity(0, sizeof(allowed), &allowed) == 0 ? (unsigned)CPU_COUNT(&allowed)
                                                                : CPU_SETSIZE;
}

/* A ZeroMQ context with an I/O thread for every two `processors`, from one to four; under the
 * lock, if there are other threads. 0, -ENOMEM; -EMFILE, -EAGAIN: too
 * few descriptors, or threads, are to be had, over which libzmq would abort the process (and still
 * does, if others take them just now). */
int sherd_host_new_context(unsigned processors, void **out);

#endif
