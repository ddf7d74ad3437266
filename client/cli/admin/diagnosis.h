/* diagnosis.h - finds the problems in what the nodes and the keeper have reported. */
#ifndef SHERD_CLIENT_CLI_ADMIN_DIAGNOSIS_H
#define SHERD_CLIENT_CLI_ADMIN_DIAGNOSIS_H

#include "client/cli/admin/health.h"

/* Fills in the problems, outages, losses and undecided writes of `h`. If nodes report lost values,
 * it counts them with a scan of up to a second. The session needs a configuration. */
void cli_diagnose(struct cli_health *h, const struct cli_session *s);

#endif
