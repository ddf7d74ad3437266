/* config.c - run-time settings: the keeper changes them, and the map carries them. */
#include <errno.h>
#include <sherd/config.h>
#include <stdio.h>

#include "client/api/client.h"
#include "client/api/map_change.h"
#include "client/base/conf.h"
#include "client/base/conf_settings.h"
#include "coord/membership/map_codec.h"

static_assert((int)SHERD_CONFIG_CLUSTER == (int)SHERD_NO_NODE, "both stand for the cluster");

const char *sherd_config_name(size_t index)
{
    return index < SHERD_SETTINGS ? sherd_setting_name((enum sherd_setting_id)index) : NULL;
}

static void explain_unknown(const char *name, char *why, size_t why_size)
{
    const char *known;

    for (size_t i = 0; (known = sherd_conf_setting_at(i)); i++) {
        if (!sherd_setting_is_named(known, name)) continue;
        (void)snprintf(why, why_size, "%s is no run-time setting: %s", known,
                       sherd_conf_how_to_change(known));
        return;
    }
    (void)snprintf(why, why_size, "there is no setting '%.60s'", name);
}

static bool describe(uint16_t node, const char *name, const char *value,
                     struct sherd_setting_change *out, char *why, size_t why_size)
{
    enum sherd_setting_id id = sherd_setting_find(name);

    *out = (struct sherd_setting_change){.node = node, .setting = (uint8_t)id, .unsets = !value};
    if (id == SHERD_SETTINGS)
        explain_unknown(name, why, why_size);
    else if (node != SHERD_CONFIG_CLUSTER && sherd_setting_is_shared(id))
        (void)snprintf(why, why_size, "%s is for the whole cluster, not for one node",
                       sherd_setting_name(id));
    else if (value && sherd_setting_parse(id, value, &out->value) < 0)
        (void)snprintf(why, why_size, "%s must be %s, not '%.60s'", sherd_setting_name(id),
                       sherd_setting_must_be(id), value);
    else
        return true;
    return false;
}

bool sherd_config_check(uint16_t node, const char *name, const char *value, char *why,
                        size_t why_size)
{
    struct sherd_setting_change change;

    return describe(node, name, value, &change, why, why_size);
}

static bool is_in(const struct sherd_map *map, const void *context)
{
    const struct sherd_setting_change *change = context;

    if (change->node != SHERD_NO_NODE && change->node >= map->node_count) return false;

    const struct sherd_settings *settings =
        change->node == SHERD_NO_NODE ? &map->settings : &map->nodes[change->node].settings;

    return sherd_settings_has(settings, change->setting) != change->unsets &&
           settings->values[change->setting] == change->value;
}

int sherd_config_set(struct sherd_client *c, uint16_t node, const char *name, const char *value,
                     enum sherd_outcome *outcome)
{
    uint8_t body[SHERD_SETTING_CHANGE_BYTES];
    struct sherd_setting_change setting;
    struct sherd_map_change change = {
        SHERD_CONFIGURE, {body, sizeof(body)},
         is_in, &setting
    };

    if (!describe(node, name, value, &setting, NULL, 0)) return -EINVAL;
    sherd_setting_change_encode(&setting, body);
    return sherd_map_change_make(c, &change, outcome);
}

int sherd_config_get(struct sherd_client *c, uint16_t node, const char *name, uint64_t *value,
                     enum sherd_outcome *outcome)
{
    enum sherd_setting_id id = sherd_setting_find(name);
    const struct sherd_map *map = NULL;

    if (id == SHERD_SETTINGS) return -EINVAL;

    int rc = sherd_client_wait_for_map(c, sherd_client_timeout_ms(c), &map);
    if (rc < 0) return rc;
    if (!map) {
        *outcome = sherd_engine_map_outcome(sherd_client_engine(c));
        return 0;
    }

    bool is_node = node < map->node_count;
    struct sherd_setting_value chosen = sherd_settings_choose(
        id, is_node ? &map->nodes[node].settings : NULL, &map->settings, &map->configured);
    bool is_known = sherd_setting_is_shared(id) || chosen.source != SHERD_FROM_DEFAULT;

    *value = chosen.value;
    *outcome = is_known && (is_node || node == SHERD_CONFIG_CLUSTER) ? SHERD_OK : SHERD_NOT_FOUND;
    return 0;
}
