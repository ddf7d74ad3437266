/* object_draft.h - the object that a PutObject or CopyObject is making. It takes the bytes, inline
 * or into a blob, and then publishes the head. Until then nobody sees any of it.
 *
 * Functions that return a bool have replied with an error if they return false. */
#ifndef SHERD_CLIENT_GATEWAY_S3_API_OBJECT_DRAFT_H
#define SHERD_CLIENT_GATEWAY_S3_API_OBJECT_DRAFT_H

#include "client/gateway/s3/api/object.h"
#include "client/gateway/s3/store/writer.h"

/* Zero it first. */
struct s3_draft {
    struct s3_head head;
    struct s3_commit commit;
    struct s3_writer *writer;   /* NULL if the object is inline */
    s3_step_fn *on_source_gone; /* if the commit has a source; nothing was published */

    /* For object_draft.c. */
    struct s3_request *request;
    s3_step_fn *published;
    struct s3_key piece_key;
    struct gateway_buffer headers, bytes, manifest, encoded;
    char etag[S3_ETAG_SIZE], checksum[S3_CHECKSUM_TEXT_SIZE];
};

/* Takes the conditions from the request, and with `takes_headers` the headers to store. */
bool s3_draft_init(struct s3_draft *d, struct s3_request *r, bool takes_headers);
void s3_draft_fini(struct s3_draft *d);

/* Prepares for exactly `size` bytes. They are given to `writer`, or else to s3_draft_add(). */
bool s3_draft_open(struct s3_draft *d, uint64_t size);
bool s3_draft_add(struct s3_draft *d, struct sherd_bytes bytes);

void s3_draft_set_digests(struct s3_draft *d, const uint8_t md5[S3_MD5_SIZE],
                          const struct s3_checksum *checksum);

/* Stores the rest and commits `head`. It calls `published`, or replies with an error. */
void s3_draft_publish(struct s3_draft *d, s3_step_fn *published);

#endif
