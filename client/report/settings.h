/* settings.h - the run-time settings that the nodes report, and why a change of one was refused. */
#ifndef SHERD_CLIENT_REPORT_SETTINGS_H
#define SHERD_CLIENT_REPORT_SETTINGS_H

#include "client/report/health.h"

/* Returns the JSON of `sherd config list`, or NULL if there is no memory. Nodes that agree on a
 * value and its source share a row, and a server of another cluster counts as unreachable. `wanted`
 * is one node or SHERD_CONFIG_CLUSTER, and `only` is the name of one setting or NULL. */
json_t *report_settings_json(const struct report_health *health, uint16_t wanted, const char *only);

/* What an outcome of sherd_config_set() means, or NULL if its usual text says all. */
const char *report_settings_refusal(enum sherd_outcome outcome);

#endif
