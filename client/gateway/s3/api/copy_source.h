/* copy_source.h - the object that x-amz-copy-source names, for CopyObject and UploadPartCopy.
 *
 * The source must be the first member of the handler's state. Each function calls its `next`,
 * perhaps before it returns, or replies with an error. */
#ifndef SHERD_CLIENT_GATEWAY_S3_API_COPY_SOURCE_H
#define SHERD_CLIENT_GATEWAY_S3_API_COPY_SOURCE_H

#include "client/gateway/s3/api/object.h"
#include "client/gateway/s3/store/reader.h"
#include "client/gateway/s3/store/writer.h"

struct s3_source {
    struct s3_object object; /* after s3_source_open() */

    /* What to copy, and the checksum to compute. Opening sets the whole object and none. */
    uint64_t first, length;
    enum s3_algorithm algorithm;

    /* After s3_source_copy(). */
    struct s3_checksum md5, checksum;
    struct gateway_buffer bytes; /* if there was no writer */

    /* For copy_source.c. */
    s3_step_fn *next;
    struct gateway_buffer path;
    struct s3_bucket bucket;
    struct s3_reader reader;
    struct s3_writer *writer;
    uint64_t copied;
};

/* Finds the source, and checks the user's right to read it and the x-amz-copy-source-if-* headers.
 */
void s3_source_open(struct s3_request *r, s3_step_fn *next);

/* Adds the chosen bytes to `writer`, which the caller then finishes. If they are few enough to be
 * inline, `writer` may be NULL. */
void s3_source_copy(struct s3_request *r, struct s3_writer *writer, s3_step_fn *next);

void s3_source_fini(struct s3_source *source);

#endif
