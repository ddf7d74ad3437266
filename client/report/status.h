/* status.h - the state of a cluster as JSON. */
#ifndef SHERD_CLIENT_REPORT_STATUS_H
#define SHERD_CLIENT_REPORT_STATUS_H

#include "client/report/space.h"

/* The running tasks of all nodes that are not simply up, in keys or partitions. */
struct report_recovery {
    uint64_t done, total, done_bytes;
};

struct report_recovery report_status_recovery(const struct report_health *h);

/* A new object, for a health that has its diagnosis. It has neither the cluster's id nor raw
 * statistics, which are not for every reader. */
json_t *report_status_json(const struct report_health *h, const struct report_space *spaces,
                           size_t count, const struct sherd_user *viewer);

#endif
