/* request.h - one HTTP request, as the handler of its route sees it.
 *
 * Each function of a handler either returns at once or calls http_request_wait(). A request that
 * waits is never ended, not even if its client has gone, so operations may point to it. The first
 * reply that is given counts: no further function of the handler is called then, except
 * `on_progress` and `fini`. */
#ifndef SHERD_CLIENT_GATEWAY_HTTP_REQUEST_H
#define SHERD_CLIENT_GATEWAY_HTTP_REQUEST_H

#include "client/gateway/http/access.h"
#include "client/gateway/http/json.h"
#include "client/gateway/http/server.h"
#include "client/gateway/web/syntax.h"

enum { HTTP_TRANSFERS_MAX = 16 }; /* of large values, in the whole process */

struct http_request;

/* All functions but `run` are optional. */
struct http_handler {
    size_t state_size;
    bool takes_json;
    void (*begin)(struct http_request *r); /* before the body is read */
    /* Takes a part of the body and returns true, or waits and is given the same part again. */
    bool (*receive)(struct http_request *r, struct sherd_bytes part);
    void (*run)(struct http_request *r); /* after the body; it must lead to a reply */
    /* The client is taking the reply, though too slowly to need more. */
    void (*on_progress)(struct http_request *r);
    void (*fini)(struct http_request *r);
};

struct http_request {
    struct web_request web;
    struct http_server *server;
    const struct http_handler *handler;
    void *state; /* the handler's, zeroed at first */

    struct http_pass pass;
    struct gateway_buffer authorization; /* that its session stands for */
    struct http_retry retry;
    bool is_head;
    struct sherd_bytes query;
    char ns_name[SHERD_NS_NAME_SIZE]; /* empty if the path has none */
    uint32_t ns;
    struct gateway_buffer key, body;
    json_t *json; /* during `run`, if the handler takes it */

    /* For the metrics. */
    const char *kind;           /* NULL until its route is known */
    const char *known_ns;       /* NULL until the namespace in its path is known to exist */
    enum sherd_outcome failure; /* SHERD_OK: the status tells the outcome */

    const char *policy; /* its reply's Content-Security-Policy; NULL: nothing may run */
    bool has_written;   /* so its reply must not be refused for its size */
    bool is_transfer;
};

int http_request_socket(const struct http_request *r);
const char *http_request_header(const struct http_request *r, const char *name);

/* Appends the decoded value of a query parameter, if there is one. This and the other functions
 * that return a bool have replied with an error if they return false. */
bool http_request_parameter(struct http_request *r, const char *name, struct gateway_buffer *out);

/* Leaves *out as it is if there is no such parameter. */
bool http_request_number(struct http_request *r, const char *name, uint64_t min, uint64_t max,
                         uint64_t *out);

/* Counts memory against the limit of the process, until the request ends. */
bool http_request_hold(struct http_request *r, size_t bytes);

/* Appends to `body`, and counts that memory. */
bool http_request_collect(struct http_request *r, struct sherd_bytes part);
void http_request_drop_body(struct http_request *r);

/* Counts the request among the large transfers, until it ends. */
bool http_request_begin_transfer(struct http_request *r);

/* Call it before a write. Fails if the client has left, since it may have written again since. */
bool http_request_check_client(struct http_request *r);

/* Waits, if the call that returned `rc` has begun its work, and otherwise replies with an error. */
void http_request_await(struct http_request *r, int rc);
void http_request_wait(struct http_request *r);
void http_request_resume(struct http_request *r);

/* Submits an operation in the request's namespace, with the request as its context, and waits. */
void http_request_submit(struct http_request *r, struct sherd_op *op,
                         void (*done)(struct sherd_op *op));

/* Adds a read or write that did not run as a job to the gateway's counters. */
void http_request_count(struct http_request *r, enum sherd_outcome outcome, bool is_write);

void http_request_fini(struct http_request *r);

/* Replies take over their response or JSON, which is NULL if there was no memory. They resume a
 * request that waits, but headers can be added until control returns to the loop. */
void http_reply(struct http_request *r, unsigned status, struct MHD_Response *response);
void http_reply_empty(struct http_request *r, unsigned status);
void http_reply_json(struct http_request *r, unsigned status, json_t *json);
void http_reply_header(struct http_request *r, const char *name, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Errors. All return false. */
bool http_fail(struct http_request *r, unsigned status, const char *code, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
bool http_fail_problem(struct http_request *r, const struct http_problem *problem);
bool http_fail_outcome(struct http_request *r, enum sherd_outcome outcome);

#endif
