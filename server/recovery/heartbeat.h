/* heartbeat.h - the exchange with the keeper: reports out, maps in.
 *
 * A report goes out every 200 ms, every 100 ms while this node has work or waits for LIVE, and at
 * once when there is news. The keeper pushes SEAL and LIVE, and again at each report of a node that
 * lacks them. Without a keeper nothing stops: a map that a peer shows is fetched from the
 * peers, if this node needs it, and sealed too. A keeper that has lost its file is sent the map
 * when it asks. While the service is stuck, as in a disk that hangs, no report goes out: to the
 * keeper the node is as absent as to clients, and is vacated in time.
 *
 * The engine finds the keeper. A change of keeper is like a restart of it: each answer replaces
 * what the last one said, and only facts about this node's own store outlast it. */
#ifndef SHERD_SERVER_RECOVERY_HEARTBEAT_H
#define SHERD_SERVER_RECOVERY_HEARTBEAT_H

#include "server/recovery/sealed.h"

struct sherd_heartbeat {
    struct sherd_engine *engine;
    struct sherd_sealed *sealed;
    struct sherd_progress *progress;
    struct sherd_signals *signals;
    uint64_t now_ms;         /* of the turn */
    uint64_t sent_ms;        /* last report */
    uint64_t sent_version;   /* ... of the map that it told of */
    uint64_t ask_ms;         /* when a peer may be asked for its map (again) */
    uint16_t ask_node;       /* ... and which */
    uint64_t needed_version; /* of the map to fetch from a peer; 0: none */
    uint64_t ticks;          /* of the service, when last looked at */
    uint64_t stuck_ms;       /* so long they have not changed */
    uint64_t opened;         /* the serial of the store at the start */
    uint64_t lease_term;     /* the last one that was seen to be held */
    bool is_heard;           /* the keeper has named a serial */
    bool reporting;          /* a report is not answered yet */
    bool is_refused;         /* the last one was */
    bool is_map_wanted;      /* by a keeper that has lost its file */
    bool asking;
};

/* Takes over the engine's pushes. */
void sherd_heartbeat_init(struct sherd_heartbeat *h, struct sherd_engine *engine,
                          struct sherd_sealed *sealed, struct sherd_progress *progress,
                          struct sherd_signals *signals);

/* Returns in how many ms at the latest the next turn should be, for news that must wait. */
uint32_t sherd_heartbeat_turn(struct sherd_heartbeat *h, const struct sherd_turn *t, bool busy);

#endif
