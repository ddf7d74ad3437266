#include "server/upkeep/tuning.h"

#include "client/base/log.h"

void sherd_tuning_begin(struct sherd_tuning *t, const struct sherd_conf *conf)
{
    sherd_effective_init(&t->settings, &conf->settings);
    sherd_scrub_begin(t->scrub, conf->scrub_rate_bytes);
    atomic_store(&t->signals->recovery_rate_bytes, conf->recovery_rate_bytes);
    atomic_store(&t->signals->scrub_rate_bytes, conf->scrub_rate_bytes);
    atomic_store(&t->signals->spare_bytes, t->budget->spare);
}

/* The budget passes the limit on to the memory store, and caches evict down to it. */
static void set_memory(struct sherd_tuning *t, uint64_t bytes)
{
    sherd_budget_set(t->budget, bytes);
    sherd_work_queues_bound(t->queues, t->budget->bytes);
    sherd_unread_limit(t->unread, t->budget->spare);
    atomic_store(&t->signals->spare_bytes, t->budget->spare);
    sherd_eviction_note_new_limit(t->eviction);
}

static void apply(struct sherd_tuning *t, enum sherd_setting_id id, uint64_t value)
{
    struct sherd_store *store = t->stores->main;

    switch (id) {
    case SHERD_SETTING_MAX_MEMORY: set_memory(t, value); break;
    case SHERD_SETTING_MAX_DISK:
        if (store->ops->limit_files) store->ops->limit_files(store, value);
        sherd_eviction_note_new_limit(t->eviction);
        break;
    case SHERD_SETTING_RECOVERY_RATE: atomic_store(&t->signals->recovery_rate_bytes, value); break;
    case SHERD_SETTING_SCRUB_RATE:
        sherd_scrub_set_rate(t->scrub, value);
        atomic_store(&t->signals->scrub_rate_bytes, value);
        break;
    case SHERD_SETTING_LOG_LEVEL: log_set_level((int)value); break;
    default: break; /* read from the map where they are needed */
    }
}

bool sherd_tuning_follow(struct sherd_tuning *t)
{
    unsigned changed = sherd_effective_update(&t->settings, t->partitions);

    t->scrub->follows_size = t->settings.of[SHERD_SETTING_SCRUB_RATE].source == SHERD_FROM_DEFAULT;
    if (changed == 0) return false;
    for (enum sherd_setting_id id = 0; id < SHERD_SETTINGS; id++)
        if (changed >> id & 1) apply(t, id, t->settings.of[id].value);
    sherd_effective_log(&t->settings, changed);
    return changed >> SHERD_SETTING_MAX_MEMORY & 1;
}
