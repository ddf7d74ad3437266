/* pieces.h - what the writer and the reader of blobs share: how long they try for one piece. */
#ifndef SHERD_CLIENT_GATEWAY_S3_STORE_PIECES_H
#define SHERD_CLIENT_GATEWAY_S3_STORE_PIECES_H

#include <sherd/sherd.h>

enum { S3_PIECE_TIMEOUT_MS = 15000, S3_PIECE_ATTEMPTS = 3 };

/* A piece never changes, so it may be written or read again. A transfer of hours then survives a
 * short disturbance. */
static inline bool s3_piece_may_retry(enum sherd_outcome outcome, unsigned attempts)
{
    return attempts < S3_PIECE_ATTEMPTS &&
           (outcome == SHERD_UNCERTAIN || outcome == SHERD_TIMEOUT || outcome == SHERD_DAMAGED);
}

#endif
