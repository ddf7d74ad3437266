#include "server/node/local_clock.h"

#include <inttypes.h>

#include "client/base/clock.h"
#include "client/base/log.h"

enum { QUIET_MS = 10000 }; /* after a pause, the others' last words are old for a moment */

static void report(struct sherd_skew *skew, uint64_t now_ms)
{
    if (skew->lead_ms == 0) {
        if (skew->is_reported) log_info("this node's clock is no longer ahead");
        skew->is_reported = false;
        skew->agreed_ms = now_ms;
    } else if (!skew->is_reported && now_ms - skew->agreed_ms > QUIET_MS) {
        log_warn("this node's clock is ahead of half the nodes' by %" PRIu64 " s: until they "
                 "agree, it frees nothing that has expired",
                 skew->lead_ms / 1000);
        skew->is_reported = true;
    }
}

void sherd_local_clock_compare(struct sherd_local_clock *clock)
{
    int64_t lead_ms = 0;

    clock->skew.is_unknown = !atomic_load(&clock->signals->has_clock_offset);
    if (!clock->skew.is_unknown)
        lead_ms = (int64_t)clock->wall_ms - (int64_t)clock->now_ms -
                  atomic_load(&clock->signals->clock_offset_ms);
    clock->skew.offset_ms = lead_ms;
    clock->skew.is_behind = lead_ms < -SHERD_CLOCK_AHEAD_MAX_MS;
    clock->skew.lead_ms = lead_ms > SHERD_CLOCK_AHEAD_MAX_MS ? (uint64_t)lead_ms : 0;
    report(&clock->skew, clock->now_ms);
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

void sherd_local_clock_note_ballot(const struct sherd_local_clock *clock,
                                   const struct sherd_partitions *partitions, uint16_t partition,
                                   struct sherd_ballot b)
{
    /* This node's clock must agree, because the cluster's time lags when all clocks step ahead. */
    if (clock->skew.is_unknown || !sherd_ballot_is_ahead(b, clock->wall_ms)) return;
    int64_t cluster_ms = (int64_t)clock->now_ms + atomic_load(&clock->signals->clock_offset_ms);

    if (sherd_ballot_freezes(b, partitions->states[partition].epoch, (uint64_t)cluster_ms))
        sherd_frozen_note(&clock->signals->frozen, partition, b.epoch);
}
