/* listing.h - what the listings of a bucket's objects and of its uploads share: the parameters, the
 * common prefixes, and the frame of the reply. A handler's state begins with a struct s3_listing,
 * and its `fini` is s3_listing_fini(). */
#ifndef SHERD_CLIENT_GATEWAY_S3_API_LIST_LISTING_H
#define SHERD_CLIENT_GATEWAY_S3_API_LIST_LISTING_H

#include "client/gateway/s3/api/list/records.h"
#include "client/gateway/s3/request.h"
#include "client/gateway/s3/store/keys.h"

enum { S3_PAGE_MAX = 1000 };

struct s3_listing_form {
    const char *root, *bucket_element;
    const char *limit_parameter, *limit_element;
    struct sherd_bytes (*make_key)(struct s3_key *out, uint64_t bucket, struct sherd_bytes key);
    /* Adds to `entries`, and returns OK or a failure. */
    enum sherd_outcome (*add_entry)(struct s3_request *r, const struct s3_record *record);
    /* Adds the markers, and whatever else only this form of reply has. */
    void (*add_markers)(struct s3_request *r, struct gateway_buffer *out);
};

struct s3_listing {
    const struct s3_listing_form *form;
    struct sherd_bytes prefix, delimiter;
    uint64_t limit;
    bool is_encoded;

    struct gateway_buffer entries, prefixes;
    size_t count;       /* of both */
    struct s3_key last; /* the key of the last record, or the last common prefix */
    bool is_last_a_prefix, is_truncated;
};

/* Reads the parameters and checks the user's rights. Returns false after replying with an error. */
bool s3_listing_init(struct s3_request *r, const struct s3_listing_form *form);
void s3_listing_fini(struct s3_request *r);

/* Reads a parameter that names a key. Returns false after replying with an error. */
bool s3_listing_read_key(struct s3_request *r, const char *name, struct sherd_bytes *out);

/* Replies with the page of the records whose keys are greater than `after`. */
void s3_listing_run(struct s3_request *r, struct sherd_bytes after);

/* What follows the bucket's id in the key of a record. */
static inline struct sherd_bytes s3_listing_name(struct sherd_bytes key)
{
    return (struct sherd_bytes){(const char *)key.data + S3_KEY_BUCKET_BYTES,
                                key.size - S3_KEY_BUCKET_BYTES};
}

/* No key is longer than the limit, so the same keys follow a marker that is cut there. */
static inline struct sherd_bytes s3_listing_cut(struct sherd_bytes marker)
{
    if (marker.size > S3_KEY_MAX) marker.size = S3_KEY_MAX;
    return marker;
}

/* Writes an ETag element, with the quotes. */
void s3_xml_etag(struct gateway_buffer *out, const char *etag);

#endif
