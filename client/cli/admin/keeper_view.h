/* keeper_view.h - what `status` says about the keeper's place: which node it is on, whether another
 * could take over, and why there is none. It goes by the keeper's statistics, and by what each node
 * sees of the lease. */
#ifndef SHERD_CLIENT_CLI_ADMIN_KEEPER_VIEW_H
#define SHERD_CLIENT_CLI_ADMIN_KEEPER_VIEW_H

#include "client/cli/admin/health.h"

/* As the keeper says, or else a node, or else the configuration. Empty if it is not known. */
const char *cli_keeper_view_endpoint(const struct cli_health *h, const struct cli_session *s);

/* Adds the problems that explain why the keeper does not answer, if it does not. */
void cli_keeper_view_judge_absence(struct cli_health *h, const struct cli_session *s);

/* These print nothing unless the keeper answers. */
void cli_keeper_view_print(const struct cli_health *h);
void cli_keeper_view_print_warnings(const struct cli_health *h);

#endif
