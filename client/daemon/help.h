/* help.h - describes a daemon's options, for people and for programs. */
#ifndef SHERD_CLIENT_DAEMON_HELP_H
#define SHERD_CLIENT_DAEMON_HELP_H

#include <stdio.h>

#include "client/daemon/options.h"

void sherd_help_print(const struct sherd_daemon *daemon, FILE *out);

/* Prints the object from which the man pages and completions are made. Its "variables" are those
 * of the settings that have no option. */
void sherd_help_print_json(const struct sherd_daemon *daemon);

#endif
