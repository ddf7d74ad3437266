/* user_list.h - reads the cluster's users for a command, and shows them. */
#ifndef SHERD_CLIENT_CLI_ACCESS_USER_LIST_H
#define SHERD_CLIENT_CLI_ACCESS_USER_LIST_H

#include "client/access/roster.h"
#include "client/cli/session.h"

/* Reads the users that the session may see. The caller finishes *out in every case. Returns 0, or
 * an exit code. */
int cli_users_read(const struct cli *cli, struct cli_session *session, struct sherd_roster *out);

/* What --json says of a user. It holds no secret and no hash. */
json_t *cli_user_json(const struct sherd_user *user);

#endif
