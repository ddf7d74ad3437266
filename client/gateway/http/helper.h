/* helper.h - a thread with a client of its own, for calls of the library that only exist in a form
 * that blocks. A helper belongs to one server, whose thread calls all functions here but
 * http_helper_notify(). Those who start helpers limit their number. */
#ifndef SHERD_CLIENT_GATEWAY_HTTP_HELPER_H
#define SHERD_CLIENT_GATEWAY_HTTP_HELPER_H

#include <pthread.h>

#include "client/gateway/http/server.h"

struct http_helper {
    struct sherd_options options;
    bool needs_no_client; /* `work` then gets NULL */
    /* Runs in the helper's thread, unless no client could be opened. */
    void (*work)(struct http_helper *h, struct sherd_client *client);
    /* Runs in the server's thread after http_helper_notify(), and a last time with `has_ended`,
     * when it may free the helper. */
    void (*on_news)(struct http_helper *h, bool has_ended);
    _Atomic bool must_stop; /* `work` is to return soon */

    /* For helper.c. */
    struct http_server *server;
    pthread_t thread;
    _Atomic bool has_news, has_ended;
    LIST_ENTRY(http_helper) link;
};

/* Returns 0 or a negative errno. */
int http_helper_start(struct http_server *server, struct http_helper *h);
void http_helper_notify(struct http_helper *h);

/* Delivers the news of all helpers of a server. */
void http_helpers_poll(struct http_server *server);
void http_helpers_stop(struct http_server *server);

#endif
