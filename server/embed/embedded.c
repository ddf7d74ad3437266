/* embedded.c - runs server/lifecycle.h in a thread, for the program that has linked libsherd-node.
 */
#include <errno.h>
#include <pthread.h>
#include <sherd/embedded.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/base/host.h"
#include "client/base/log.h"
#include "server/common/guest.h"
#include "server/embed/configure.h"
#include "server/join.h"
#include "server/lifecycle.h"
#include "server/security.h"

struct sherd_embedded {
    struct sherd_conf conf;
    struct sherd_credential credential;
    struct sherd_lifecycle lifecycle;
    char *seeds; /* NULL: it does not join */
    pthread_t thread;
    atomic_bool stop;
    int result; /* of the thread */

    pthread_mutex_t lock;
    pthread_cond_t changed;
    int state; /* as sherd_embedded_await() returns it; under the lock */
};

/* The log and czmq's authenticator exist once in a process. */
static atomic_flag has_node = ATOMIC_FLAG_INIT;

static void set_state(struct sherd_embedded *node, int state)
{
    pthread_mutex_lock(&node->lock);
    node->state = state;
    pthread_cond_broadcast(&node->changed);
    pthread_mutex_unlock(&node->lock);
}

static void on_ready(void *context) { set_state(context, 0); }

static int join(struct sherd_embedded *node)
{
    const struct sherd_conf_node *own = &node->conf.nodes[0];
    const struct sherd_join request = {
        .seeds = node->seeds, .has_zone = own->zone[0] != '\0', .has_weight = own->weight != 1};

    return sherd_join(&request, &node->conf, node->lifecycle.access.credential, &node->stop);
}

static void *run(void *context)
{
    struct sherd_embedded *node = context;
    int rc = node->seeds ? join(node) : 0;

    if (rc == 0) rc = sherd_lifecycle_run(&node->lifecycle);
    node->result = rc == -ECANCELED ? 0 : rc;
    set_state(node, node->result < 0 ? node->result : -ESHUTDOWN);
    return NULL;
}

static struct sherd_embedded *new_node(const struct sherd_embedded_options *options)
{
    struct sherd_embedded *node = calloc(1, sizeof(*node));

    if (!node || (options->join && !(node->seeds = strdup(options->join)))) {
        free(node);
        return NULL;
    }
    node->lifecycle.conf = &node->conf;
    node->lifecycle.version = SHERD_VERSION;
    node->lifecycle.init = options->init;
    node->lifecycle.stop = &node->stop;
    node->lifecycle.on_ready = on_ready;
    node->lifecycle.context = node;
    node->state = -EINPROGRESS;
    pthread_mutex_init(&node->lock, NULL);
    pthread_cond_init(&node->changed, NULL);
    return node;
}

static void free_node(struct sherd_embedded *node)
{
    pthread_cond_destroy(&node->changed);
    pthread_mutex_destroy(&node->lock);
    sherd_credential_fini(&node->credential);
    sherd_conf_fini(&node->conf);
    free(node->seeds);
    free(node);
}

static int launch(struct sherd_embedded *node, const struct sherd_embedded_options *options,
                  char *error, size_t error_size)
{
    int rc = sherd_embed_configure(options, &node->conf, error, error_size);

    if (rc == 0) rc = sherd_security_check(&node->conf, true, &node->credential, error, error_size);
    if (rc < 0) return rc;
    if (node->credential.is_node) node->lifecycle.access.credential = &node->credential;
    sherd_guest_declare();
    log_init("sherd-node", SHERD_LOG_INFO);
    log_configure((int)node->conf.log_level, node->conf.is_log_json);
    /* It blocks all signals, and so does every thread that it starts. */
    rc = sherd_host_start_thread(&node->thread, run, node);
    if (rc < 0) (void)snprintf(error, error_size, "no thread can be started (ulimit -u, -v)");
    return rc;
}

int sherd_embedded_start(const struct sherd_embedded_options *options, struct sherd_embedded **out,
                         char *error, size_t error_size)
{
    char unread[1];

    *out = NULL;
    if (!error || error_size == 0) {
        error = unread;
        error_size = sizeof(unread);
    }
    error[0] = '\0';
    if (atomic_flag_test_and_set(&has_node)) {
        (void)snprintf(error, error_size, "this process has a node already");
        return -EBUSY;
    }

    struct sherd_embedded *node = new_node(options);
    int rc = node ? launch(node, options, error, error_size) : -ENOMEM;

    if (rc == 0) {
        *out = node;
        return 0;
    }
    if (node)
        free_node(node);
    else
        (void)snprintf(error, error_size, "no memory left");
    atomic_flag_clear(&has_node);
    return rc;
}

static struct timespec deadline_in(int timeout_ms)
{
    enum { NS_A_SECOND = 1000000000, NS_A_MS = 1000000 };
    struct timespec at;

    clock_gettime(CLOCK_MONOTONIC, &at);

    int64_t ns = at.tv_nsec + (int64_t)timeout_ms * NS_A_MS;
    return (struct timespec){.tv_sec = at.tv_sec + ns / NS_A_SECOND, .tv_nsec = ns % NS_A_SECOND};
}

int sherd_embedded_await(struct sherd_embedded *node, int timeout_ms)
{
    const struct timespec deadline = deadline_in(timeout_ms);
    int rc = 0;

    pthread_mutex_lock(&node->lock);
    while (rc == 0 && node->state == -EINPROGRESS)
        rc = timeout_ms < 0
                 ? pthread_cond_wait(&node->changed, &node->lock)
                 : pthread_cond_clockwait(&node->changed, &node->lock, CLOCK_MONOTONIC, &deadline);
    rc = node->state;
    pthread_mutex_unlock(&node->lock);
    return rc;
}

int sherd_embedded_stop(struct sherd_embedded *node)
{
    if (!node) return 0;
    node->stop = true;
    pthread_join(node->thread, NULL);

    int rc = node->result;
    free_node(node);
    atomic_flag_clear(&has_node);
    return rc;
}
