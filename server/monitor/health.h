/* health.h - a server's answers to the health probes. They wait for no other thread.
 *
 * A restart costs a node all that it holds in memory. So liveness fails only if the service thread
 * has been stuck for minutes, and never because of other nodes, the keeper, a rebuild, a slow start
 * or a full disk. */
#ifndef SHERD_SERVER_MONITOR_HEALTH_H
#define SHERD_SERVER_MONITOR_HEALTH_H

#include "client/metrics/listener.h"
#include "server/common/progress.h"
#include "server/common/signals.h"

struct sherd_vitals {
    bool has_started;                      /* the service has run at some time */
    const struct sherd_progress *progress; /* both NULL while it does not run */
    struct sherd_signals *signals;
};

struct sherd_health sherd_health_check(const struct sherd_vitals *v, enum sherd_probe probe);

#endif
