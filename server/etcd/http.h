/* http.h - single HTTP requests to the members of etcd, over libcurl. Only etcd.c uses it. */
#ifndef SHERD_SERVER_ETCD_HTTP_H
#define SHERD_SERVER_ETCD_HTTP_H

#include <sherd/base.h>

#include "client/base/conf.h"

struct sherd_etcd_url {
    bool is_https;
    char address[SHERD_ENDPOINT_BYTES_MAX]; /* host:port */
};

struct sherd_etcd_http;
struct sherd_etcd_exchange;

/* `body` must stay as it is until the exchange is freed. */
struct sherd_etcd_post {
    const struct sherd_etcd_url *member;
    const char *method, *body; /* a method that begins with a slash is a path to GET */
    const char *token;         /* "": none */
    bool is_repeatable;
    uint32_t connect_ms;
};

/* It borrows from its exchange. */
struct sherd_etcd_response {
    bool has_ended;
    bool was_sent;       /* the member may have received the request */
    const char *failure; /* why there is no response; otherwise NULL */
    long status;
    struct sherd_bytes body;
};

/* Returns NULL if memory has run out. `settings` is borrowed. */
struct sherd_etcd_http *sherd_etcd_http_new(const struct sherd_conf_etcd *settings);

/* All exchanges must have been freed. NULL is allowed. */
void sherd_etcd_http_free(struct sherd_etcd_http *http);

/* Advances all exchanges without blocking. */
void sherd_etcd_http_advance(struct sherd_etcd_http *http);

void sherd_etcd_http_wait(struct sherd_etcd_http *http, uint32_t wait_ms);
void sherd_etcd_http_wake(struct sherd_etcd_http *http);

/* Returns NULL if memory has run out. Only connecting has a time limit. */
struct sherd_etcd_exchange *sherd_etcd_exchange_new(struct sherd_etcd_http *http,
                                                    const struct sherd_etcd_post *post);

/* Abandons it if it has not ended. NULL is allowed. */
void sherd_etcd_exchange_free(struct sherd_etcd_exchange *exchange);

struct sherd_etcd_response sherd_etcd_exchange_response(const struct sherd_etcd_exchange *exchange);

#endif
