/* monitor.h - serves a server's /metrics and health paths, in the listener's thread.
 *
 * It is opened before the store, so that probes are answered during a long start. For a scrape it
 * asks the service and the keeper for their statistics (bulletin.h). Neither ever waits for it. */
#ifndef SHERD_SERVER_MONITOR_MONITOR_H
#define SHERD_SERVER_MONITOR_MONITOR_H

#include "client/base/conf.h"
#include "server/common/progress.h"
#include "server/common/signals.h"

struct sherd_monitor;

/* Returns 0, or a negative errno that has been logged. Without `metrics_port` *out is NULL, which
 * the other functions allow. `conf` and `version` must outlive the monitor. */
int sherd_monitor_open(const struct sherd_conf *conf, const char *version,
                       struct sherd_monitor **out);
void sherd_monitor_close(struct sherd_monitor *monitor);

/* Says that the service is about to run. `keeper` is asked only while signals->keeper names
 * this node, and may be NULL.
 * The arguments must live until sherd_monitor_detach(), which waits for a running scrape. */
void sherd_monitor_attach(struct sherd_monitor *monitor, const struct sherd_progress *progress,
                          struct sherd_signals *signals, struct sherd_bulletin *keeper);
void sherd_monitor_detach(struct sherd_monitor *monitor);

#endif
