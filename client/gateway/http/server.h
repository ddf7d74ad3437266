/* server.h - the HTTP server of one thread, as its requests see it. */
#ifndef SHERD_CLIENT_GATEWAY_HTTP_SERVER_H
#define SHERD_CLIENT_GATEWAY_HTTP_SERVER_H

#include "client/gateway/web/daemon.h"

/* What the servers of all threads share. */
struct http_shared {
    struct http_transactions *transactions;
    struct http_sessions *sessions;
    _Atomic unsigned transfers, streams; /* of large values, and of changes */
    _Atomic unsigned calls;              /* admin/call.h */
};

struct http_server {
    struct web_daemon daemon;
    struct gateway_thread *thread;
    struct gateway *gateway;
    struct sherd_client *client;
    struct http_shared *shared;
    LIST_HEAD(, http_helper) helpers;
    struct http_survey *survey; /* of the nodes, while one is under way */
};

/* Counts one more, unless there are `max` already. */
static inline bool http_take_slot(_Atomic unsigned *count, unsigned max)
{
    if (atomic_fetch_add(count, 1) < max) return true;
    atomic_fetch_sub(count, 1);
    return false;
}

#endif
