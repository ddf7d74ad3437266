/* user_file.h - makes new secrets for a user of a running cluster, and their credential file. */
#ifndef SHERD_CLIENT_CLI_ACCESS_USER_FILE_H
#define SHERD_CLIENT_CLI_ACCESS_USER_FILE_H

#include "client/access/roster.h"
#include "client/cli/session.h"

/* Writes the file, and sets the record's public key and password hash. The cluster's keys come from
 * the session's own credential, and a node's first roster from `roster`. Returns 0; or an exit
 * code, and then there is no new file. */
int cli_user_file_write(const struct cli *cli, const struct cli_session *session,
                        const struct sherd_roster *roster, const char *path,
                        struct sherd_user *user);

/* Says how the user signs in with that file. */
void cli_user_file_explain(const struct sherd_user *user, const char *path);

#endif
