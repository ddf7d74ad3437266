/* server.h - the HTTP server of one thread, as its requests see it. server.c runs the daemon. */
#ifndef SHERD_CLIENT_GATEWAY_HTTP_SERVER_H
#define SHERD_CLIENT_GATEWAY_HTTP_SERVER_H

#include "client/gateway/core/protocol.h"

/* What the servers of all threads share. */
struct http_shared {
    struct http_transactions *transactions;
    _Atomic unsigned transfers, streams; /* of large values, and of changes */
};

/* The requests that will try to sign in once more. It belongs to access.c. */
struct http_retries {
    struct gateway_task task;
    LIST_HEAD(, http_request) requests;
};

struct http_server {
    struct gateway_thread *thread;
    struct gateway *gateway;
    struct sherd_client *client;
    struct http_shared *shared;
    LIST_HEAD(, http_helper) helpers;
    struct http_retries retries;
    struct http_survey *survey; /* of the nodes, while one is under way */
    bool must_run;              /* the daemon has work that its descriptor does not announce */
    bool is_draining;
};

/* Counts one more, unless there are `max` already. */
static inline bool http_take_slot(_Atomic unsigned *count, unsigned max)
{
    if (atomic_fetch_add(count, 1) < max) return true;
    atomic_fetch_sub(count, 1);
    return false;
}

#endif
