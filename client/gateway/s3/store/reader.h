/* reader.h - streams a range of an object, whose blobs the library reads (sherd/blob.h).
 *
 * If the object is replaced or deleted meanwhile, the reader keeps its blobs from being freed for
 * as long as it makes progress. */
#ifndef SHERD_CLIENT_GATEWAY_S3_STORE_READER_H
#define SHERD_CLIENT_GATEWAY_S3_STORE_READER_H

#include "client/gateway/s3/store/head.h"

/* That a reader holds at most, beside its share of the process's budget. */
enum { S3_READER_BYTES = SHERD_WINDOW_PIECES * SHERD_PIECE_BYTES };

/* It must not move while it is open. */
struct s3_reader {
    struct sherd_blob_reader *blobs; /* null if the object is inline */
    void (*on_ready)(void *context); /* once after each peek that has found nothing yet */
    void *context;

    /* For reader.c. */
    struct s3_head head;
    struct sherd_bytes rest; /* of an inline object */
    size_t blob_index;       /* where the last piece was found ... */
    uint64_t blob_start;     /* ... and where that blob begins in the object */
};

/* The range must lie within the object, which may be inline. What `head` points to must stay until
 * the reader is closed. The caller has set `on_ready` and `context`, and zeroed the rest. False:
 * there is no memory. */
bool s3_reader_open(struct s3_reader *r, const struct s3_place *place, const struct s3_head *head,
                    uint64_t first, uint64_t length);

/* It may be called at any time. */
void s3_reader_close(struct s3_reader *r);

/* As those of sherd/blob.h, but a missing piece is LOST. */
enum sherd_outcome s3_reader_peek(struct s3_reader *r, struct sherd_bytes *out);
void s3_reader_skip(struct s3_reader *r, size_t size);

#endif
