#include "server/node/leases.h"

bool sherd_leases_set(struct sherd_leases *leases, uint64_t value, struct sherd_lease lease,
                      uint64_t now_ms)
{
    /* The reader's previous lease goes, and so do all that have lapsed. */
    for (size_t i = leases->count; i-- > 0;) {
        struct sherd_held_lease *held = &leases->list[i];

        if (held->until_ms <= now_ms || (held->value == value && held->reader == lease.reader))
            *held = leases->list[--leases->count];
    }
    if (lease.ms == 0) return true;
    if (leases->count == SHERD_LEASES_MAX) return false;
    leases->list[leases->count++] =
        (struct sherd_held_lease){value, lease.reader, now_ms + lease.ms};
    return true;
}

bool sherd_leases_has(const struct sherd_leases *leases, uint64_t value, uint64_t now_ms)
{
    for (size_t i = 0; i < leases->count; i++)
        if (leases->list[i].value == value && leases->list[i].until_ms > now_ms) return true;
    return false;
}
