#include "client/engine/operations/waiting.h"

#include <errno.h>

#include "client/base/clock.h"
#include "client/value/compute.h"

/* The last operation points here, so that `internal` is not NULL while one is under way. */
static char end_of_list;

uint64_t sherd_waiting_timeout_us(const struct sherd_waiting *w, const struct sherd_op *op)
{
    return (op->timeout_ms ? op->timeout_ms : w->timeout_ms) * UINT64_C(1000);
}

struct sherd_op *sherd_waiting_after(const struct sherd_waiting *w, const struct sherd_op *before)
{
    if (!before) return w->first;
    return before->internal == &end_of_list ? NULL : before->internal;
}

int sherd_waiting_add(struct sherd_waiting *w, struct sherd_op *op)
{
    size_t key_max = sherd_ns_is_reserved(op->ns) ? SHERD_RESERVED_KEY_MAX : w->key_bytes_max;

    if (!sherd_plan_of(op->kind).is_known || op->key.size == 0 ||
        sherd_ns_number(op->ns) > UINT16_MAX || op->key.size > key_max)
        return -EINVAL;
    if (op->value.size > SHERD_VALUE_MAX || op->attributes.size > SHERD_ATTRIBUTES_MAX)
        return -EMSGSIZE;
    if (op->value.size != 0 && !op->value.data) return -EINVAL;
    if (op->attributes.size != 0 && !op->attributes.data) return -EINVAL;
    op->size = sherd_clock_now_us() + sherd_waiting_timeout_us(w, op); /* the deadline */
    op->uploader = 0;                                                  /* it is not counted */
    op->internal = &end_of_list;
    if (!w->last) {
        w->first = w->last = op;
    } else if (sherd_op_is_urgent(op)) {
        op->internal = w->first;
        w->first = op;
    } else {
        w->last->internal = op;
        w->last = op;
    }
    w->count++;
    return 0;
}

void sherd_waiting_mark_counted(const struct sherd_waiting *w, struct sherd_op *op)
{
    op->uploader = sherd_waiting_deadline_us(op) - sherd_waiting_timeout_us(w, op);
}

void sherd_waiting_remove(struct sherd_waiting *w, struct sherd_op *op, struct sherd_op *before)
{
    struct sherd_op *next = sherd_waiting_after(w, op);

    if (before)
        before->internal = op->internal;
    else
        w->first = next;
    if (w->last == op) w->last = before;
    if (w->passed_last == op) w->passed_last = before;
    w->count--;
}

bool sherd_waiting_has_half_left(const struct sherd_waiting *w, const struct sherd_op *op,
                                 uint64_t now_us)
{
    return now_us + sherd_waiting_timeout_us(w, op) / 2 < sherd_waiting_deadline_us(op);
}

bool sherd_waiting_can_wait(const struct sherd_waiting *w, uint64_t now_us)
{
    return !w->first || sherd_waiting_has_half_left(w, w->first, now_us);
}
