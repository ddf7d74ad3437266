/* daemon.h - one libmicrohttpd daemon in a thread's loop, for the HTTP API or for S3.
 *
 * It has no listening socket and no thread of its own: the loop watches its epoll descriptor, and
 * hands it the accepted sockets. It takes each request through the steps of its service. */
#ifndef SHERD_CLIENT_GATEWAY_WEB_DAEMON_H
#define SHERD_CLIENT_GATEWAY_WEB_DAEMON_H

#include "client/gateway/core/users.h"
#include "client/gateway/web/request.h"

/* A step may wait, and the next one comes when the request has resumed. After a reply, only `tick`
 * and `fini` are still called. */
struct web_service {
    size_t request_size;     /* of the service's request, which begins all zero */
    size_t connection_bytes; /* for the heads of a request and its reply; half serves for reading */
    uint64_t body_max;       /* beyond it, the connection is closed */

    void (*route)(struct web_request *r);
    /* With a login the connection leaves the lobby. It goes back there if that login lapses. */
    const struct gateway_login *(*login_of)(const struct web_request *r);
    void (*begin)(struct web_request *r);
    /* Returns how much it has taken, which is all unless it waits or replies. */
    size_t (*receive)(struct web_request *r, struct sherd_bytes part);
    void (*run)(struct web_request *r); /* it must lead to a reply */
    void (*fini)(struct web_request *r);
    /* Twice a second, also after the reply. It is told if the client has taken some of that. */
    void (*tick)(struct web_request *r, bool is_taking_reply);

    /* The optional rest is for the service's own work. */
    void (*poll)(struct web_daemon *d); /* in each turn of the loop */
    /* After requests have run. Returns the time at which it must be called again. */
    uint64_t (*expire)(struct web_daemon *d, uint64_t now_ms);
    bool (*drain)(struct web_daemon *d); /* as in struct gateway_task */
};

/* It is the first member of its service's server. The owner sets the first four members. */
struct web_daemon {
    const struct web_service *service;
    struct gateway_thread *thread;
    bool is_encrypted;
    bool needs_sign_in;

    struct gateway *gateway;
    bool must_run; /* it has work that its descriptor does not announce */
    bool is_draining;

    /* For daemon.c. */
    struct gateway_task task;
    struct gateway_watcher watcher;
    struct MHD_Daemon *mhd;
    LIST_HEAD(, web_request) polling;
    LIST_HEAD(, web_connection) connections;
    uint64_t due_ms, tick_ms;
    size_t in_flight; /* requests whose head has arrived */
    size_t
        unstarted; /* sockets that libmicrohttpd was given, and has not reported as connections */
};

/* It must be stopped even if this returns false. */
bool web_daemon_start(struct web_daemon *d);
void web_daemon_stop(struct web_daemon *d);

/* For gateway_protocol.accept, whose state is the daemon. */
void web_daemon_accept(struct gateway_thread *thread, void *state, int fd);

#endif
