#include "client/gateway/s3/store/convoy.h"

#include <sys/param.h>

enum {
    CROWD_MIN = 8,
    ENOUGH = 16,
    WAIT_MS = 3, /* at most; the clock's grain makes it up to one less */
    PERIOD_MS = 100,
};

static unsigned crowd_of(const struct s3_convoy *c) { return MAX(c->peak, c->earlier_peak); }

static int turn(struct gateway_task *task)
{
    struct s3_convoy *c = (struct s3_convoy *)task;

    if (c->waiting_count == 0) return -1;

    uint64_t now_ms = gateway_now_ms();

    if (now_ms < c->due_ms && c->waiting_count < MIN(crowd_of(c) - crowd_of(c) / 8, ENOUGH))
        return (int)(c->due_ms - now_ms);
    for (; c->waiting_count > 0; c->waiting_count--) {
        struct s3_convoy_member *member = STAILQ_FIRST(&c->waiting);

        STAILQ_REMOVE_HEAD(&c->waiting, link);
        member->start(member->context);
    }
    return 0;
}

void s3_convoy_init(struct s3_convoy *convoy, struct gateway_loop *loop)
{
    convoy->task = (struct gateway_task){.turn = turn, .is_last = true};
    STAILQ_INIT(&convoy->waiting);
    gateway_loop_add_task(loop, &convoy->task);
}

bool s3_convoy_join(struct s3_convoy *convoy, struct s3_convoy_member *member)
{
    uint64_t now_ms = gateway_now_ms(), period = now_ms / PERIOD_MS;

    if (period != convoy->period) {
        convoy->earlier_peak = period == convoy->period + 1 ? convoy->peak : 0;
        convoy->peak = 0;
        convoy->period = period;
    }
    convoy->count++;
    convoy->peak = MAX(convoy->peak, convoy->count);
    if (crowd_of(convoy) < CROWD_MIN) return false;
    if (convoy->waiting_count++ == 0) convoy->due_ms = now_ms + WAIT_MS;
    STAILQ_INSERT_TAIL(&convoy->waiting, member, link);
    return true;
}
