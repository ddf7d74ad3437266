/* disposal.h - deletes pieces that nothing names any more, unless a reader holds a lease on them
 * (PROTOCOL 8).
 *
 * Every piece that a server frees goes this way. The other modules of this folder find out which
 * pieces are dead: reclaim.h from the news of a value, leftovers.h from the background scan, and
 * claims.h from the claims of S3 objects. All run on the background thread. */
#ifndef SHERD_SERVER_RECOVERY_LARGE_DISPOSAL_H
#define SHERD_SERVER_RECOVERY_LARGE_DISPOSAL_H

#include "client/engine/holders.h"

enum sherd_disposal_end : uint8_t {
    SHERD_DISPOSED,
    SHERD_DISPOSAL_LEASED, /* nothing was deleted */
    SHERD_DISPOSAL_FAILED,
};

struct sherd_disposal_lane {
    struct sherd_op op;
    uint8_t key[SHERD_KEY_BYTES_MAX];
};

/* The owner sets the first group of members. Keys are as nodes know them. */
struct sherd_disposal {
    struct sherd_engine *engine;
    /* Writes the next key, and returns its size, or 0 at the end. */
    size_t (*next)(void *context, uint8_t key[static SHERD_KEY_BYTES_MAX]);
    void (*done)(void *context, enum sherd_disposal_end end); /* perhaps before the start returns */
    void *context;
    bool may_be_gone; /* then each is looked at first, or a delete would leave a new tombstone */
    struct sherd_disposal_lane *lanes;
    unsigned lane_count;

    struct sherd_holders_call leases;
    unsigned running;
    bool has_failed;
};

/* `lease` is the name of the readers' lease. If it is empty, leases do not count. */
void sherd_disposal_start(struct sherd_disposal *d, struct sherd_bytes lease);

#endif
