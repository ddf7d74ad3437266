/* sherd-gateway: opens the listeners, starts the threads, and waits for a signal to stop. */
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#include "client/base/heap.h"
#include "client/base/log.h"
#include "client/daemon/notify.h"
#include "client/gateway/core/bulk.h"
#include "client/gateway/monitor.h"
#include "client/gateway/options.h"
#include "client/gateway/s3/expirer.h"
#include "client/gateway/s3/s3.h"
#include "client/gateway/s3/store/hashers.h"
#include "client/gateway/search/search.h"
#include "client/gateway/security.h"
#include "client/gateway/worker.h"

enum {
    DESCRIPTORS_SPARE = 320,   /* for the listeners, and the clients of other threads */
    DESCRIPTORS_A_THREAD = 96, /* for its clients of the cluster */
};

/* Clients must not be able to take the descriptors that the gateway needs to reach the cluster. */
static void fit_descriptors(struct gateway *gateway)
{
    rlim_t own =
        DESCRIPTORS_SPARE + (rlim_t)DESCRIPTORS_A_THREAD * (gateway->threads + gateway->helpers);
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) < 0) return;
    limit.rlim_cur = limit.rlim_max;
    if (setrlimit(RLIMIT_NOFILE, &limit) < 0 || limit.rlim_cur >= own + gateway->connections_max)
        return;
    if (limit.rlim_cur <= own)
        log_fatal(SHERD_EXIT_ENVIRONMENT,
                  "more than %lu file descriptors are needed; see 'ulimit -n'", (unsigned long)own);
    gateway->connections_max = (unsigned)(limit.rlim_cur - own);
    log_warn("the limit of file descriptors (ulimit -n) allows only %u connections",
             gateway->connections_max);
}

/* S3 needs a signature even where the other protocols need no sign-in. */
static bool may_be_exposed(const struct gateway *gateway, const struct gateway_protocol *protocol)
{
    return gateway->is_exposed || (protocol == &s3_protocol && gateway->tls);
}

/* Returns whether all threads started, and finished their requests. */
static bool serve(struct gateway *gateway, struct gateway_endpoint *endpoints, size_t count,
                  struct gateway_mqtt *mqtt, struct gateway_monitor *monitor,
                  const sigset_t *signals)
{
    struct gateway_worker *workers[GATEWAY_THREADS_MAX];
    unsigned started = 0;
    int signal_number = 0;

    while (started < gateway->threads &&
           gateway_worker_start(gateway, endpoints, count, started == 0 ? mqtt : NULL,
                                &workers[started]) == 0)
        started++;

    bool is_clean = started == gateway->threads;
    if (is_clean) {
        gateway_monitor_set_phase(monitor, GATEWAY_SERVING);
        for (size_t i = 0; i < count; i++)
            printf("%s %s\n", endpoints[i].protocol->name, endpoints[i].listener.address);
        (void)fflush(stdout);
        sherd_notify_ready("serving clients");
        while (sigwait(signals, &signal_number) == 0 && signal_number == SIGHUP)
            gateway_security_reload(gateway);
        gateway_monitor_set_phase(monitor, GATEWAY_DRAINING);
        log_info("stopping");
        sherd_notify_stopping();
    }
    for (unsigned i = 0; i < started; i++)
        gateway_worker_stop(workers[i]);
    for (unsigned i = 0; i < started; i++) {
        if (gateway_worker_join(workers[i])) continue;
        log_warn("some requests were not finished within %d s", GATEWAY_DRAIN_MS / 1000);
        is_clean = false;
    }
    return is_clean;
}

static bool start_search(struct gateway *gateway)
{
    gateway->search = search_start(&gateway->cluster, &gateway->search_settings);
    return gateway->search != NULL;
}

/* Returns the expirer, or NULL. */
static struct s3_expirer *start_s3(struct gateway *gateway)
{
    gateway->hashers = s3_hashers_start(gateway->helpers);
    return gateway->hashers ? s3_expirer_start(gateway) : NULL;
}

int main(int argc, char **argv)
{
    static struct gateway_options options;
    struct gateway_endpoint endpoints[GATEWAY_ADDRESSES_MAX];
    struct gateway_monitor *monitor = NULL;
    struct s3_expirer *expirer = NULL;
    struct gateway_mqtt *mqtt = NULL;
    size_t count = 0;
    sigset_t signals;

    gateway_options_parse(&options, argc, argv);
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGHUP);
    pthread_sigmask(SIG_BLOCK, &signals, NULL);
    (void)signal(SIGPIPE, SIG_IGN);
    sherd_heap_keep_freed_memory();
    fit_descriptors(&options.gateway);
    options.gateway.started_ms = gateway_now_ms();
    if (!gateway_security_start(&options) ||
        (options.needs_search && !start_search(&options.gateway)) ||
        gateway_monitor_open(&options.gateway, &options.metrics, &monitor) < 0)
        _exit(SHERD_EXIT_ENVIRONMENT);
    if (options.gateway.helpers > 0) {
        options.gateway.bulk = gateway_bulk_start(&options.gateway, options.gateway.helpers);
        if (!options.gateway.bulk) _exit(SHERD_EXIT_ENVIRONMENT);
    }
    if (options.needs_access_keys && (expirer = start_s3(&options.gateway)) == NULL)
        _exit(SHERD_EXIT_ENVIRONMENT);
    if (options.needs_mqtt && (mqtt = gateway_mqtt_start(&options.gateway, &options.mqtt)) == NULL)
        _exit(SHERD_EXIT_ENVIRONMENT);
    for (; count < options.address_count; count++) {
        endpoints[count].protocol = options.addresses[count].protocol;
        if (gateway_listener_open(&endpoints[count].listener, options.addresses[count].text,
                                  may_be_exposed(&options.gateway, endpoints[count].protocol)) < 0)
            break;
    }

    bool is_clean = count == options.address_count &&
                    serve(&options.gateway, endpoints, count, mqtt, monitor, &signals);
    while (count > 0)
        gateway_listener_close(&endpoints[--count].listener);
    if (!is_clean) _exit(SHERD_EXIT_ENVIRONMENT); /* unfinished requests still hold their memory */

    bool has_mqtt_stopped = gateway_mqtt_stop(mqtt);
    s3_expirer_stop(expirer);
    s3_hashers_stop(options.gateway.hashers);
    gateway_bulk_stop(options.gateway.bulk);
    gateway_monitor_close(monitor);
    search_stop(options.gateway.search);
    gateway_security_stop(&options.gateway);
    if (!has_mqtt_stopped) _exit(EXIT_SUCCESS);
    return EXIT_SUCCESS;
}
