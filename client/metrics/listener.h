/* listener.h - the HTTP listener for /metrics, /health/live, /health/ready and /health/started.
 *
 * It has one thread of its own, in which it calls the callbacks, and it answers only GET and HEAD.
 * Nobody has to sign in, so the cost of a client is bounded: connections are few and short, and a
 * page of metrics is served again until it is old enough to make another one. */
#ifndef SHERD_CLIENT_METRICS_LISTENER_H
#define SHERD_CLIENT_METRICS_LISTENER_H

#include "client/metrics/text.h"

enum sherd_probe { SHERD_PROBE_LIVE, SHERD_PROBE_READY, SHERD_PROBE_STARTED };

struct sherd_health {
    bool is_ok;         /* status 200, or else 503 */
    const char *reason; /* one sentence without a newline; it must outlive the call */
};

/* The strings and the context must outlive the listener. */
struct sherd_metrics_listener_config {
    const char *address; /* numeric, or a host name */
    unsigned port;       /* 0: there is no listener */
    const char *program, *version;

    /* Adds the daemon's own metrics. The listener adds those of SHERD_PROCESS_METRIC_MAP. */
    void (*collect)(void *context, struct sherd_metrics *out);
    struct sherd_health (*check)(void *context, enum sherd_probe probe);
    void *context;
};

struct sherd_metrics_listener;

/* Returns 0, or a negative errno that has been logged. With port 0, *out is NULL. */
int sherd_metrics_listener_open(const struct sherd_metrics_listener_config *config,
                                struct sherd_metrics_listener **out);

/* Waits for a callback that is running. NULL is allowed. */
void sherd_metrics_listener_close(struct sherd_metrics_listener *listener);

#endif
