/* object.h - what the handlers of objects and multipart uploads share: reading a head, the headers
 * that are stored in it, and the conditions of a write.
 *
 * Functions that return a bool have replied with an error if they return false. */
#ifndef SHERD_CLIENT_GATEWAY_S3_API_OBJECT_H
#define SHERD_CLIENT_GATEWAY_S3_API_OBJECT_H

#include "client/gateway/s3/request.h"
#include "client/gateway/s3/store/commit.h"

enum { S3_ETAG_SIZE = 2 * S3_MD5_SIZE + 1 };

/* The object that the request's path names, or any other. */
struct s3_place s3_object_place(const struct s3_request *r);
struct s3_place s3_object_place_in(const struct s3_request *r, const struct s3_bucket *bucket,
                                   struct sherd_bytes key);

void s3_object_format_etag(const uint8_t md5[S3_MD5_SIZE], char out[S3_ETAG_SIZE]);

/* An object that was looked up. Zero it first. */
struct s3_object {
    struct s3_place place; /* set by the caller */
    struct s3_head head;

    /* For object.c. */
    struct s3_request *request;
    s3_step_fn *found, *missing;
    struct s3_key key;
    struct sherd_op read;
};

/* Reads the head. Later it calls one of the two steps, or replies with an error. */
void s3_object_read(struct s3_request *r, struct s3_object *object, s3_step_fn *found,
                    s3_step_fn *missing);
void s3_object_fini(struct s3_object *object);

/* Replies with NoSuchKey, or with NoSuchBucket if the request's bucket has gone. */
void s3_object_fail_missing(struct s3_request *r);

/* Appends the request's content headers and metadata, as `headers` of struct s3_head. */
bool s3_object_take_headers(struct s3_request *r, struct gateway_buffer *out);

/* Adds stored headers to the reply, unless a response-* parameter overrides them, which
 * s3_object_check_overrides() must have allowed. With `is_brief`, only those of a 304 are added. */
void s3_object_reply_headers(struct s3_request *r, struct sherd_bytes headers, bool is_brief);
bool s3_object_check_overrides(struct s3_request *r);

/* Sets the place and the conditions of a commit, by the path, If-Match and If-None-Match. */
bool s3_object_prepare_commit(struct s3_request *r, struct s3_commit *commit);

/* Replies to a commit that did not end with OK. */
void s3_object_fail_commit(struct s3_request *r, const struct s3_commit *commit,
                           enum sherd_outcome outcome);

#endif
