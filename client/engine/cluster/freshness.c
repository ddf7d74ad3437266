#include "client/engine/cluster/freshness.h"

#include <sys/param.h>

#include "client/engine/cluster/connector.h"

static bool was_idle(const struct sherd_freshness *f)
{
    return f->peers->now_us > f->peers->ponged_us + SHERD_IDLE_US;
}

bool sherd_freshness_is_behind(const struct sherd_freshness *f)
{
    return f->current->map && f->version_told > f->current->map->version;
}

void sherd_freshness_note_version(struct sherd_freshness *f, uint64_t version)
{
    if (version <= f->version_told) return;
    f->version_told = version;
    if (f->has_woken)
        f->wake_until_us = f->peers->now_us + SHERD_GREET_US; /* however late it is read */
}

/* Its PONG came, but not the map. */
static bool has_failed_to_catch_up(const struct sherd_freshness *f)
{
    return f->peers->now_us < f->caught_up_us + SHERD_IDLE_US && sherd_freshness_is_behind(f);
}

void sherd_freshness_wake_up(struct sherd_freshness *f)
{
    /* PINGs leave with this one: ticks may all fall between the operations of a light load. */
    if (f->peers->now_us > f->peers->ponged_us + SHERD_IDLE_US / 2) f->peers->tick_us = 0;
    if (f->has_woken) return;
    /* Not for each operation, where nobody answers. */
    if (f->peers->now_us < f->wake_until_us + SHERD_IDLE_US) return;
    if (was_idle(f))
        f->version_told = 0;
    else if (!has_failed_to_catch_up(f))
        return;
    f->wake_until_us = f->peers->now_us + SHERD_GREET_US;
    f->has_woken = true;
}

/* The operation must still have time for its own round trip. */
bool sherd_freshness_is_waking_up(const struct sherd_freshness *f, uint64_t deadline_us)
{
    return f->peers->now_us < f->wake_until_us && (was_idle(f) || sherd_freshness_is_behind(f)) &&
           f->peers->now_us + 2 * f->peers->round_trip_us < deadline_us;
}

bool sherd_freshness_begin_catch_up(struct sherd_freshness *f, uint64_t begun_us)
{
    /* Not for each call, where nobody answers. */
    if (!f->current->map || begun_us <= MAX(f->peers->ponged_us, f->caught_up_us) + SHERD_IDLE_US)
        return false;
    f->version_told = 0;
    return true;
}

/* The map that a PONG tells of has as long again as the PONG had. */
bool sherd_freshness_is_catching_up(const struct sherd_freshness *f, uint64_t begun_us)
{
    if (sherd_freshness_is_behind(f))
        return f->peers->now_us < begun_us + SHERD_GREET_US + SHERD_GREET_US;
    return was_idle(f) && f->peers->now_us < begun_us + SHERD_GREET_US;
}

void sherd_freshness_end_catch_up(struct sherd_freshness *f) { f->caught_up_us = f->peers->now_us; }
