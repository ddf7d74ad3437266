/* hashers.h - threads that hash the pieces of uploads, apart from the loops that serve requests.
 *
 * MD5 is cheapest for several streams at once. So a job of MD5 waits until enough others have come,
 * or until one of them is urgent, and is then taken along. Most jobs can wait for as long as their
 * piece takes to be stored. */
#ifndef SHERD_CLIENT_GATEWAY_S3_STORE_HASHERS_H
#define SHERD_CLIENT_GATEWAY_S3_STORE_HASHERS_H

#include "client/gateway/core/loop.h"
#include "client/gateway/s3/auth/chain.h"

/* The owner sets the first group of members, with the errand's `done`, and zeroes the rest. A hash
 * has one job at a time, and only its last may have a size that is no multiple of a block's. */
struct s3_hash_job {
    struct gateway_errand errand;
    struct s3_hash *hash;
    const uint8_t *blocks;     /* with their checks, as in sherd/blob.h */
    size_t size;               /* without those */
    struct s3_stretch stretch; /* its cuts, if it has any */
    bool is_urgent;

    bool is_taken;
    TAILQ_ENTRY(s3_hash_job) link;
};

/* Returns null after it has logged the reason. */
struct s3_hashers *s3_hashers_start(unsigned threads);

/* No job may be out. Null is allowed. */
void s3_hashers_stop(struct s3_hashers *h);

/* Both are called in the thread of `home`, and use the hashers of its gateway. */
void s3_hashers_add(struct gateway_loop *home, struct s3_hash_job *job);
void s3_hashers_hurry(struct gateway_loop *home, struct s3_hash_job *job);

#endif
