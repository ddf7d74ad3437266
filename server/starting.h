/* starting.h - a thread that tells the keeper that this node and the service manager that this node
 * is still opening its store, or saving its memory.
 *
 * That takes as long as the store is large, and a node that was silent for `vacate_after` would
 * have to erase it (PROTOCOL 7.7). Nothing is said while the thread that opens it uses no processor
 * time, as when the disk hangs. */
#ifndef SHERD_SERVER_STARTING_H
#define SHERD_SERVER_STARTING_H

#include <pthread.h>
#include <time.h>

#include "client/base/conf.h"
#include "client/base/keys.h"
#include "server/common/keeper_post.h"

struct sherd_starting {
    const struct sherd_conf *conf;
    const struct sherd_keys *keys; /* NULL in a cluster without keys */
    struct sherd_keeper_post *post;
    void *zmq_context;
    const char *task;
    uint64_t id;
    clockid_t work; /* processor time of the thread that opens the store */
    int over;       /* an eventfd */
    pthread_t thread;
};

/* By the thread that is about to do `task`, such as "opening the store". 0, or negative errno,
 * logged: then there is nothing to end. */
int sherd_starting_begin(struct sherd_starting *s, const struct sherd_conf *conf,
                         const struct sherd_keys *keys, struct sherd_keeper_post *post,
                         void *zmq_context, const char *task);
void sherd_starting_end(struct sherd_starting *s);

#endif
