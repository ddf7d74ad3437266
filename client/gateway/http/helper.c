#include "client/gateway/http/helper.h"

#include "client/base/log.h"

enum { ERROR_SIZE = 256 };

static void *run(void *argument)
{
    struct http_helper *h = argument;
    struct sherd_client *client = NULL;
    char error[ERROR_SIZE];

    if (h->needs_no_client || sherd_open(&h->options, &client, error, sizeof(error)) == 0)
        h->work(h, client);
    else
        log_warn("cannot open a client for an HTTP request: %s", error);
    sherd_close(client);
    atomic_store(&h->has_ended, true);
    gateway_loop_wake(h->server->thread->loop);
    return NULL;
}

int http_helper_start(struct http_server *server, struct http_helper *h)
{
    h->server = server;

    int rc = -pthread_create(&h->thread, NULL, run, h);
    if (rc == 0) LIST_INSERT_HEAD(&server->helpers, h, link);
    return rc;
}

void http_helper_notify(struct http_helper *h)
{
    if (!atomic_exchange(&h->has_news, true)) gateway_loop_wake(h->server->thread->loop);
}

static void join(struct http_helper *h)
{
    pthread_join(h->thread, NULL); /* it has nothing left to do but return */
    LIST_REMOVE(h, link);
}

void http_helpers_poll(struct http_server *server)
{
    struct http_helper *h, *next;

    LIST_FOREACH_SAFE(h, &server->helpers, link, next)
    {
        bool has_ended = atomic_load(&h->has_ended);

        if (has_ended) join(h);
        if (atomic_exchange(&h->has_news, false) || has_ended) h->on_news(h, has_ended);
    }
}

void http_helpers_stop(struct http_server *server)
{
    struct http_helper *h;

    LIST_FOREACH(h, &server->helpers, link)
    atomic_store(&h->must_stop, true);
}
