/* samples.h - turns the statistics of a node and of the keeper into metrics, so that /metrics and
 * `sherd status` show the same numbers. A member that the statistics lack gives no sample. */
#ifndef SHERD_SERVER_MONITOR_SAMPLES_H
#define SHERD_SERVER_MONITOR_SAMPLES_H

#include <jansson.h>

#include "client/metrics/text.h"

void sherd_samples_of_node(struct sherd_metrics *m, const json_t *stats);
void sherd_samples_of_keeper(struct sherd_metrics *m, const json_t *stats);

#endif
