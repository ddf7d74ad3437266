#include "client/engine/operations/flow.h"

#include <sys/param.h>

#include "client/engine/operations/waiting.h"

enum {
    PERIOD_US = 10000,                 /* of the in-flight limit */
    WEIGHT_MAX = SHERD_PACE_BYTES / 4, /* of the largest values, too, several are under way */
    BULK_BYTES = 1 << 20,
    FEARED_BYTES = SHERD_CONGESTION_BASE_BYTES / 8, /* a client begins with eight reads */
};

void sherd_flow_init(struct sherd_flow *flow, struct sherd_peers *peers, uint32_t straggler_us)
{
    *flow = (struct sherd_flow){
        .peers = peers, .straggler_us = straggler_us, .feared_bytes = FEARED_BYTES};
}

void sherd_flow_advance(struct sherd_flow *flow)
{
    sherd_pace_advance(&flow->in_flight, flow->peers->now_us / PERIOD_US);
    sherd_congestion_advance(&flow->congestion, flow->peers->polled_us, flow->peers->round_trip_us);
    /* Connections that share a full link differ by as much as they take. */
    flow->peers->straggler_us =
        MAX(flow->straggler_us, MIN(flow->congestion.flight_us, SHERD_LATE_US));
}

uint64_t sherd_flow_due_us(const struct sherd_flow *flow)
{
    return sherd_flow_is_full(flow) ? (flow->in_flight.period + 1) * PERIOD_US : UINT64_MAX;
}

/* A read is likely as large as the last ones. */
static uint64_t bytes_of(const struct sherd_flow *flow, const struct sherd_op *op)
{
    return op->kind == SHERD_OP_GET ? MAX(flow->read_bytes, flow->feared_bytes) : op->value.size;
}

/* What is read is here twice: in shards, and whole. */
static uint64_t weight_of(const struct sherd_flow *flow, const struct sherd_op *op)
{
    uint64_t bytes = bytes_of(flow, op) * (op->kind == SHERD_OP_GET ? 2 : 1);

    return bytes < WEIGHT_MAX ? bytes : WEIGHT_MAX;
}

static bool is_subject_to_window(const struct sherd_flow *flow, const struct sherd_op *op)
{
    return bytes_of(flow, op) > SHERD_CONGESTION_SMALL_BYTES && !sherd_op_is_urgent(op);
}

bool sherd_flow_must_wait_for_link(const struct sherd_flow *flow, const struct sherd_op *op)
{
    bool is_full = op->value.size >= BULK_BYTES
                       ? sherd_congestion_is_full_for_bulk(&flow->congestion)
                       : sherd_congestion_is_full(&flow->congestion);

    return is_full && is_subject_to_window(flow, op) && sherd_peers_are_loaded(flow->peers);
}

bool sherd_flow_is_too_late(const struct sherd_flow *flow, const struct sherd_op *op,
                            uint64_t deadline_us, uint64_t timeout_us)
{
    uint64_t left_us = deadline_us > flow->peers->now_us ? deadline_us - flow->peers->now_us : 0;

    return sherd_congestion_is_too_late(&flow->congestion, op->kind != SHERD_OP_GET, left_us,
                                        timeout_us) &&
           is_subject_to_window(flow, op);
}

void sherd_flow_admit(struct sherd_flow *flow, struct sherd_run *run)
{
    run->share = sherd_pace_take(&flow->in_flight, weight_of(flow, run->user));
}

void sherd_flow_start(struct sherd_flow *flow, struct sherd_run *run)
{
    run->flight = sherd_congestion_begin(&flow->congestion, bytes_of(flow, run->user));
}

void sherd_flow_release(struct sherd_flow *flow, struct sherd_run *run)
{
    sherd_pace_give_back(&flow->in_flight, run->share);
    sherd_congestion_end(&flow->congestion, &run->flight,
                         run->op.answered && run->op.outcome == SHERD_OK);
    flow->evicting_bytes -= run->evicting_bytes;
    run->evicting_bytes = 0;
}

void sherd_flow_note_step(struct sherd_flow *flow, struct sherd_run *run)
{
    const struct sherd_operation *op = &run->op;

    if (op->phase == SHERD_PHASE_WRITING && sherd_writer_is_complete(&op->writer))
        sherd_congestion_note_quorum(&flow->congestion, &run->flight);
    /* Who waits for a lock or a quorum keeps no link busy, and must not keep others waiting. */
    if (op->phase == SHERD_PHASE_WAITING || op->phase == SHERD_PHASE_RESOLVING ||
        op->phase == SHERD_PHASE_QUEUEING)
        sherd_congestion_end(&flow->congestion, &run->flight, false);
}

/* Only of reads that have an answer: those that fail may well be the large ones. */
void sherd_flow_note_read(struct sherd_flow *flow, size_t size)
{
    flow->read_bytes = (7 * flow->read_bytes + size) / 8;
    flow->feared_bytes /= 2;
}

/* Most evictions read nothing, and many run at once. A PROMISE brings the value, of `number` bytes:
 * beyond a window of those it is not sent, and so tried again later. */
bool sherd_flow_admit_promise(struct sherd_flow *flow, struct sherd_run *run)
{
    if (!run->user || run->user->kind != SHERD_OP_EVICT || run->evicting_bytes != 0) return true;
    if (flow->evicting_bytes >= flow->peers->window_bytes) return false;
    run->evicting_bytes = (uint64_t)run->user->number;
    flow->evicting_bytes += run->evicting_bytes;
    return true;
}
