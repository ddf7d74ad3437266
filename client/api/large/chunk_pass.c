#include "client/api/large/chunk_pass.h"

#include <stdlib.h>
#include <sys/param.h>

#include "client/api/large/transfer.h"

enum { LANES = 32 };

struct sherd_chunk_lane {
    struct sherd_chunk_op chunk;
    unsigned attempts; /* 0: it is free */
};

static uint32_t lane_count(const struct sherd_chunk_pass *p) { return MIN(p->count, LANES); }

/* Nodes that are too full for a delete have refused the chunk too. */
static void judge(struct sherd_chunk_pass *p, struct sherd_chunk_lane *lane)
{
    struct sherd_op *op = &lane->chunk.op;

    if (op->kind == SHERD_OP_LOOK && sherd_piece_may_retry(op->outcome, lane->attempts) &&
        sherd_engine_submit(p->engine, op) == 0) {
        lane->attempts++;
        return;
    }
    lane->attempts = 0;
    if (p->outcome == SHERD_OK && op->outcome != SHERD_FULL)
        p->outcome = op->outcome == SHERD_NOT_FOUND ? SHERD_LOST : op->outcome;
}

/* Returns whether the lane is busy. */
static bool step_lane(struct sherd_chunk_pass *p, struct sherd_chunk_lane *lane)
{
    while (!lane->chunk.op.internal && p->outcome == SHERD_OK) {
        if (lane->attempts > 0) {
            judge(p, lane);
        } else if (p->next < p->count) {
            p->name.index = p->next++;
            lane->attempts = 1;
            sherd_chunk_op_submit(&lane->chunk, p->engine, &p->request, &p->name);
        } else {
            return false;
        }
    }
    return true;
}

bool sherd_chunk_pass_step(struct sherd_chunk_pass *p)
{
    bool is_busy = false;

    if (p->count == 0) return true;
    if (!p->lanes) p->lanes = calloc(lane_count(p), sizeof(*p->lanes));
    if (!p->lanes) {
        p->outcome = SHERD_NO_MEMORY;
        return true;
    }
    for (uint32_t i = 0; i < lane_count(p); i++)
        is_busy |= step_lane(p, &p->lanes[i]);
    if (is_busy && p->outcome == SHERD_OK) return false;
    sherd_chunk_pass_stop(p);
    return true;
}

void sherd_chunk_pass_stop(struct sherd_chunk_pass *p)
{
    for (uint32_t i = 0; p->lanes && i < lane_count(p); i++)
        sherd_chunks_forget(p->engine, &p->lanes[i].chunk.op);
    free(p->lanes);
    p->lanes = nullptr;
}
