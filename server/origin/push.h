/* push.h - writes a key's new value to its origin, or deletes the key there. */
#ifndef SHERD_SERVER_ORIGIN_PUSH_H
#define SHERD_SERVER_ORIGIN_PUSH_H

#include "client/value/compute.h"
#include "server/origin/worker.h"

/* What a write makes of a key. */
struct sherd_origin_change {
    bool is_deletion;
    struct sherd_bytes value;
    struct sherd_chunks_name chunks; /* in its place, with their uploader */
};

/* Returns OK, UNCERTAIN, or why nothing has changed. *is_in_flight is set if the origin has not
 * answered in time and may still act. The caller must then let its lock lapse, or that write could
 * overtake the next one. */
enum sherd_outcome sherd_origin_push(struct sherd_worker *w,
                                     const struct sherd_origin_change *change, bool *is_in_flight);

#endif
