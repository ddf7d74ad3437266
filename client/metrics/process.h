/* process.h - the process_* metrics that Prometheus's client libraries have in common. */
#ifndef SHERD_CLIENT_METRICS_PROCESS_H
#define SHERD_CLIENT_METRICS_PROCESS_H

#include "client/metrics/text.h"

/* Adds all of them but the start time. What /proc does not tell is left out. */
void sherd_metrics_add_process(struct sherd_metrics *m);

#endif
