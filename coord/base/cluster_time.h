/* cluster_time.h - the cluster's time, as a client derives it from the clocks of the nodes.
 *
 * A client never reads its own wall clock. Each PONG carries the wall clock of a node, which gives
 * that node's offset from the client's monotonic clock. The cluster's time is the monotonic clock
 * plus the median of these offsets, so one wrong node does not decide it. It follows the nodes when
 * their clocks are set, in either direction. Pure: the engine and the simulator both use it. */
#ifndef SHERD_COORD_BASE_CLUSTER_TIME_H
#define SHERD_COORD_BASE_CLUSTER_TIME_H

#include <sherd/base.h>
#include <stddef.h>
#include <stdint.h>

#include "coord/base/bytes.h"

enum { SHERD_PONG_BODY_BYTES = 8 };

/* The body of a node's PONG. */
static inline struct sherd_bytes sherd_pong_body(uint64_t wall_ms,
                                                 uint8_t out[SHERD_PONG_BODY_BYTES])
{
    sherd_bytes_put_u64(out, wall_ms);
    return (struct sherd_bytes){out, SHERD_PONG_BODY_BYTES};
}

/* What a client knows of one node's clock. Zero is a valid start. */
struct sherd_node_clock {
    int64_t offset_us; /* the node's wall clock minus the client's monotonic clock */
    uint64_t read_us;  /* when its last PONG arrived; 0: never */
    bool is_precise;   /* the offset comes from a round trip of less than a second */
};

/* Takes the body of a PONG that was asked for at `asked_us` and read at `now_us`. A malformed body
 * is ignored. Returns true if it contradicts the earlier readings by more than a second, which
 * means that a clock was set or the client's machine was paused. */
bool sherd_node_clock_read(struct sherd_node_clock *c, struct sherd_bytes body, uint64_t asked_us,
                           uint64_t now_us);

/* Zero is a valid start. */
struct sherd_cluster_time {
    int64_t offset_us; /* the cluster's time minus the client's monotonic clock */
    bool is_known;     /* some node has told its time */
    bool is_confirmed; /* a second node agrees with it to within a second, or three have voted */
};

/* Estimates the time anew from the clocks of the `count` nodes that can be reached, and reorders
 * `clocks`. Of an even number the earlier median counts, so that nothing expires early. `absent` is
 * the number of nodes that were heard before and cannot be reached now. Where fewer than three
 * nodes are left, those vote for the previous estimate. A step ahead of more than a second needs
 * more than half of all nodes, the absent ones included. */
void sherd_cluster_time_update(struct sherd_cluster_time *t, struct sherd_node_clock *clocks,
                               size_t count, size_t absent);

/* Milliseconds since 1970 at the monotonic time `now_us`, or 0 while the time is unknown. */
static inline uint64_t sherd_cluster_time_ms(const struct sherd_cluster_time *t, uint64_t now_us)
{
    int64_t time_us = (int64_t)now_us + t->offset_us;

    return t->is_known && time_us > 0 ? (uint64_t)time_us / 1000 : 0;
}

#endif
