/* follower.h - collects the keys that are written during a backup from the logs of the nodes, and
 * has the nodes hold writes back (PROTOCOL 12).
 *
 * Every node that answers is followed. If a voter stops answering or has dropped its log, or one
 * without a log has answered anything, writes may have been missed, and the backup must begin
 * again. */
#ifndef SHERD_CLIENT_API_SNAPSHOT_FOLLOWER_H
#define SHERD_CLIENT_API_SNAPSHOT_FOLLOWER_H

#include "client/api/client.h"
#include "client/api/snapshot/key_set.h"
#include "client/api/snapshot/ledger.h"

struct sherd_followed {
    struct sherd_follower *owner;
    bool is_followed; /* it keeps a log */
    bool is_asked;
    bool votes, has_more; /* by its last answer */
    uint64_t last_heard;  /* sherd_engine_last_heard() at the end of the last collect */
};

/* The owner sets the first group of members and zeroes the rest. */
struct sherd_follower {
    struct sherd_client *client;
    struct sherd_ledger *ledger;
    uint16_t ns_count;
    uint16_t ns_ids[SHERD_NS_MAX]; /* as in the map */

    struct sherd_key_set written; /* the owner takes keys out, and may put some back */
    uint64_t pause_end_us;        /* the owner sets it, and the next collect tells the nodes */
    uint16_t gap_node;            /* after -ESTALE: the node that is the cause */
    uint64_t id, collected_us;
    bool has_begun, has_gap, is_denied, lacks_memory;
    struct sherd_followed nodes[SHERD_NODES_MAX];
};

/* Has the nodes begin new logs. 0, or a negative errno. */
int sherd_follower_begin(struct sherd_follower *f);

/* Adds to `written` all keys that the nodes had accepted a write of when this was called.
 * 0, -ESTALE if some may be missing, or another negative errno. */
int sherd_follower_collect(struct sherd_follower *f);

/* The same if the last time is a while ago, so that the logs do not overflow. */
int sherd_follower_keep_up(struct sherd_follower *f);

/* Ends the logs and any pause. It may begin again afterwards. */
void sherd_follower_end(struct sherd_follower *f);

#endif
