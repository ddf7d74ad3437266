/* shortage.c - tells the caller which limit its writes have met. */
#include <sherd/async.h>
#include <sherd/shortage.h>
#include <sys/param.h>

#include "client/api/client.h"
#include "client/base/clock.h"
#include "client/engine/shortages.h"

/* An upload that fails deletes its chunks for some seconds before it returns. */
static constexpr uint64_t REMEMBERED_US = 10'000'000;
/* The refusals of one write come within this time. */
static constexpr uint64_t SAME_WRITE_US = 100'000;

static bool has_disks(const struct sherd_map *map)
{
    for (uint16_t i = 0; i < map->node_count; i++)
        if (map->nodes[i].has_disk) return true;
    return false;
}

enum sherd_shortage sherd_shortage_of(struct sherd_client *c, uint32_t ns)
{
    const struct sherd_engine *engine = sherd_client_engine(c);
    const struct sherd_map *map = sherd_engine_map(engine);
    struct sherd_ns_rules rules;

    if (!sherd_ns_rules(c, sherd_ns_number(ns), &rules)) return SHERD_SHORTAGE_UNKNOWN;

    const struct sherd_namespace *found =
        sherd_namespaces_numbered(&map->namespaces, (uint16_t)(rules.number - 1));
    struct sherd_refused_writes refused =
        sherd_engine_shortages(engine)->namespaces[found - map->namespaces.list];
    uint64_t last_us = MAX(refused.by_quota_us, refused.by_store_us);

    if (last_us == 0 || sherd_clock_now_us() > last_us + REMEMBERED_US)
        return SHERD_SHORTAGE_UNKNOWN;
    if (refused.by_quota_us + SAME_WRITE_US >= last_us) return SHERD_SHORTAGE_QUOTA;
    return found->tier == SHERD_TIER_DISK && has_disks(map) ? SHERD_SHORTAGE_DISK
                                                            : SHERD_SHORTAGE_MEMORY;
}

const char *sherd_shortage_text(enum sherd_shortage shortage)
{
    switch (shortage) {
    case SHERD_SHORTAGE_QUOTA:
        return "nothing changed: the namespace's quota has no room left for this value";
    case SHERD_SHORTAGE_DISK:
        return "nothing changed: the nodes' disks are full, with no room left for this value";
    case SHERD_SHORTAGE_MEMORY:
        return "nothing changed: the nodes' memory is full, with no room left for this value";
    default: return sherd_outcome_text(SHERD_FULL);
    }
}
