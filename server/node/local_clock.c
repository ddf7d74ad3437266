#include "server/node/local_clock.h"

#include <inttypes.h>

#include "client/base/clock.h"
#include "client/base/log.h"

enum {
    QUIET_MS = 10000, /* after a pause, the others' last words are old for a moment */
    FAR_MS = SHERD_CLOCK_AHEAD_MAX_MS / 2,
};

static void report(struct sherd_skew *skew, uint64_t now_ms)
{
    if (!skew->is_far) {
        if (skew->is_reported) log_info("this node's clock agrees with the others' again");
        skew->is_reported = false;
        skew->agreed_ms = now_ms;
    } else if (!skew->is_reported && now_ms - skew->agreed_ms > QUIET_MS) {
        log_warn("this node's clock is %s half the nodes' by %" PRId64 " s: until they agree, it "
                 "goes by theirs",
                 skew->offset_ms > 0 ? "ahead of" : "behind", imaxabs(skew->offset_ms) / 1000);
        skew->is_reported = true;
    }
}

void sherd_local_clock_compare(struct sherd_local_clock *clock)
{
    struct sherd_skew *skew = &clock->skew;

    clock->own_ms = clock->wall_ms;
    skew->is_unknown = !atomic_load(&clock->signals->has_clock_offset);
    skew->offset_ms = 0;
    if (!skew->is_unknown)
        skew->offset_ms = (int64_t)clock->own_ms - (int64_t)clock->now_ms -
                          atomic_load(&clock->signals->clock_offset_ms);
    skew->is_far = imaxabs(skew->offset_ms) > FAR_MS;
    if (skew->is_far) clock->wall_ms = (uint64_t)((int64_t)clock->own_ms - skew->offset_ms);
    report(skew, clock->now_ms);
}

void sherd_local_clock_read(struct sherd_local_clock *clock)
{
    clock->now_us = sherd_clock_now_us();
    clock->now_ms = clock->now_us / 1000;
    clock->wall_ms = sherd_clock_wall_ms_now();
    sherd_local_clock_compare(clock);
    if (!sherd_hlc_is_stranded(&clock->hlc, clock->wall_ms)) return;
    log_warn("the clock went back, by up to %" PRIu64 " s; partitions that were written at the "
             "later time get a new epoch",
             (sherd_clock_wall_ms(clock->hlc.last) - clock->wall_ms) / 1000);
    clock->hlc = (struct sherd_hlc){0};
}

uint64_t sherd_local_clock_for(const struct sherd_local_clock *clock, struct sherd_ballot b)
{
    bool is_in_doubt = clock->skew.is_far && clock->now_ms - clock->skew.agreed_ms <= QUIET_MS;
    int64_t off_ms = (int64_t)sherd_clock_wall_ms(b.clock) - (int64_t)clock->own_ms;

    return is_in_doubt && imaxabs(off_ms) <= FAR_MS ? clock->own_ms : clock->wall_ms;
}

void sherd_local_clock_note_ballot(const struct sherd_local_clock *clock,
                                   const struct sherd_partitions *partitions, uint16_t partition,
                                   struct sherd_ballot b)
{
    /* This node's clock must agree, because the cluster's time lags when all clocks step ahead. */
    if (clock->skew.is_unknown || !sherd_ballot_is_ahead(b, clock->own_ms)) return;
    int64_t cluster_ms = (int64_t)clock->now_ms + atomic_load(&clock->signals->clock_offset_ms);

    if (sherd_ballot_freezes(b, partitions->states[partition].epoch, (uint64_t)cluster_ms))
        sherd_frozen_note(&clock->signals->frozen, partition, b.epoch);
}
