/* convoy.h - lets the small writes of one thread leave together while there are many.
 *
 * A node pays far more for a message and a sync than for a write in them, and HTTP clients come one
 * by one. So a write waits for most of the crowd that there has been lately, but only for a moment.
 * Without a crowd nobody waits. */
#ifndef SHERD_CLIENT_GATEWAY_S3_STORE_CONVOY_H
#define SHERD_CLIENT_GATEWAY_S3_STORE_CONVOY_H

#include "client/gateway/core/loop.h"

struct s3_convoy_member {
    void (*start)(void *context);
    void *context;
    STAILQ_ENTRY(s3_convoy_member) link;
};

struct s3_convoy {
    struct gateway_task task;
    STAILQ_HEAD(, s3_convoy_member) waiting;
    unsigned waiting_count, count; /* the second includes those under way */
    uint64_t due_ms;
    uint64_t period;
    unsigned peak, earlier_peak; /* of `count`, in this period and the one before */
    unsigned lately_new;         /* for commit.c */
};

/* It must be all zero, and stay for as long as the loop runs. */
void s3_convoy_init(struct s3_convoy *convoy, struct gateway_loop *loop);

/* Returns false if the member is to start at once. Otherwise `start` is called from the loop. */
bool s3_convoy_join(struct s3_convoy *convoy, struct s3_convoy_member *member);

/* For each member, when its write has ended. */
static inline void s3_convoy_leave(struct s3_convoy *convoy) { convoy->count--; }

#endif
