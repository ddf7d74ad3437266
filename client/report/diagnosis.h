/* diagnosis.h - finds the problems in what the nodes and the keeper have reported. */
#ifndef SHERD_CLIENT_REPORT_DIAGNOSIS_H
#define SHERD_CLIENT_REPORT_DIAGNOSIS_H

#include "client/report/health.h"

/* Fills in the problems, outages, losses and undecided writes of `h`. If nodes report lost values,
 * it counts them with a scan of up to a second. */
void report_diagnose(struct report_health *h);

#endif
