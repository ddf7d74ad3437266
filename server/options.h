/* options.h - the command line and the environment of sherd-server. */
#ifndef SHERD_SERVER_OPTIONS_H
#define SHERD_SERVER_OPTIONS_H

#include "client/daemon/options.h"
#include "server/join.h"

struct sherd_server_options {
    struct sherd_arguments arguments;
    struct sherd_conf conf; /* the caller's, for sherd_conf_fini */
    struct sherd_join join;
    bool init, is_check_only;
};

/* Reads the options, the environment and the configuration file, and sets up the log. Exits after
 * --help and --version, and with a message after a mistake. */
void sherd_server_options_parse(struct sherd_server_options *options, const char *version, int argc,
                                char **argv);

#endif
