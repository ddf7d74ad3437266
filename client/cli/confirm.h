/* confirm.h - asks a person before a command destroys data. Scripts are never asked. */
#ifndef SHERD_CLIENT_CLI_CONFIRM_H
#define SHERD_CLIENT_CLI_CONFIRM_H

#include "client/cli/session.h"

/* True if standard input is a terminal, and --yes was not given. */
bool cli_confirm_is_needed(const struct cli *cli);

/* Says which cluster is meant and what will happen to it, and waits for an answer. Returns 0 for
 * "y" or "yes", and otherwise an exit code. */
int cli_confirm(const struct cli *cli, const struct cli_session *s, const char *consequence);

#endif
