#include "server/settings/effective.h"

#include <sys/param.h>

#include "client/base/conf_settings.h"
#include "client/base/log.h"
#include "server/settings/reload.h"

static const char *const source_names[] = {
    [SHERD_FROM_DEFAULT] = "default", [SHERD_FROM_FILE] = "file", [SHERD_FROM_OPTION] = "option",
    [SHERD_FROM_CLUSTER] = "cluster", [SHERD_FROM_NODE] = "node",
};

void sherd_effective_init(struct sherd_effective *e, const struct sherd_settings *configured)
{
    *e = (struct sherd_effective){.configured = *configured};
    for (enum sherd_setting_id id = 0; id < SHERD_SETTINGS; id++)
        e->of[id] = sherd_settings_choose(id, NULL, NULL, configured);
}

/* Clients see only the map, so for a shared setting that counts, and not this node's file. */
static struct sherd_setting_value choose(const struct sherd_effective *e, enum sherd_setting_id id,
                                         const struct sherd_partitions *sealed)
{
    bool follows_map = sherd_setting_is_shared(id) && sealed->version != 0;

    return sherd_settings_choose(id, &sealed->node_settings, &sealed->settings,
                                 follows_map ? &sealed->configured : &e->configured);
}

unsigned sherd_effective_update(struct sherd_effective *e, const struct sherd_partitions *sealed)
{
    uint64_t reload_count = sherd_reload_count();
    unsigned changed = 0;

    if (e->map_version == sealed->version && e->reload_count == reload_count) return 0;
    if (e->reload_count != reload_count) sherd_reload_settings(&e->configured);
    e->map_version = sealed->version;
    e->reload_count = reload_count;
    for (enum sherd_setting_id id = 0; id < SHERD_SETTINGS; id++) {
        struct sherd_setting_value chosen = choose(e, id, sealed);

        if (chosen.value != e->of[id].value) changed |= 1u << id;
        e->of[id] = chosen;
    }
    return changed;
}

void sherd_effective_log(const struct sherd_effective *e, unsigned settings)
{
    char text[SHERD_SETTING_TEXT_SIZE];

    for (enum sherd_setting_id id = 0; id < SHERD_SETTINGS; id++)
        if (settings >> id & 1)
            log_info("%s = %s (source: %s)", sherd_setting_name(id),
                     sherd_setting_format(id, e->of[id].value, text),
                     source_names[e->of[id].source]);
}

json_t *sherd_effective_json(const struct sherd_effective *e)
{
    json_t *all = json_object();
    char text[SHERD_SETTING_TEXT_SIZE];

    for (enum sherd_setting_id id = 0; id < SHERD_SETTINGS; id++)
        json_object_set_new(all, sherd_setting_name(id),
                            json_pack("{s:I,s:s,s:s}", "value",
                                      (json_int_t)MIN(e->of[id].value, INT64_MAX), "text",
                                      sherd_setting_format(id, e->of[id].value, text), "source",
                                      source_names[e->of[id].source]));
    return all;
}
