/* s3_settings.h - DIR/s3.env, with which S3 clients reach the gateway of a local cluster.
 *
 * It is a private file of shell commands that export the AWS tools' variables. It is made when the
 * gateway first starts, along with its user, and from then on it also fixes the gateway's port. */
#ifndef SHERD_CLIENT_CLI_LOCAL_S3_SETTINGS_H
#define SHERD_CLIENT_CLI_LOCAL_S3_SETTINGS_H

#include "client/cli/session.h"

#define CLI_S3_USER "local-s3"

/* Makes the user and the file, unless the file exists. The cluster must be running. Returns 0, or
 * an exit code. */
int cli_s3_settings_make(const struct cli *cli, const struct cli_place *place);

/* Whether the session's cluster is a local one that has the file. */
bool cli_s3_settings_exist(const struct cli_session *session);

/* Writes the file anew if a restore has given its user other keys. Returns 0, or an exit code. */
int cli_s3_settings_follow(const struct cli *cli, struct cli_session *session);

/* Returns 0 if there is no such file, or it names no port on loopback. */
unsigned cli_s3_settings_port(const char *dir);

const char *cli_s3_settings_path(const char *dir, char out[CLI_PATH_SIZE]);

/* Prints the settings, with the secret, and a first command. */
void cli_s3_settings_print(const char *dir);

#endif
