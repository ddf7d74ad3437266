/* warnings.h - what an operator should know of a cluster, although it counts as healthy. */
#ifndef SHERD_CLIENT_CLI_ADMIN_WARNINGS_H
#define SHERD_CLIENT_CLI_ADMIN_WARNINGS_H

#include "client/cli/admin/health.h"

/* Whether servers admit this client without a key at an address that other hosts can reach. */
bool cli_warnings_is_exposed(const struct report_health *h, const struct cli_session *s);

/* Prints a line for each weakness of the cluster's setup. */
void cli_warnings_print(const struct report_health *h, const struct cli_session *s);

/* Prints a line for each kind of damage that a node has met since it started. */
void cli_warnings_print_damage(const struct report_node *node, size_t id);

#endif
