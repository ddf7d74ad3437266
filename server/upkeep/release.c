#include "server/upkeep/release.h"

#include <sys/param.h>

enum {
    PERIOD_MS = 1000,
    SLACK_BYTES_MIN = 4 << 20, /* less is not worth a release */
    SLACK_SHARE = 32,          /* of what the store holds */
    PAUSE_TIMES = 20,          /* so releases take a twentieth of the time at most */
};

static uint64_t other_bytes(struct sherd_release_sample sample)
{
    return sample.resident - MIN(sample.resident, sample.held);
}

bool sherd_release_is_due(struct sherd_release *r, struct sherd_release_sample sample)
{
    uint64_t needed = MAX(r->period_peak, sample.held);
    uint64_t slack = SLACK_BYTES_MIN + needed / SLACK_SHARE;
    bool is_quiet = sample.traffic - r->traffic < slack;

    r->period_peak = needed;
    r->peak = MAX(r->peak, needed);
    r->least_other = MIN(r->least_other, other_bytes(sample));
    if (sample.now_ms < r->period_end_ms) return false;
    r->period_end_ms = sample.now_ms + PERIOD_MS;
    r->period_peak = sample.held;
    r->traffic = sample.traffic;
    return r->peak > needed + slack || (is_quiet && other_bytes(sample) > r->least_other + slack);
}

void sherd_release_note_done(struct sherd_release *r, struct sherd_release_sample after,
                             uint64_t took_ms)
{
    r->peak = after.held;
    r->least_other = other_bytes(after);
    r->period_end_ms = after.now_ms + MAX(PERIOD_MS, PAUSE_TIMES * took_ms);
}
