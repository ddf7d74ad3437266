/* change.h - what the commands that change nodes and pools have in common. */
#ifndef SHERD_CLI_CONTROL_CHANGE_H
#define SHERD_CLI_CONTROL_CHANGE_H

#include <sherd/nodes.h>

#include "client/cli/session.h"

enum { CLI_CHANGE_MS = 10000 }; /* long enough for another keeper to take over */

/* Does the work in a session of its own, and returns the exit code. */
int cli_in_session(const struct cli *cli, uint32_t timeout_ms,
                   int (*work)(const struct cli *cli, struct cli_session *s));

/* Reports a change that was not made. 0, or an exit code. */
int cli_change_check(const struct cli *cli, int rc, const struct sherd_member_result *result);

#endif
