/* monitor.h - the gateway's /metrics and /health paths. docs/monitoring.md says what they mean. */
#ifndef SHERD_CLIENT_GATEWAY_MONITOR_H
#define SHERD_CLIENT_GATEWAY_MONITOR_H

#include "client/gateway/core/loop.h"

enum gateway_phase { GATEWAY_STARTING, GATEWAY_SERVING, GATEWAY_DRAINING };

struct gateway_monitor;

/* Call it after the users are started, and before the workers are. Returns 0, or a negative errno,
 * which is logged. If no port is set, *out is NULL, which the other functions allow. */
int gateway_monitor_open(struct gateway *gateway, const struct sherd_conf_metrics *settings,
                         struct gateway_monitor **out);

void gateway_monitor_set_phase(struct gateway_monitor *monitor, enum gateway_phase phase);

/* The workers must have ended, and the users must not be stopped yet. */
void gateway_monitor_close(struct gateway_monitor *monitor);

#endif
