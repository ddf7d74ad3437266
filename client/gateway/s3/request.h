/* request.h - one S3 request, as its handler sees it.
 *
 * A handler gets a request that is authenticated, whose bucket exists, and whose user has the
 * handler's role for the bucket's namespace and, if there is one, for the key.
 *
 * Each function of a handler either returns at once or calls s3_request_wait(). A request that
 * waits is never ended, not even if its client has gone. One that does not wait may be ended
 * whenever control returns to the loop: work that runs on meanwhile, such as the writes of earlier
 * pieces, must be detached by `fini`. The first reply that is given counts, and no further function
 * of the handler is called then, except `on_progress` and `fini`. */
#ifndef SHERD_CLIENT_GATEWAY_S3_REQUEST_H
#define SHERD_CLIENT_GATEWAY_S3_REQUEST_H

#include <sherd/async.h>

#include "client/gateway/core/users.h"
#include "client/gateway/s3/auth/body.h"
#include "client/gateway/s3/bucket.h"
#include "client/gateway/s3/xml.h"
#include "client/gateway/web/request.h"

struct s3_request;

typedef void s3_step_fn(struct s3_request *r);

/* All functions but `run` are optional. */
struct s3_handler {
    size_t state_size;
    const char *xml_root; /* the body is XML with this root, or empty; see `xml` */
    bool takes_object;    /* the body goes to `receive` or to a writer, and has no limit */
    s3_step_fn *begin;    /* before the body is read, and before 100 Continue */
    /* Takes all of a decoded part of the body, which is valid only during the call and is not yet
     * verified. It is not called while the request waits. */
    void (*receive)(struct s3_request *r, struct sherd_bytes part);
    /* Called after the body, once the request does not wait, and only if the length and all
     * signatures and checksums hold. It must lead to a reply. */
    s3_step_fn *run;
    s3_step_fn *on_progress; /* the client is taking the reply, though too slowly to need more */
    s3_step_fn *fini;
};

struct s3_request {
    struct web_request web;
    struct s3_server *server;
    struct gateway_thread *thread;
    struct gateway *gateway;
    struct sherd_client *client;
    const struct s3_handler *handler;
    void *state; /* the handler's, zeroed at first */

    struct gateway_login login;
    bool is_head;
    struct sherd_bytes query; /* still encoded */
    struct s3_bucket bucket;
    struct sherd_bytes key; /* decoded and valid UTF-8; empty in a request for a bucket */
    uint64_t length;        /* of the decoded body, or WEB_LENGTH_UNKNOWN */
    struct s3_body *body;   /* in `run`, it has the body's digests */
    struct s3_writer *sink; /* set by s3_request_stream(); the handler owns it */
    struct s3_xml *xml;     /* from `run` on; NULL if the body was empty */

    /* For the metrics. */
    const char *kind;
    enum sherd_outcome failure; /* SHERD_OK: the status tells the outcome */
};

/* The head. Functions that return a bool have replied with an error if they return false. */

const char *s3_request_header(const struct s3_request *r, const char *name);

/* Returns the decoded value of a query parameter, which a zero follows. Its `data` is NULL if there
 * is no such parameter. It lives as long as the request. */
struct sherd_bytes s3_request_parameter(const struct s3_request *r, const char *name);

/* Leaves *out as it is if there is no such parameter. */
bool s3_request_number(struct s3_request *r, const char *name, uint64_t min, uint64_t max,
                       uint64_t *out);

/* Rights */

/* Whether the user has `role` for this key, or for all keys with this prefix, in this bucket. It
 * does not reply. */
bool s3_request_may(struct s3_request *r, const struct s3_bucket *bucket, enum sherd_role role,
                    struct sherd_bytes key);

/* Buckets. `next` may be called before these return. It is not called after a failure, to which
 * they reply themselves. The request may or may not be waiting when it is called. */

/* Finds another bucket, such as the source of a copy. The caller checks the rights. */
void s3_request_find_bucket(struct s3_request *r, struct sherd_bytes name, struct s3_bucket *out,
                            s3_step_fn *next);

/* The request's bucket comes from a cache. This makes sure that it still exists, and that a
 * DeleteBucket would see what the request has stored. Call it after storing an object or an upload,
 * and before answering that something is missing or empty. If the bucket was made anew meanwhile,
 * the client is told to try again. */
void s3_request_confirm_bucket(struct s3_request *r, s3_step_fn *next);

/* Waiting */

static inline void s3_request_wait(struct s3_request *r) { web_request_wait(&r->web); }
static inline void s3_request_resume(struct s3_request *r) { web_request_resume(&r->web); }
bool s3_request_has_reply(const struct s3_request *r);

/* For long work whose reply is XML without headers of its own. If the work takes over a second, the
 * client gets 200 and then blanks, as from Amazon, and the reply or the error follows in that body.
 * While `is_on`, the request may be ended although it waits, so `fini` must detach the work. */
void s3_request_keep_alive(struct s3_request *r, bool is_on);

/* Call it before a write. Fails if the client has left, since it may have written again since. */
bool s3_request_check_client(struct s3_request *r);

/* Waits, if the call that returned `rc` has begun its work, and otherwise replies with an error. */
bool s3_request_await(struct s3_request *r, int rc);

/* Before the body: has this writer take and hash it, in place of `receive`. */
void s3_request_stream(struct s3_request *r, struct s3_writer *writer);

/* Replies to a failure of a writer. */
void s3_fail_writer(struct s3_request *r, enum sherd_outcome outcome);

/* Counts memory against the limit of the process, until the request ends. */
bool s3_request_hold(struct s3_request *r, size_t bytes);

/* Replies. They resume a request that waits, but headers can be added until control returns to the
 * loop. libmicrohttpd leaves out the body for HEAD and 304, and keeps its Content-Length. */

/* Takes over the response, which is NULL if there was no memory. */
void s3_reply(struct s3_request *r, unsigned status, struct MHD_Response *response);
void s3_reply_empty(struct s3_request *r, unsigned status);

/* Replies with 200, takes over the bytes, and leaves an empty buffer. */
void s3_reply_xml(struct s3_request *r, struct gateway_buffer *xml);

/* The bytes are borrowed until `fini`. */
void s3_reply_bytes(struct s3_request *r, unsigned status, struct sherd_bytes body);

/* The same for a body that lies in several places. */
void s3_reply_spans(struct s3_request *r, unsigned status, const struct sherd_bytes *spans,
                    size_t count);

/* Copies up to `max` bytes of the body from `offset` on, and returns their count. It returns 0
 * after s3_request_wait(), or -1 to close the connection. */
typedef ssize_t s3_read_fn(struct s3_request *r, uint64_t offset, char *out, size_t max);

/* `size` may be WEB_LENGTH_UNKNOWN; `read` then ends the body by returning 0 without waiting. For
 * HEAD and 304, it may be NULL. */
void s3_reply_stream(struct s3_request *r, unsigned status, uint64_t size, s3_read_fn *read);

void s3_reply_header(struct s3_request *r, const char *name, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Errors. All return false. */
bool s3_fail(struct s3_request *r, enum s3_error error);
bool s3_fail_with(struct s3_request *r, enum s3_error error, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
bool s3_fail_range(struct s3_request *r, uint64_t object_size);
bool s3_fail_refusal(struct s3_request *r, const struct s3_refusal *refusal);
bool s3_fail_outcome(struct s3_request *r, enum sherd_outcome outcome);

#endif
