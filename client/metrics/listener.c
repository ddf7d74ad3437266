#include "client/metrics/listener.h"

#include <errno.h>
#include <microhttpd.h>
#include <netdb.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/base/clock.h"
#include "client/base/log.h"
#include "client/metrics/process.h"

enum {
    CONNECTIONS_MAX = 128,
    CONNECTIONS_OF_ADDRESS_MAX = 32, /* so that one host cannot lock an orchestrator out */
    CONNECTION_BYTES = 16 << 10,
    IDLE_SECONDS = 5,
    PAGE_KEPT_US_MIN = 250000,
    PAGE_KEPT_PER_COST = 20, /* making pages takes at most a twentieth of a processor */
};

struct sherd_metrics_listener {
    struct sherd_metrics_listener_config config;
    struct MHD_Daemon *daemon;
    uint64_t started_ms;       /* since 1970 */
    struct MHD_Response *page; /* the last metrics, shared by all connections that send them */
    uint64_t page_until_us;
};

/* Takes `text`, which may be NULL. Each connection serves one request, so none stays idle. */
static struct MHD_Response *new_response(char *text, const char *type)
{
    struct MHD_Response *response =
        text ? MHD_create_response_from_buffer(strlen(text), text, MHD_RESPMEM_MUST_FREE) : NULL;

    if (!response) {
        free(text);
        return NULL;
    }
    MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_TYPE, type);
    MHD_add_response_header(response, MHD_HTTP_HEADER_CACHE_CONTROL, "no-store");
    MHD_add_response_header(response, MHD_HTTP_HEADER_CONNECTION, "close");
    return response;
}

static enum MHD_Result send_sentence(struct MHD_Connection *connection, unsigned status,
                                     const char *sentence)
{
    struct MHD_Response *response;
    enum MHD_Result result;
    char *text;

    if (asprintf(&text, "%s\n", sentence) < 0) return MHD_NO;
    response = new_response(text, "text/plain; charset=utf-8");
    if (!response) return MHD_NO;
    if (status == MHD_HTTP_METHOD_NOT_ALLOWED)
        MHD_add_response_header(response, MHD_HTTP_HEADER_ALLOW, "GET, HEAD");
    result = MHD_queue_response(connection, status, response);
    MHD_destroy_response(response);
    return result;
}

static void renew_page(struct sherd_metrics_listener *l)
{
    const struct sherd_metrics_listener_config *c = &l->config;
    uint64_t used_us = sherd_clock_thread_us();
    struct sherd_metrics m = {0};

    c->collect(c->context, &m);
    sherd_metrics_add_process(&m);
    sherd_metrics_add_real(&m, SHERD_METRIC_PROCESS_START, NULL, (double)l->started_ms / 1000);
    sherd_metrics_add(&m, SHERD_METRIC_BUILD_INFO, SHERD_LABELS(c->program, c->version), 1);
    sherd_metrics_add(&m, SHERD_METRIC_READY, NULL, c->check(c->context, SHERD_PROBE_READY).is_ok);
    if (l->page) MHD_destroy_response(l->page);
    l->page = new_response(sherd_metrics_finish(&m), "text/plain; version=0.0.4; charset=utf-8");
    used_us = sherd_clock_thread_us() - used_us;
    l->page_until_us = sherd_clock_now_us() + MAX(used_us * PAGE_KEPT_PER_COST, PAGE_KEPT_US_MIN);
}

static enum MHD_Result send_metrics(struct sherd_metrics_listener *l,
                                    struct MHD_Connection *connection)
{
    if (sherd_clock_now_us() >= l->page_until_us) renew_page(l);
    if (l->page) return MHD_queue_response(connection, MHD_HTTP_OK, l->page);
    return send_sentence(connection, MHD_HTTP_SERVICE_UNAVAILABLE, "There is no memory left.");
}

/* NOLINTBEGIN(readability-*): libmicrohttpd sets the signature. */
static enum MHD_Result on_request(void *context, struct MHD_Connection *connection,
                                  const char *path, const char *method, const char *version,
                                  const char *body, size_t *body_size, void **request)
