/* warnings.h - what an operator should know of a cluster, although it counts as healthy. */
#ifndef SHERD_CLIENT_REPORT_WARNINGS_H
#define SHERD_CLIENT_REPORT_WARNINGS_H

#include <stdio.h>

#include "client/report/space.h"

/* Prints a line for each weakness of the cluster's setup, and for each of `spaces` at its quota. */
void report_warnings_print(FILE *out, const struct report_health *h,
                           const struct report_space *spaces, size_t count);

#endif
