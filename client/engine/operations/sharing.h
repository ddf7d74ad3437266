/* sharing.h - lets operations on one key share the rounds of one run.
 *
 * The run that talks to the nodes is the carrier. Its riders are the followers at the head of its
 * queue. They keep their own runs and deadlines, send nothing, and are answered with the carrier. A
 * carrier whose own caller has left goes on for as long as it has riders.
 *
 * A read rides on a read that has not started, so whatever is found was there after both were
 * submitted. An increment boards each time the carrier computes its value, which it does only when
 * no earlier attempt can take effect. That may be after the carrier's read: the write is sent later
 * still, and succeeds only if the value that was read is the current one. */
#ifndef SHERD_CLIENT_ENGINE_OPERATIONS_SHARING_H
#define SHERD_CLIENT_ENGINE_OPERATIONS_SHARING_H

#include "client/engine/operations/run.h"

enum { SHERD_SHARING_READS = 256 };

/* The latest reads, by the hash of their keys. An entry may be out of date, and a collision only
 * costs a chance to share. Zero it before first use. */
struct sherd_sharing {
    struct sherd_recent_read {
        uint64_t key_hash;
        struct sherd_run *run;
    } reads[SHERD_SHARING_READS];
};

/* Adds a run that is no write. Returns true if it rides on another, and false if it is to start. */
bool sherd_sharing_add_read(struct sherd_sharing *sharing, struct sherd_run *run);

/* `value` is what the carrier's own operation has computed. If that is an increment, this applies
 * the increments that follow it to `value`, in order, and makes them its riders. It stops before
 * the first follower that is different or would be refused, which then gets a round of its own. */
void sherd_sharing_add_increments(struct sherd_run *carrier, uint64_t wall_ms,
                                  struct sherd_new_value *value);

/* Makes the riders of a write ordinary followers again. No attempt of it may be alive. */
void sherd_sharing_dismiss(struct sherd_run *carrier);

/* Returns NULL if the run has no riders. */
static inline struct sherd_run *sherd_sharing_first_rider(const struct sherd_run *carrier)
{
    struct sherd_run *first = carrier->first_follower;

    return first && first->carrier ? first : NULL;
}

/* The latest deadline of the riders, or 0 if there are none. */
uint64_t sherd_sharing_last_deadline_us(const struct sherd_run *carrier);

#endif
