/* environment.h - the variables SHERD_NAME, one for each option and each setting of the file.
 *
 * An empty variable counts as unset. Blanks and one pair of quotes around a value are dropped,
 * because some readers of environment files leave them in. SHERD_JWT_SECRET is not read here but by
 * client/base/token_secret.h, so no message can repeat it. */
#ifndef SHERD_CLIENT_DAEMON_ENVIRONMENT_H
#define SHERD_CLIENT_DAEMON_ENVIRONMENT_H

#include "client/daemon/options.h"

/* Adds the variables of all names that are not among the arguments yet. Exits after a mistake. */
void sherd_environment_read(const struct sherd_daemon *daemon, struct sherd_arguments *arguments);

/* Logs a warning for each unknown variable whose name is nearly that of a known one. */
void sherd_environment_warn_of_typos(const struct sherd_daemon *daemon);

/* Writes "SHERD_KEEPER_DIR" for "keeper-dir" or "keeper_dir", and returns `out`. */
const char *sherd_environment_variable_of(const char *name, char out[SHERD_OPTION_NAME_SIZE]);

/* Writes "keeper-dir" for "keeper_dir", and returns `out`. */
const char *sherd_environment_option_of(const char *setting, char out[SHERD_OPTION_NAME_SIZE]);

#endif
