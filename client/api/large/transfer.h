/* transfer.h - what the writer and the reader of blobs share: how many pieces they hold at a time,
 * how often they try for one, and how they hand it to another thread. */
#ifndef SHERD_CLIENT_API_LARGE_TRANSFER_H
#define SHERD_CLIENT_API_LARGE_TRANSFER_H

#include <sherd/blob.h>

/* A transfer's window grows each time that it has to wait for the cluster, so it fills a link with
 * latency, and stays small for a slow client. The transfers of a process share a budget. */
struct sherd_window {
    unsigned pieces; /* 0: it has never grown, and takes no share of the budget */
};

void sherd_window_widen(struct sherd_window *w, struct sherd_client *c);
unsigned sherd_window_size(const struct sherd_window *w);
void sherd_window_fini(struct sherd_window *w);

/* A piece never changes, so it may be written or read again. A transfer of hours then survives a
 * short disturbance, and so does one whose caller has not polled for a while. */
bool sherd_piece_may_retry(enum sherd_outcome outcome, unsigned attempts);

/* Has the client's carrier take the job, and returns true. Otherwise it runs the job itself, whose
 * `done` then comes from a poll, or before this returns. */
bool sherd_piece_job_start(struct sherd_piece_job *job, struct sherd_client *c, bool may_carry);

/* A write that has ended FULL in a store is tried again for a few seconds, because the pieces of a
 * replaced value may be about to go. Zero it before the first attempt. */
struct sherd_space_wait {
    uint64_t until_us, again_us;
};

enum sherd_space_verdict : uint8_t {
    SHERD_SPACE_PAUSE, /* until `again_us` */
    SHERD_SPACE_AGAIN,
    SHERD_SPACE_OVER,
};

enum sherd_space_verdict sherd_space_wait_judge(struct sherd_space_wait *wait);

#endif
