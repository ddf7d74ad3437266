/* origins.h - --origin-dirs and --origin-credentials of `cluster up`, as lines of cluster.conf. */
#ifndef SHERD_CLIENT_CLI_LOCAL_ORIGINS_H
#define SHERD_CLIENT_CLI_LOCAL_ORIGINS_H

#include <stdio.h>

#include "client/cli/cli.h"

/* Returns 0, or an exit code after a report. */
int cli_origins_check(const struct cli *cli);

/* Prints them with full paths. They must have been checked. */
void cli_origins_print(FILE *file, const struct cli_options *options);

#endif
