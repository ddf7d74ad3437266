/* request.h - what the HTTP API and S3 share of a request: its head, its waiting, and its reply.
 *
 * A request that waits is never ended, not even if its client has gone, so operations may point to
 * it. The first reply that is given counts. */
#ifndef SHERD_CLIENT_GATEWAY_WEB_REQUEST_H
#define SHERD_CLIENT_GATEWAY_WEB_REQUEST_H

#include <microhttpd.h>

#include "client/gateway/core/protocol.h"
#include "client/gateway/web/syntax.h"

#define WEB_LENGTH_UNKNOWN UINT64_MAX

struct web_daemon;

/* It is the first member of its protocol's request. */
struct web_request {
    struct web_daemon *daemon;
    struct MHD_Connection *connection;
    const char *method, *target; /* the target is still encoded */
    uint64_t length, received;   /* of the body, as announced and so far */
    uint64_t began_us;
    unsigned status; /* 0 until there is a reply */
    struct MHD_Response *response;
    size_t held_bytes;
    struct gateway_sender sender;
    bool is_waiting;
    bool is_late; /* it began after SIGTERM */

    /* For daemon.c. */
    struct {
        struct gateway_watcher watcher; /* libmicrohttpd does not watch a connection that waits */
        void (*tell)(void *context);
        void *context;
    } hangup;
    struct {
        bool (*is_ready)(struct web_request *r);
        void (*again)(struct web_request *r);
        uint64_t due_ms;
        LIST_ENTRY(web_request) link;
    } poll;
    enum { WEB_NEW, WEB_ROUTED, WEB_BEGUN, WEB_BODY, WEB_REPLY } phase;
};

int web_request_socket(const struct web_request *r);

/* Returns the first header of this name, in any letter case, or NULL. */
const char *web_request_header(const struct web_request *r, const char *name);

/* Calls `visit` for each header, until it returns false. */
typedef bool web_visit_fn(void *context, const char *name, const char *value);
void web_request_visit_headers(const struct web_request *r, web_visit_fn *visit, void *context);

/* Sets `length`. Returns false if the headers announce the body in more than one way. */
bool web_request_read_length(struct web_request *r);

/* Both may be called repeatedly. */
void web_request_wait(struct web_request *r);
void web_request_resume(struct web_request *r);

/* Waits until `is_ready` returns true, or for 2 s, and then resumes and calls `again`. It is for
 * what another thread brings about, such as a newer list of users. */
void web_request_poll(struct web_request *r, bool (*is_ready)(struct web_request *r),
                      void (*again)(struct web_request *r));

/* Calls `tell` once, if the client leaves before the request has ended. It replaces an earlier
 * call.
 */
void web_request_on_hangup(struct web_request *r, void (*tell)(void *context), void *context);

/* Counts more or less memory against the limit of the process, until the request ends. Holding
 * returns false, and counts nothing, beyond that limit. */
void web_request_count_bytes(struct web_request *r, int64_t change);
bool web_request_hold(struct web_request *r, size_t bytes);

/* Takes over the response, which is NULL if there was no memory, and resumes the request. Returns
 * false if there is a reply already. Headers can be added until control returns to the loop. */
bool web_reply(struct web_request *r, unsigned status, struct MHD_Response *response);
void web_reply_vheader(struct web_request *r, const char *name, const char *format,
                       va_list arguments) __attribute__((format(printf, 3, 0)));

/* The outcome under which the metrics count a reply. */
enum sherd_outcome web_outcome_of(unsigned status);

#endif
