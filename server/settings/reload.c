#include "server/settings/reload.h"

#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/base/log.h"
#include "server/settings/restart.h"

enum { ERROR_SIZE = 2 * SHERD_CONF_PATH_BYTES_MAX, STACK_BYTES = 512 << 10 };

static struct {
    const struct sherd_arguments *arguments;
    const struct sherd_conf *started; /* NULL: not running */
    pthread_t thread;
    sem_t wake;
    atomic_bool stops;
    _Atomic uint64_t count;
    pthread_mutex_t lock;
    struct sherd_conf latest; /* under the lock; valid once the count is above 0 */
} reload = {.lock = PTHREAD_MUTEX_INITIALIZER};

static void on_hangup(int signal_number)
{
    int saved = errno;

    (void)signal_number;
    sem_post(&reload.wake);
    errno = saved;
}

static const char *path_of_file(void)
{
    const char *path = sherd_arguments_value(reload.arguments, "config");

    return path ? path : "the environment";
}

static int copy_nodes(const struct sherd_conf *from, struct sherd_conf *to)
{
    struct sherd_conf_node *nodes = calloc(from->node_count, sizeof(*nodes));

    if (!nodes) return -ENOMEM;
    to->nodes = memcpy(nodes, from->nodes, from->node_count * sizeof(*nodes));
    to->node_count = from->node_count;
    return 0;
}

/* What the cluster has told a server that joined it is in no file. */
static int keep_joined(const struct sherd_conf *started, struct sherd_conf *out)
{
    free(out->nodes);
    out->nodes = NULL;
    out->has_joined = true;
    out->self = started->self;
    return copy_nodes(started, out);
}

/* The flags of the command line are no part of the file. */
static int read_file(struct sherd_conf *out)
{
    const struct sherd_conf *started = reload.started;
    struct sherd_conf_source source = {.path = sherd_arguments_value(reload.arguments, "config"),
                                       .is_partial = started->has_joined};
    char error[ERROR_SIZE];

    *out = (struct sherd_conf){0};

    int rc = sherd_arguments_load_quietly(reload.arguments, source, out, error, sizeof(error));
    if (rc == 0) rc = sherd_conf_prepare_server(out, error, sizeof(error));
    if (rc == 0 && started->has_joined && (rc = keep_joined(started, out)) < 0)
        (void)snprintf(error, sizeof(error), "no memory left");
    if (rc == 0 && (strcmp(out->cluster, started->cluster) != 0 || out->self != started->self)) {
        (void)snprintf(error, sizeof(error), "%s: `cluster` or `self` is not what this server is",
                       path_of_file());
        rc = -EINVAL;
    }
    if (rc < 0) {
        log_error("reload: %s; nothing changes", error);
        sherd_conf_fini(out);
        return rc;
    }
    out->is_store_lost = started->is_store_lost;
    out->is_keeper_lost = started->is_keeper_lost;
    out->accepts_old_store = started->accepts_old_store;
    return 0;
}

static void reread(void)
{
    struct sherd_conf conf;
    char names[ERROR_SIZE];

    if (read_file(&conf) < 0) return;
    if (sherd_restart_list_changes(reload.started, &conf, names, sizeof(names)))
        log_warn("reload: these changes need a restart: %s", names);
    pthread_mutex_lock(&reload.lock);
    sherd_conf_fini(&reload.latest);
    reload.latest = conf;
    atomic_fetch_add(&reload.count, 1);
    pthread_mutex_unlock(&reload.lock);
    log_info("reload: read %s", path_of_file());
}

static void *run(void *unused)
{
    (void)unused;
    for (;;) {
        if (sem_wait(&reload.wake) != 0) continue;
        if (atomic_load(&reload.stops)) return NULL;
        reread();
    }
}

int sherd_reload_start(const struct sherd_arguments *arguments, const struct sherd_conf *conf)
{
    struct sigaction action = {.sa_handler = on_hangup, .sa_flags = SA_RESTART};
    pthread_attr_t attributes;

    reload.arguments = arguments;
    reload.started = conf;
    atomic_store(&reload.stops, false);
    sem_init(&reload.wake, 0, 0);
    pthread_attr_init(&attributes);
    pthread_attr_setstacksize(&attributes, STACK_BYTES);

    int rc = pthread_create(&reload.thread, &attributes, run, NULL);
    pthread_attr_destroy(&attributes);
    if (rc != 0) {
        log_error("too few threads can be started (ulimit -u, -v)");
        reload.started = NULL;
        return -rc;
    }
    sigaction(SIGHUP, &action, NULL);
    return 0;
}

void sherd_reload_stop(void)
{
    if (!reload.started) return;
    (void)signal(SIGHUP, SIG_IGN);
    atomic_store(&reload.stops, true);
    sem_post(&reload.wake);
    pthread_join(reload.thread, NULL);
    sherd_conf_fini(&reload.latest);
    atomic_store(&reload.count, 0);
    reload.started = NULL;
}

uint64_t sherd_reload_count(void) { return atomic_load(&reload.count); }

/* The caller holds the lock. */
static const struct sherd_conf *newest(void)
{
    return sherd_reload_count() > 0 ? &reload.latest : reload.started;
}

int sherd_reload_copy(struct sherd_conf *out)
{
    if (!reload.started) return -ENOENT;
    pthread_mutex_lock(&reload.lock);

    struct sherd_conf copy = *newest();
    int rc = copy_nodes(newest(), &copy);

    if (rc == 0) *out = copy;
    pthread_mutex_unlock(&reload.lock);
    return rc;
}

int sherd_reload_read(struct sherd_conf *out)
{
    return reload.started && read_file(out) == 0 ? 0 : sherd_reload_copy(out);
}

bool sherd_reload_settings(struct sherd_settings *out)
{
    if (!reload.started) return false;
    pthread_mutex_lock(&reload.lock);
    *out = newest()->settings;
    pthread_mutex_unlock(&reload.lock);
    return true;
}
