/* routes.h - which operation a request asks for, and whether sherd implements all of it. */
#ifndef SHERD_CLIENT_GATEWAY_S3_ROUTES_H
#define SHERD_CLIENT_GATEWAY_S3_ROUTES_H

#include "client/gateway/s3/request.h"
#include "client/gateway/s3/target.h"

/* What a request's path names. */
enum s3_level { S3_SERVICE, S3_BUCKET, S3_OBJECT };

enum s3_route_flags {
    S3_ROUTE_COPIES = 1,       /* it has x-amz-copy-source */
    S3_ROUTE_STORES = 2,       /* it may store an object or an upload */
    S3_ROUTE_READS_BUCKET = 4, /* the handler reads the bucket and checks the rights itself */
};

struct s3_route {
    const char *method;
    enum s3_level level;
    const char *selector;     /* a parameter that it must have, or NULL */
    const char *subresources; /* the other ones that it may name, separated by spaces */
    enum sherd_role role;
    unsigned flags;
    const struct s3_handler *handler;
    const char *kind; /* its label in the metrics */
};

/* Returns NULL after it has replied with an error. */
const struct s3_route *s3_route_find(struct s3_request *r, const struct s3_target *target);

#endif