/* NOLINTEND(readability-*) */
{
    static const char *const probes[] = {[SHERD_PROBE_LIVE] = "/health/live",
                                         [SHERD_PROBE_READY] = "/health/ready",
                                         [SHERD_PROBE_STARTED] = "/health/started"};
    struct sherd_metrics_listener *l = context;

    (void)version, (void)body, (void)body_size, (void)request;
    if (strcmp(method, MHD_HTTP_METHOD_GET) != 0 && strcmp(method, MHD_HTTP_METHOD_HEAD) != 0)
        return send_sentence(connection, MHD_HTTP_METHOD_NOT_ALLOWED, "Use GET or HEAD.");
    if (strcmp(path, "/metrics") == 0) return send_metrics(l, connection);
    for (size_t i = 0; i < sizeof(probes) / sizeof(*probes); i++) {
        if (strcmp(path, probes[i]) != 0) continue;
        struct sherd_health health = l->config.check(l->config.context, (enum sherd_probe)i);

        return send_sentence(connection, health.is_ok ? MHD_HTTP_OK : MHD_HTTP_SERVICE_UNAVAILABLE,
                             health.reason);
    }
    return send_sentence(connection, MHD_HTTP_NOT_FOUND,
                         "The paths are /metrics, /health/live, /health/ready and "
                         "/health/started.");
}

/* Returns the socket, or a negative errno. */
static int listen_at(const struct addrinfo *address)
{
    int on = 1, rc;
    int fd = socket(address->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

    if (fd < 0) return -errno;
    if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) == 0 &&
        bind(fd, address->ai_addr, address->ai_addrlen) == 0 && listen(fd, CONNECTIONS_MAX) == 0)
        return fd;
    rc = -errno;
    close(fd);
    return rc;
}

/* Returns the socket, or a negative errno that has been logged. */
static int open_socket(const struct sherd_metrics_listener_config *c)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV}, *found;
    char port[16];
    int rc;

    snprintf(port, sizeof(port), "%u", c->port);
    rc = getaddrinfo(c->address, port, &hints, &found);
    if (rc != 0) {
        log_error("metrics_address %s: %s", c->address, gai_strerror(rc));
        return -EADDRNOTAVAIL;
    }
    rc = listen_at(found);
    freeaddrinfo(found);
    if (rc < 0)
        log_error("cannot listen on metrics_port %u of %s: %s", c->port, c->address, strerror(-rc));
    return rc;
}

/* The thread blocks all signals, which are for the daemon's main thread. */
static struct MHD_Daemon *start_daemon(struct sherd_metrics_listener *l, int fd)
{
    struct MHD_Daemon *daemon;
    sigset_t all, before;

    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    daemon = MHD_start_daemon(
        MHD_USE_POLL_INTERNAL_THREAD | MHD_USE_ITC, 0, NULL, NULL, on_request, l,
        MHD_OPTION_LISTEN_SOCKET, fd, MHD_OPTION_CONNECTION_LIMIT, (unsigned)CONNECTIONS_MAX,
        MHD_OPTION_PER_IP_CONNECTION_LIMIT, (unsigned)CONNECTIONS_OF_ADDRESS_MAX,
        MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)CONNECTION_BYTES, MHD_OPTION_CONNECTION_TIMEOUT,
        (unsigned)IDLE_SECONDS, MHD_OPTION_END);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return daemon;
}

int sherd_metrics_listener_open(const struct sherd_metrics_listener_config *config,
                                struct sherd_metrics_listener **out)
{
    struct sherd_metrics_listener *l;
    int fd;

    *out = NULL;
    if (config->port == 0) return 0;
    fd = open_socket(config);
    if (fd < 0) return fd;
    l = calloc(1, sizeof(*l));
    if (l) {
        l->config = *config;
        l->started_ms = sherd_clock_wall_ms_now();
        l->daemon = start_daemon(l, fd);
    }
    if (!l || !l->daemon) {
        log_error("cannot serve metrics: there is no memory or thread left");
        close(fd);
        free(l);
        return -ENOMEM;
    }
    log_info("metrics and health are served on port %u of %s", config->port, config->address);
    *out = l;
    return 0;
}

void sherd_metrics_listener_close(struct sherd_metrics_listener *listener)
{
    if (!listener) return;
    MHD_stop_daemon(listener->daemon);
    if (listener->page) MHD_destroy_response(listener->page);
    free(listener);
}
