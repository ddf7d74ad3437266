/* server.h - the S3 server of one thread, and its side of a request. Handlers see only request.h.
 */
#ifndef SHERD_CLIENT_GATEWAY_S3_SERVER_H
#define SHERD_CLIENT_GATEWAY_S3_SERVER_H

#include "client/gateway/s3/buckets.h"
#include "client/gateway/s3/routes.h"
#include "client/gateway/s3/store/convoy.h"
#include "client/gateway/web/daemon.h"

struct s3_server {
    struct web_daemon daemon;
    struct s3_buckets *buckets;
    struct s3_verifier *verifier;
    struct s3_convoy convoy;
};

struct s3_exchange {
    struct s3_request request;
    struct s3_target target;
    const struct s3_route *route;
    uint64_t users_ticket; /* not 0: it has waited for a newer list of users */
    struct s3_body body;
    struct gateway_buffer xml_text;
    s3_read_fn *read;
    uint64_t id; /* random; the client sees it as x-amz-request-id */

    /* For s3_request_keep_alive(). */
    struct {
        uint64_t due_ms;            /* of the next blank; 0: none is to be sent */
        bool has_begun, has_result; /* the reply has */
        struct gateway_buffer body; /* what is yet to be sent */
    } slow;

    /* For lookup.c. */
    struct s3_lookup lookup;
    struct s3_bucket *found;
    s3_step_fn *next;
};

static inline struct s3_exchange *s3_exchange_of(struct s3_request *r)
{
    return (struct s3_exchange *)r;
}

/* Authenticates and routes a request, finds its bucket, and checks its rights. The request may wait
 * meanwhile. It then has either a reply or a handler. */
void s3_admit(struct s3_request *r);

/* Begins or continues the reply of a request that is kept alive, if that is due. */
void s3_request_send_blank(struct s3_request *r);

/* Whether its user still exists. A request that lasts must ask again. */
bool s3_is_still_admitted(struct s3_request *r);

#endif
