/* verdict.h - what a cluster's problems mean for its users: whether the data is safe, and whether
 * reads and writes work. It is inferred from the nodes' reports; nothing is read or written. */
#ifndef SHERD_CLIENT_CLI_ADMIN_VERDICT_H
#define SHERD_CLIENT_CLI_ADMIN_VERDICT_H

#include "client/cli/admin/health.h"

struct cli_answer {
    const char *word; /* for programs */
    const char *text; /* for people */
};

struct cli_verdict {
    const char *level;   /* "healthy", "recovering", "needs_action", "unavailable" or "data_lost" */
    const char *summary; /* a few words on the gravest problem */
    struct cli_answer data, reads, writes;
};

struct cli_verdict cli_verdict_of(const struct cli_health *h);

#endif
