#include "server/context/timeline.h"

#include <stddef.h>
#include <sys/param.h>

enum { RINGS = 3 };

static const struct ring {
    uint64_t step_ms;
    size_t first, count; /* in `steps` */
} rings[RINGS] = {
    {1000,   0,   120                       },
    {10000,  120, 360                       },
    {300000, 480, SHERD_TIMELINE_STEPS - 480},
};

void sherd_timeline_add(struct sherd_timeline *t, uint64_t now_ms, const struct sherd_sample *s)
{
    for (const struct ring *r = rings; r < rings + RINGS; r++) {
        uint64_t number = now_ms / r->step_ms;
        struct sherd_timeline_step *step = &t->steps[r->first + number % r->count];

        if (step->number != number) *step = (struct sherd_timeline_step){.number = number};
        step->count++;
        step->sum.time_ms = s->time_ms;
#define X(name) step->sum.name += s->name;
        SHERD_SAMPLE_MAP(X)
#undef X
    }
}

static const struct ring *ring_for(uint64_t last_ms)
{
    const struct ring *r = rings;

    while (r < rings + RINGS - 1 && r->step_ms * r->count < last_ms)
        r++;
    return r;
}

uint64_t sherd_timeline_step_ms(uint64_t last_ms) { return ring_for(last_ms)->step_ms; }

void sherd_timeline_each(const struct sherd_timeline *t, uint64_t now_ms, uint64_t last_ms,
                         void (*visit)(void *context, const struct sherd_sample *mean),
                         void *context)
{
    const struct ring *r = ring_for(last_ms);
    uint64_t end = now_ms / r->step_ms + 1;
    uint64_t count = howmany(MIN(last_ms, r->step_ms * r->count), r->step_ms);

    for (uint64_t number = end - MIN(end, count); number < end; number++) {
        const struct sherd_timeline_step *step = &t->steps[r->first + number % r->count];
        struct sherd_sample mean = step->sum;

        if (step->number != number || step->count == 0) continue;
#define X(name) mean.name = (mean.name + step->count / 2) / step->count;
        SHERD_SAMPLE_MAP(X)
#undef X
        visit(context, &mean);
    }
}
