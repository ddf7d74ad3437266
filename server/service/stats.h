/* stats.h - what a node says of itself in answer to STATS. It reads the other modules and changes
 * none. */
#ifndef SHERD_SERVER_SERVICE_STATS_H
#define SHERD_SERVER_SERVICE_STATS_H

#include "client/base/conf.h"
#include "coord/replica/partition.h"
#include "server/access/access.h"
#include "server/access/rights.h"
#include "server/common/progress.h"
#include "server/common/signals.h"
#include "server/context/context.h"
#include "server/node/counters.h"
#include "server/node/local_clock.h"
#include "server/node/metadata.h"
#include "server/node/records.h"
#include "server/node/stores.h"
#include "server/node/work_queues.h"
#include "server/service/raft_requests.h"
#include "server/service/relayed/origin_requests.h"
#include "server/service/usage/activity.h"
#include "server/settings/effective.h"
#include "server/upkeep/budget.h"
#include "server/upkeep/scrub.h"

struct sherd_node_stats {
    const struct sherd_conf *conf;
    const struct sherd_access *access;
    const struct sherd_progress *progress;
    struct sherd_signals *signals;
    const struct sherd_local_clock *clock;
    const struct sherd_partitions *partitions;
    const struct sherd_stores *stores;
    const struct sherd_metadata *metadata;
    const struct sherd_records *records;
    const struct sherd_work_queues *queues;
    const struct sherd_budget *budget;
    const struct sherd_scrub *scrub;
    const struct sherd_effective *settings; /* may be NULL */
    const struct sherd_context *context;    /* likewise */
    const struct sherd_activity *activity;
    const struct sherd_counters *counters;
    const struct sherd_origin_requests *origin; /* may be NULL */
    const struct sherd_raft_requests *raft;     /* likewise */
};

/* JSON text, for free(); NULL: no memory. It names only keys that `rights` may see. */
char *sherd_node_stats_json(const struct sherd_node_stats *s, const struct sherd_rights *rights);

/* How full the fuller tier is, without what caches can give back. */
uint8_t sherd_node_stats_full_percent(const struct sherd_node_stats *s);

#endif
