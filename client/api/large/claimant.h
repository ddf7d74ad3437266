/* claimant.h - writes and renews the claim of one blob's writer (sherd/blob.h, PROTOCOL 8).
 *
 * A renewal is conditional on the version before it, so it fails once a collector has taken the
 * claim, or the claim has expired. */
#ifndef SHERD_CLIENT_API_LARGE_CLAIMANT_H
#define SHERD_CLIENT_API_LARGE_CLAIMANT_H

#include <sherd/blob.h>

#include "client/s3/claim.h"

struct sherd_claimant {
    struct sherd_client *client;
    struct sherd_blob_status *status; /* it sets the claim's members, and a failure */
    void (*on_done)(void *context);   /* when an operation has ended */
    void *context;

    uint32_t ns, term_ms;
    bool expires;
    bool is_busy, is_leaving;
    unsigned attempts;
    uint64_t renewed_us, lapse_us; /* by the monotonic clock, in case the cluster's is set back */
    uint64_t next_us, next_until_ms;
    struct sherd_op op;
    struct s3_key key;
    size_t value_size;
    uint8_t value[S3_CLAIM_BYTES_MAX];
};

/* The owner has set the first group of members, and zeroed the rest. */
void sherd_claimant_init(struct sherd_claimant *c, const struct sherd_blob_plan *plan);

/* Writes the claim if that is due. */
void sherd_claimant_renew(struct sherd_claimant *c);

/* The next renewal is due now, unless the claim has so long left. */
void sherd_claimant_extend(struct sherd_claimant *c, uint32_t term_ms);

/* Whether a write that begins now and takes so long ends before a collector may list the pieces. */
bool sherd_claimant_covers(const struct sherd_claimant *c, uint32_t timeout_ms);

/* Ends its work, and makes a claim that does not expire due if `gives_up`. Returns false while an
 * operation is under way. */
bool sherd_claimant_leave(struct sherd_claimant *c, bool gives_up);

#endif
