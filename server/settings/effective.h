/* effective.h - the value that each run-time setting has on this node, and where it comes from.
 *
 * It combines the map that the node has sealed with the configuration as it was read last. */
#ifndef SHERD_SERVER_SETTINGS_EFFECTIVE_H
#define SHERD_SERVER_SETTINGS_EFFECTIVE_H

#include <jansson.h>

#include "coord/replica/partition.h"

struct sherd_effective {
    struct sherd_setting_value of[SHERD_SETTINGS];
    struct sherd_settings configured;
    uint64_t map_version, reload_count; /* that `of` reflects */
};

/* `configured` has the settings with which the server starts. */
void sherd_effective_init(struct sherd_effective *e, const struct sherd_settings *configured);

/* Follows a new map or a reload, and is cheap without one. Returns the settings whose values have
 * changed, as bits by enum sherd_setting_id. */
unsigned sherd_effective_update(struct sherd_effective *e, const struct sherd_partitions *sealed);

/* Logs the values of these settings. */
void sherd_effective_log(const struct sherd_effective *e, unsigned settings);

/* The "settings" of STATS: for each name its "value", "text" and "source". */
json_t *sherd_effective_json(const struct sherd_effective *e);

#endif
