/* snapshot.h - turns the nodes' counters into the rates that `sherd top` shows.
 *
 * A snapshot is the JSON object that docs/cli.md describes. Each node is compared with its own last
 * answer, by its own clock, so a node that misses a round or restarts causes no spike and no
 * negative rate. A figure that cannot be known is null. */
#ifndef SHERD_CLIENT_REPORT_SNAPSHOT_H
#define SHERD_CLIENT_REPORT_SNAPSHOT_H

#include "client/report/health.h"

/* `history` is an array, empty at first, in which this keeps the last answer of each node. Returns
 * a new object, or NULL if memory is short. A viewer with a prefix gets no hot keys. */
json_t *report_snapshot_take(json_t *history, const struct report_health *h,
                             const struct sherd_user *viewer);

#endif
