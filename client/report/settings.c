#include "client/report/settings.h"

#include <sherd/config.h>
#include <string.h>

#include "client/base/conf_settings.h"

static const char *text_at(const json_t *row, const char *key)
{
    const char *text = json_string_value(json_object_get(row, key));

    return text != NULL ? text : "";
}

static void add_to_rows(json_t *rows, const char *name, const json_t *setting, uint16_t node)
{
    const char *text = text_at(setting, "text"), *source = text_at(setting, "source");
    json_t *row;
    size_t i;

    json_array_foreach(rows, i, row)
    {
        if (strcmp(text_at(row, "name"), name) != 0 || strcmp(text_at(row, "text"), text) != 0 ||
            strcmp(text_at(row, "source"), source) != 0)
            continue;
        json_array_append_new(json_object_get(row, "nodes"), json_integer(node));
        return;
    }
    json_array_append_new(rows, json_pack("{s:s,s:I,s:s,s:s,s:[i]}", "name", name, "value",
                                          (json_int_t)report_stats_number(setting, NULL, "value"),
                                          "text", text, "source", source, "nodes", (int)node));
}

json_t *report_settings_json(const struct report_health *health, uint16_t wanted, const char *only)
{
    json_t *rows = json_array(), *unreachable = json_array();
    const char *name;

    for (size_t i = 0; (name = sherd_config_name(i)) != NULL; i++) {
        if (only != NULL && !sherd_setting_is_named(name, only)) continue;
        json_array_clear(unreachable);
        for (uint16_t node = 0; node < health->count; node++) {
            if (health->nodes[node].is_removed) continue;
            const json_t *setting =
                json_object_get(json_object_get(health->nodes[node].stats, "settings"), name);

            if (wanted != SHERD_CONFIG_CLUSTER && node != wanted) continue;
            if (setting != NULL)
                add_to_rows(rows, name, setting, node);
            else
                json_array_append_new(unreachable, json_integer(node));
        }
    }
    return json_pack("{s:o,s:o}", "settings", rows, "unreachable", unreachable);
}

const char *report_settings_refusal(enum sherd_outcome outcome)
{
    switch (outcome) {
    case SHERD_BAD_ARGUMENT: return "the cluster has too few nodes for so many copies";
    case SHERD_UNCERTAIN: return "it may still take effect; 'sherd config list' shows it";
    case SHERD_NO_QUORUM:
    case SHERD_TIMEOUT:
        return "nothing changed: the keeper does not answer, or is not ready; see 'sherd status'";
    default: return NULL;
    }
}
