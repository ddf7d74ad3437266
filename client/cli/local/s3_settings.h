/* s3_settings.h - DIR/s3.env, with which S3 clients reach the gateway of a local cluster.
 *
 * It is a private file of shell commands that export the AWS tools' variables. It is made when the
 * gateway first starts, along with its user, and from then on it also fixes the gateway's port. */
#ifndef SHERD_CLIENT_CLI_LOCAL_S3_SETTINGS_H
#define SHERD_CLIENT_CLI_LOCAL_S3_SETTINGS_H

#include "client/cli/place.h"

/* Makes the user and the file, unless the file exists. The cluster must be running. Returns 0, or
 * an exit code. */
int cli_s3_settings_make(const struct cli *cli, const struct cli_place *place);

/* Returns 0 if there is no such file, or it names no port on loopback. */
unsigned cli_s3_settings_port(const char *dir);

const char *cli_s3_settings_path(const char *dir, char out[CLI_PATH_SIZE]);

/* Prints the settings, with the secret, and a first command. */
void cli_s3_settings_print(const char *dir);

#endif
