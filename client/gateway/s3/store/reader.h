/* reader.h - streams a range of an object, with several pieces in flight.
 *
 * If the object is replaced or deleted meanwhile, the reader keeps its blobs from being freed for
 * as long as it makes progress. */
#ifndef SHERD_CLIENT_GATEWAY_S3_STORE_READER_H
#define SHERD_CLIENT_GATEWAY_S3_STORE_READER_H

#include <sherd/async.h>

#include "client/gateway/s3/store/head.h"
#include "client/gateway/s3/store/pieces.h"

/* That a reader holds at most, beside its share of the process's budget. */
enum { S3_READER_BYTES = S3_WINDOW_MIN * S3_PIECE_BYTES };

struct s3_reader;

/* The range must lie within the object, which may be inline. What `head` points to must stay until
 * the reader is freed. `on_ready` is called once after each peek that has found nothing yet.
 * NULL: there is no memory. */
struct s3_reader *s3_reader_new(const struct s3_place *place, const struct s3_head *head,
                                uint64_t first, uint64_t length, void (*on_ready)(void *context),
                                void *context);

/* It may be called at any time. NULL is allowed. */
void s3_reader_free(struct s3_reader *r);

/* Shows the next bytes, which are valid until they are skipped. With OK and no
 * bytes, wait for `on_ready`. It must not be called at the end of the range. */
enum sherd_outcome s3_reader_peek(struct s3_reader *r, struct sherd_bytes *out);
void s3_reader_skip(struct s3_reader *r, size_t size);

/* After a first peek that has shown bytes: if the whole range lies in one piece, it points *out to
 * its spans and returns their number. Otherwise it returns 0. */
size_t s3_reader_spans(const struct s3_reader *r, const struct sherd_bytes **out);

#endif
