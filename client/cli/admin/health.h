/* health.h - asks the nodes of a session's cluster, and reports a failure as a command does. */
#ifndef SHERD_CLIENT_CLI_ADMIN_HEALTH_H
#define SHERD_CLIENT_CLI_ADMIN_HEALTH_H

#include "client/cli/session.h"
#include "client/report/health.h"

/* The numbers of one node. The caller frees with report_node_fini. */
void cli_node_read(struct cli_session *s, uint16_t node, struct report_node *out);

/* Asks all nodes and the keeper, and looks for no problems. 0, or an exit code; the caller frees
 * with report_health_fini. */
int cli_health_ask(const struct cli *cli, struct cli_session *s, struct report_health *out);

/* The same with a diagnosis. */
int cli_health_read(const struct cli *cli, struct cli_session *s, struct report_health *out);

/* Prints a report behind its outcome, which is UNHEALTHY if there is an error. Takes `report`. */
void cli_health_print_json(json_t *report, const char *error);

#endif
