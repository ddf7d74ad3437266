/* verdict.h - what a cluster's problems mean for its users: whether the data is safe, and whether
 * reads and writes work. It is inferred from the nodes' reports; nothing is read or written. */
#ifndef SHERD_CLIENT_REPORT_VERDICT_H
#define SHERD_CLIENT_REPORT_VERDICT_H

#include "client/report/health.h"

struct report_answer {
    const char *word; /* for programs */
    const char *text; /* for people */
};

struct report_verdict {
    const char *level;   /* "healthy", "recovering", "needs_action", "unavailable" or "data_lost" */
    const char *summary; /* a few words on the gravest problem */
    struct report_answer data, reads, writes;
};

struct report_verdict report_verdict_of(const struct report_health *h);

#endif
