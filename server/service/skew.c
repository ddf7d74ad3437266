/* skew.c - whether this node's wall clock is far from the others'. If it is ahead, what has expired
 * by it, or is old enough to be forgotten, then need not be (PROTOCOL 8). */
#include <inttypes.h>

#include "client/base/log.h"
#include "server/service/service_parts.h"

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

void sherd_service_compare_clocks(struct sherd_service *s)
{
    int64_t lead_ms = 0;

    s->skew.is_unknown = !atomic_load(&s->signals->has_clock_offset);
    if (!s->skew.is_unknown)
        lead_ms =
            (int64_t)s->wall_ms - (int64_t)s->now_ms - atomic_load(&s->signals->clock_offset_ms);
    s->skew.is_behind = lead_ms < -SHERD_CLOCK_AHEAD_MAX_MS;
    s->skew.lead_ms = lead_ms > SHERD_CLOCK_AHEAD_MAX_MS ? (uint64_t)lead_ms : 0;
    report(&s->skew, s->now_ms);
}

void sherd_service_note_ballot(struct sherd_service *s, uint16_t partition, struct sherd_ballot b)
{
    /* This node's clock must agree, because the cluster's time lags when all clocks step ahead. */
    if (s->skew.is_unknown || !sherd_ballot_is_ahead(b, s->wall_ms)) return;
    int64_t cluster_ms = (int64_t)s->now_ms + atomic_load(&s->signals->clock_offset_ms);

    if (sherd_ballot_freezes(b, s->states[partition].epoch, (uint64_t)cluster_ms))
        sherd_frozen_note(&s->signals->frozen, partition, b.epoch);
}
