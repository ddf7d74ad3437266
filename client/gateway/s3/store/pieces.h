/* pieces.h - what the writer and the reader of blobs share: how long they try for one piece, and
 * how many they hold at a time. */
#ifndef SHERD_CLIENT_GATEWAY_S3_STORE_PIECES_H
#define SHERD_CLIENT_GATEWAY_S3_STORE_PIECES_H

#include <sherd/piece.h>

#include "client/s3/keys.h"

enum { S3_PIECE_TIMEOUT_MS = 15000, S3_PIECE_ATTEMPTS = 3 };
enum { S3_WINDOW_MIN = 3, S3_WINDOW_MAX = 16 }; /* pieces */

/* A piece never changes, so it may be written or read again. A transfer of hours then survives a
 * short disturbance. */
static inline bool s3_piece_may_retry(enum sherd_outcome outcome, unsigned attempts)
{
    return attempts < S3_PIECE_ATTEMPTS &&
           (outcome == SHERD_UNCERTAIN || outcome == SHERD_TIMEOUT || outcome == SHERD_DAMAGED);
}

/* The place (sherd/piece.h) of the block with this byte of a blob. */
static inline uint64_t s3_block_place(uint64_t blob, uint64_t offset)
{
    return blob + offset / SHERD_BLOCK_BYTES;
}

/* A transfer's window grows each time that it has to wait for the cluster, so it fills a link with
 * latency, and stays small for a slow client. The transfers of a process share a budget. */
struct s3_window {
    unsigned pieces; /* 0: it is closed, and has the least size */
};

void s3_window_open(struct s3_window *w);
void s3_window_close(struct s3_window *w);
void s3_window_widen(struct s3_window *w);
unsigned s3_window_size(const struct s3_window *w);

#endif
