/* tuning.h - applies the run-time settings to the running node: the limits of memory and disk, the
 * rates, and the level of the log. The background thread gets its part through the signals. */
#ifndef SHERD_SERVER_UPKEEP_TUNING_H
#define SHERD_SERVER_UPKEEP_TUNING_H

#include "client/base/conf.h"
#include "server/cache/eviction.h"
#include "server/settings/effective.h"
#include "server/upkeep/budget.h"
#include "server/upkeep/scrub.h"

/* Set the pointers, and zero the rest. */
struct sherd_tuning {
    const struct sherd_partitions *partitions;
    const struct sherd_stores *stores;
    struct sherd_work_queues *queues;
    struct sherd_budget *budget;
    struct sherd_eviction *eviction;
    struct sherd_scrub *scrub;
    struct sherd_unread *unread;
    struct sherd_signals *signals;

    struct sherd_effective settings;
};

/* Call it once the stores are open with the values of `conf`. */
void sherd_tuning_begin(struct sherd_tuning *t, const struct sherd_conf *conf);

/* Applies what has changed, and is cheap if nothing has. Call it between a turn's requests and its
 * answers, so that a node that announces a map also follows it. Returns whether the memory budget
 * has changed. */
bool sherd_tuning_follow(struct sherd_tuning *t);

#endif
