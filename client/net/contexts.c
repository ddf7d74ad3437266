#include "client/net/contexts.h"

#include <errno.h>
#include <pthread.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>
#include <zmq.h>

#include "client/base/host.h"

enum { SOCKETS_MAX = 8192 }; /* of one context; a client has three */

static struct shared {
    void *context;
    unsigned users;
} all[SHERD_CONTEXTS_MAX];
static pid_t owner; /* the process in which their threads run */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static struct shared *least_used(void)
{
    long processors = sherd_host_processors();
    struct shared *least = &all[0];

    for (long i = 1; i < MIN(processors, SHERD_CONTEXTS_MAX); i++)
        if (all[i].users < least->users) least = &all[i];
    return least;
}

static int acquire(void **out)
{
    struct shared *s;

    if (owner != getpid()) memset(all, 0, sizeof(all));
    owner = getpid();
    s = least_used();
    if (s->users == 0) {
        int rc = sherd_host_new_context(s == all ? sherd_host_processors() : 1, &s->context);

        if (rc < 0) return rc;
        zmq_ctx_set(s->context, ZMQ_MAX_SOCKETS, SOCKETS_MAX);
    } else if (!sherd_host_has_descriptors()) {
        return -EMFILE;
    }
    s->users++;
    *out = s->context;
    return 0;
}

int sherd_contexts_acquire(void **out)
{
    int rc;

    pthread_mutex_lock(&lock);
    rc = acquire(out);
    pthread_mutex_unlock(&lock);
    return rc;
}

void sherd_contexts_release(void *context)
{
    bool is_last = false;

    pthread_mutex_lock(&lock);
    for (struct shared *s = all; s < all + SHERD_CONTEXTS_MAX; s++)
        if (s->users > 0 && s->context == context) is_last = --s->users == 0;
    pthread_mutex_unlock(&lock);
    while (is_last && zmq_ctx_term(context) < 0 &&
           errno == EINTR) /* by a handler of the caller's */
        continue;
}
