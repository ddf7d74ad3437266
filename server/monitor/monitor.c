#include "server/monitor/monitor.h"

#include <errno.h>
#include <pthread.h>
#include <time.h>

#include "client/base/clock.h"
#include "client/base/log.h"
#include "server/monitor/health.h"
#include "server/monitor/samples.h"

/* Health probes wait behind a scrape, and orchestrators give them a second by default. */
enum { ANSWER_US_MAX = 400000, LOOK_NS = 5000000 };

/* A thread that does not answer in time is shown with its last statistics. */
struct source {
    struct sherd_bulletin *bulletin; /* NULL: the thread does not run */
    json_t *stats;
};

struct sherd_monitor {
    struct sherd_metrics_listener *listener;
    int self;
    pthread_mutex_t lock; /* for the members below; only attach and detach compete for it */
    struct sherd_vitals vitals;
    struct source node, keeper;
};

static void ask(const struct source *source)
{
    if (source->bulletin) sherd_bulletin_ask(source->bulletin);
}

static void receive(struct source *source, uint64_t until_us)
{
    char *text;

    if (!source->bulletin) return;
    while (sherd_bulletin_is_wanted(source->bulletin) && sherd_clock_now_us() < until_us)
        nanosleep(&(struct timespec){.tv_nsec = LOOK_NS}, NULL);
    text = sherd_bulletin_take(source->bulletin);
    if (!text) return;
    json_decref(source->stats);
    source->stats = json_loads(text, JSON_ALLOW_NUL, NULL);
    free(text);
}

static void add_background(struct sherd_metrics *m, const struct sherd_vitals *v)
{
    uint64_t now_ms = sherd_clock_now_us() / 1000;

    sherd_metrics_add(m, SHERD_METRIC_PARTITIONS_DEGRADED, NULL, v->progress->degraded);
    sherd_metrics_add(m, SHERD_METRIC_PARTITIONS_LOST, NULL, v->progress->lost);
    sherd_metrics_add(m, SHERD_METRIC_KEEPER_REACHABLE, NULL,
                      sherd_progress_is_recent(v->progress->keeper_heard_ms, now_ms));
    if (!v->signals->has_clock_offset) return;
    int64_t cluster_ms = (int64_t)now_ms + v->signals->clock_offset_ms;

    sherd_metrics_add_real(m, SHERD_METRIC_CLOCK_SKEW, NULL,
                           (double)((int64_t)sherd_clock_wall_ms_now() - cluster_ms) / 1000);
}

/* Returns whether this server is the keeper. */
static bool add_lease(struct sherd_metrics *m, const struct sherd_monitor *monitor)
{
    struct sherd_keeper_news news;
    bool is_keeper;

    sherd_keeper_post_get(&monitor->vitals.signals->keeper, &news);
    is_keeper = news.term != 0 && news.node == monitor->self && news.endpoint[0] != '\0';
    sherd_metrics_add(m, SHERD_METRIC_IS_KEEPER, NULL, is_keeper);
    sherd_metrics_add(m, SHERD_METRIC_KEEPER_CHANGES, NULL,
                      monitor->vitals.progress->keeper_changes);
    if (news.backend != SHERD_BACKEND_NONE)
        sherd_metrics_add(m, SHERD_METRIC_LEASE_REACHABLE,
                          SHERD_LABELS(news.backend == SHERD_BACKEND_ETCD ? "etcd" : "folder"),
                          news.problem[0] == '\0');
    return is_keeper;
}

/* The numbers of a keeper that was deposed must not be repeated. */
static void drop_stats(struct source *source)
{
    json_decref(source->stats);
    source->stats = NULL;
    if (source->bulletin) sherd_bulletin_post(source->bulletin, NULL);
}

static void collect(void *context, struct sherd_metrics *out)
{
    struct sherd_monitor *monitor = context;
    uint64_t until_us = sherd_clock_now_us() + ANSWER_US_MAX;

    pthread_mutex_lock(&monitor->lock);
    ask(&monitor->node);
    if (monitor->vitals.signals && add_lease(out, monitor)) {
        ask(&monitor->keeper);
        receive(&monitor->keeper, until_us);
    } else {
        drop_stats(&monitor->keeper);
    }
    receive(&monitor->node, until_us);
    if (monitor->node.stats) sherd_samples_of_node(out, monitor->node.stats);
    if (monitor->keeper.stats) sherd_samples_of_keeper(out, monitor->keeper.stats);
    if (monitor->vitals.progress) add_background(out, &monitor->vitals);
    pthread_mutex_unlock(&monitor->lock);
}

static struct sherd_health check(void *context, enum sherd_probe probe)
{
    struct sherd_monitor *monitor = context;
    struct sherd_health health;

    pthread_mutex_lock(&monitor->lock);
    health = sherd_health_check(&monitor->vitals, probe);
    pthread_mutex_unlock(&monitor->lock);
    return health;
}

int sherd_monitor_open(const struct sherd_conf *conf, const char *version,
                       struct sherd_monitor **out)
{
    struct sherd_metrics_listener_config config = {.address = conf->metrics.address,
                                                   .port = conf->metrics.port,
                                                   .program = "sherd-server",
                                                   .version = version,
                                                   .collect = collect,
                                                   .check = check};
    struct sherd_monitor *monitor;
    int rc;

    *out = NULL;
    if (config.port == 0) return 0;
    config.context = monitor = calloc(1, sizeof(*monitor));
    if (!monitor) {
        log_error("no memory left");
        return -ENOMEM;
    }
    monitor->self = conf->self;
    pthread_mutex_init(&monitor->lock, NULL);
    rc = sherd_metrics_listener_open(&config, &monitor->listener);
    if (rc < 0)
        sherd_monitor_close(monitor);
    else
        *out = monitor;
    return rc;
}

void sherd_monitor_close(struct sherd_monitor *monitor)
{
    if (!monitor) return;
    sherd_metrics_listener_close(monitor->listener);
    pthread_mutex_destroy(&monitor->lock);
    free(monitor);
}

void sherd_monitor_attach(struct sherd_monitor *monitor, const struct sherd_progress *progress,
                          struct sherd_signals *signals, struct sherd_bulletin *keeper)
{
    if (!monitor) return;
    pthread_mutex_lock(&monitor->lock);
    monitor->vitals = (struct sherd_vitals){true, progress, signals};
    monitor->node.bulletin = &signals->stats;
    monitor->keeper.bulletin = keeper;
    pthread_mutex_unlock(&monitor->lock);
}

static void forget(struct source *source)
{
    drop_stats(source);
    source->bulletin = NULL;
}

void sherd_monitor_detach(struct sherd_monitor *monitor)
{
    if (!monitor) return;
    pthread_mutex_lock(&monitor->lock);
    monitor->vitals = (struct sherd_vitals){.has_started = monitor->vitals.has_started};
    forget(&monitor->node);
    forget(&monitor->keeper);
    pthread_mutex_unlock(&monitor->lock);
}
