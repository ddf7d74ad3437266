/* flow.h - flow control: accounts for the bytes of the operations in progress, and says whether
 * another may start.
 *
 * It combines the in-flight limit (pace.h), which protects the processor's caches, with the
 * congestion window (congestion.h), which protects the link. It also bounds what evictions read.
 * The window and the credit of each node are the business of client/net. */
#ifndef SHERD_CLIENT_ENGINE_OPERATIONS_FLOW_H
#define SHERD_CLIENT_ENGINE_OPERATIONS_FLOW_H

#include "client/engine/operations/run.h"
#include "client/net/peers.h"

struct sherd_flow {
    struct sherd_peers *peers;
    uint32_t straggler_us; /* as configured; the peers have the one that holds now */
    /* With more under way than a processor's cache holds, each copy comes from memory, and answers
     * wait so long behind others that healthy nodes are taken for stragglers. */
    struct sherd_pace in_flight;
    struct sherd_congestion congestion;
    uint64_t evicting_bytes; /* of the values that evictions read */
    uint64_t read_bytes;     /* the mean size of the values that callers got lately */
    uint64_t feared_bytes;   /* the least that a read counts for; each halves it, as a slow start */
};

void sherd_flow_init(struct sherd_flow *flow, struct sherd_peers *peers, uint32_t straggler_us);

/* Moves to the time of this turn, and sets the peers' straggler deadline from the link's delay. */
void sherd_flow_advance(struct sherd_flow *flow);

/* True if the in-flight limit is reached. */
static inline bool sherd_flow_is_full(const struct sherd_flow *flow)
{
    return sherd_pace_is_full(&flow->in_flight);
}

/* When time alone will make room under the in-flight limit, or UINT64_MAX if there is room. */
uint64_t sherd_flow_due_us(const struct sherd_flow *flow);

/* True if the congestion window holds this operation back. */
bool sherd_flow_must_wait_for_link(const struct sherd_flow *flow, const struct sherd_op *op);

/* True if the operation has too little of its timeout left to get through the link. */
bool sherd_flow_is_too_late(const struct sherd_flow *flow, const struct sherd_op *op,
                            uint64_t deadline_us, uint64_t timeout_us);

/* A run counts toward the in-flight limit once it is admitted, and toward the congestion window
 * once it is started, which may be later for a write. Releasing it ends both. */
void sherd_flow_admit(struct sherd_flow *flow, struct sherd_run *run);
void sherd_flow_start(struct sherd_flow *flow, struct sherd_run *run);
void sherd_flow_release(struct sherd_flow *flow, struct sherd_run *run);

/* Notes how far a run has come. Call it after each step. */
void sherd_flow_note_step(struct sherd_flow *flow, struct sherd_run *run);

/* Notes the size of a value that a caller got. */
void sherd_flow_note_read(struct sherd_flow *flow, size_t size);

/* True if the run may send a PROMISE now. Only evictions are ever held back. */
bool sherd_flow_admit_promise(struct sherd_flow *flow, struct sherd_run *run);

#endif
