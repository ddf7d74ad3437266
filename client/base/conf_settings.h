/* conf_settings.h - the names of the run-time settings, and their values as text.
 *
 * The configuration file, the environment and `sherd config` all read values through this table. */
#ifndef SHERD_CLIENT_BASE_CONF_SETTINGS_H
#define SHERD_CLIENT_BASE_CONF_SETTINGS_H

#include <stddef.h>

#include "coord/map/settings.h"

enum { SHERD_SETTING_TEXT_SIZE = 32 };

const char *sherd_setting_name(enum sherd_setting_id id);

/* Completes the sentence "It must be ...". */
const char *sherd_setting_must_be(enum sherd_setting_id id);

/* Ignores letter case, and takes '-' for '_'. */
bool sherd_setting_is_named(const char *name, const char *text);

/* Returns the setting of that name, or SHERD_SETTINGS. */
enum sherd_setting_id sherd_setting_find(const char *name);

/* For any other setting of the file: what an operator does to change it, as part of a sentence. */
const char *sherd_conf_how_to_change(const char *name);

/* Returns 0, or -EINVAL if `text` is no value that the setting allows. */
int sherd_setting_parse(enum sherd_setting_id id, const char *text, uint64_t *value);

/* Writes the value so that it parses to the same number, and returns `out`. */
const char *sherd_setting_format(enum sherd_setting_id id, uint64_t value,
                                 char out[SHERD_SETTING_TEXT_SIZE]);

#endif
