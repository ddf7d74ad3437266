#include "client/gateway/monitor.h"

#include <errno.h>
#include <stdlib.h>

#include "client/base/log.h"
#include "client/gateway/core/users.h"
#include "client/gateway/search/search.h"
#include "client/metrics/listener.h"

enum { STUCK_MS = 60000 }; /* far above the longest script, so that load causes no restart */

struct gateway_monitor {
    struct gateway *gateway;
    /* The poll for the list of users tells whether the cluster is reached. A gateway without users
     * polls only for that. */
    struct gateway_users *own_users;
    struct sherd_metrics_listener *listener;
    _Atomic enum gateway_phase phase;
};

static void collect(void *context, struct sherd_metrics *out)
{
    const struct gateway *gateway = ((struct gateway_monitor *)context)->gateway;
    const struct gateway_counters *c = &gateway->counters;

    gateway_meters_report(gateway->meters, out);
    if (gateway->search) search_report(gateway->search, out);
    sherd_metrics_add(out, SHERD_METRIC_GATEWAY_CLUSTER_REQUESTS, NULL, c->requests);
    sherd_metrics_add(out, SHERD_METRIC_GATEWAY_HITS, NULL, c->hits);
    sherd_metrics_add(out, SHERD_METRIC_GATEWAY_MISSES, NULL, c->misses);
    sherd_metrics_add(out, SHERD_METRIC_GATEWAY_WRITES, NULL, c->writes);
    sherd_metrics_add(out, SHERD_METRIC_GATEWAY_FAILURES, NULL, c->failures);
    sherd_metrics_add(out, SHERD_METRIC_GATEWAY_CONNECTIONS, NULL, c->connections);
    sherd_metrics_add(out, SHERD_METRIC_GATEWAY_ACCEPTED, NULL, c->connections_total);
    sherd_metrics_add(out, SHERD_METRIC_GATEWAY_REFUSALS, SHERD_LABELS("connection_limit"),
                      c->refused_connections);
    sherd_metrics_add(out, SHERD_METRIC_GATEWAY_REFUSALS, SHERD_LABELS("other_limit"),
                      c->closed_for_limit);
    sherd_metrics_add(out, SHERD_METRIC_GATEWAY_BUFFERED_BYTES, NULL, c->buffered_bytes);
    sherd_metrics_add(out, SHERD_METRIC_GATEWAY_REFUSALS, SHERD_LABELS("access"),
                      gateway_users_count_refusals());
}

static struct sherd_health check_live(const struct gateway *gateway)
{
    uint64_t now_ms = gateway_now_ms();

    if (now_ms > STUCK_MS && gateway_meters_are_stuck(gateway->meters, now_ms - STUCK_MS))
        return (struct sherd_health){false, "A thread has been stuck for more than a minute."};
    return (struct sherd_health){true, "All threads are running."};
}

static struct sherd_health check(void *context, enum sherd_probe probe)
{
    const struct gateway_monitor *monitor = context;
    const struct gateway *gateway = monitor->gateway;
    enum gateway_phase phase = monitor->phase;

    if (probe == SHERD_PROBE_LIVE) return check_live(gateway);
    if (phase == GATEWAY_STARTING) return (struct sherd_health){false, "The gateway is starting."};
    if (probe == SHERD_PROBE_STARTED)
        return (struct sherd_health){true, "The gateway has started."};
    if (phase == GATEWAY_DRAINING) return (struct sherd_health){false, "The gateway is stopping."};
    if (!gateway_users_are_current(gateway->users ? gateway->users : monitor->own_users))
        return (struct sherd_health){
            false, "The cluster does not answer, or refuses the gateway's credential."};
    return (struct sherd_health){true, "The gateway reaches the cluster."};
}

static int start(struct gateway_monitor *monitor, const struct sherd_conf_metrics *settings)
{
    struct gateway *gateway = monitor->gateway;
    const struct sherd_metrics_listener_config config = {.address = settings->address,
                                                         .port = settings->port,
                                                         .program = "sherd-gateway",
                                                         .version = SHERD_VERSION_TEXT,
                                                         .collect = collect,
                                                         .check = check,
                                                         .context = monitor};
    int rc = gateway->users ? 0 : gateway_users_start(gateway, &monitor->own_users);

    return rc < 0 ? rc : sherd_metrics_listener_open(&config, &monitor->listener);
}

int gateway_monitor_open(struct gateway *gateway, const struct sherd_conf_metrics *settings,
                         struct gateway_monitor **out)
{
    *out = NULL;
    if (settings->port == 0) return 0;

    struct gateway_monitor *monitor = calloc(1, sizeof(*monitor));
    if (monitor) gateway->meters = gateway_meters_new(gateway->threads);
    if (!monitor || !gateway->meters) {
        log_error("there is no memory for the metrics");
        free(monitor);
        return -ENOMEM;
    }
    monitor->gateway = gateway;

    int rc = start(monitor, settings);
    if (rc < 0)
        gateway_monitor_close(monitor);
    else
        *out = monitor;
    return rc;
}

void gateway_monitor_set_phase(struct gateway_monitor *monitor, enum gateway_phase phase)
{
    if (monitor) monitor->phase = phase;
}

void gateway_monitor_close(struct gateway_monitor *monitor)
{
    if (!monitor) return;
    sherd_metrics_listener_close(monitor->listener);
    gateway_users_stop(monitor->own_users);
    gateway_meters_free(monitor->gateway->meters);
    monitor->gateway->meters = NULL;
    free(monitor);
}
