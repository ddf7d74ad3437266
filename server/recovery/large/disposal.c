#include "server/recovery/large/disposal.h"

#include "server/recovery/jobs.h"

static void on_piece(struct sherd_op *op);

static bool submit(struct sherd_disposal *d, struct sherd_disposal_lane *lane,
                   enum sherd_op_kind kind, size_t key_size)
{
    lane->op = (struct sherd_op){
        .kind = kind,
        .key = {lane->key, key_size},
        .timeout_ms = SHERD_JOB_TIMEOUT_MS,
        .done = on_piece,
        .context = d
    };
    if (sherd_engine_submit(d->engine, &lane->op) == 0) return true;
    d->has_failed = true;
    return false;
}

static bool begin_piece(struct sherd_disposal *d, struct sherd_disposal_lane *lane)
{
    size_t size = d->next(d->context, lane->key);

    return size != 0 && submit(d, lane, d->may_be_gone ? SHERD_OP_LOOK : SHERD_OP_DELETE, size);
}

static void end_if_idle(struct sherd_disposal *d)
{
    if (d->running == 0)
        d->done(d->context, d->has_failed ? SHERD_DISPOSAL_FAILED : SHERD_DISPOSED);
}

static void on_piece(struct sherd_op *op)
{
    struct sherd_disposal_lane *lane = (struct sherd_disposal_lane *)op;
    struct sherd_disposal *d = op->context;
    enum sherd_outcome outcome = op->outcome;

    if (op->kind == SHERD_OP_LOOK && (outcome == SHERD_OK || outcome == SHERD_LOST)) {
        if (submit(d, lane, SHERD_OP_DELETE, op->key.size)) return;
    } else if (outcome != SHERD_OK && outcome != SHERD_NOT_FOUND && outcome != SHERD_NO_NAMESPACE) {
        d->has_failed = true;
    }
    if (begin_piece(d, lane)) return;
    d->running--;
    end_if_idle(d);
}

static void delete_all(struct sherd_disposal *d)
{
    d->has_failed = false;
    d->running = 0;
    while (d->running < d->lane_count && begin_piece(d, &d->lanes[d->running]))
        d->running++;
    end_if_idle(d);
}

static void on_leases(void *context)
{
    struct sherd_disposal *d = context;

    if (d->leases.locked > 0)
        d->done(d->context, SHERD_DISPOSAL_LEASED);
    else if (d->leases.acks == 0)
        d->done(d->context, SHERD_DISPOSAL_FAILED);
    else
        delete_all(d);
}

void sherd_disposal_start(struct sherd_disposal *d, struct sherd_bytes lease)
{
    const struct sherd_request question = {.kind = SHERD_LEASE, .key = lease};

    d->leases = (struct sherd_holders_call){.done = on_leases, .context = d};
    if (lease.size == 0)
        delete_all(d);
    else if (!sherd_holders_ask(d->engine, &question, &d->leases))
        d->done(d->context, SHERD_DISPOSAL_FAILED);
}
