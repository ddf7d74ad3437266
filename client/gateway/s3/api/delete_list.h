/* delete_list.h - the body of DeleteObjects. */
#ifndef SHERD_CLIENT_GATEWAY_S3_API_DELETE_LIST_H
#define SHERD_CLIENT_GATEWAY_S3_API_DELETE_LIST_H

#include "client/gateway/s3/xml.h"

enum { S3_DELETIONS_MAX = 1000 };

/* It borrows from the XML. */
struct s3_deletion {
    struct sherd_bytes key;
    const char *version, *etag; /* NULL if not given */
    enum s3_error error;        /* why this object must not be, or was not, deleted */
};

struct s3_delete_list {
    struct s3_deletion *items; /* for free(), also after a failure */
    size_t count;
    bool is_quiet;
};

/* `root` may be NULL. Returns S3_OK, S3_MALFORMED_XML or S3_SLOW_DOWN. */
enum s3_error s3_delete_list_parse(const struct s3_xml *root, struct s3_delete_list *out);

#endif
