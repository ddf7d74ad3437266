/* options.h - the command line of sherd-gateway. */
#ifndef SHERD_CLIENT_GATEWAY_OPTIONS_H
#define SHERD_CLIENT_GATEWAY_OPTIONS_H

#include <limits.h>

#include "client/gateway/core/loop.h"

enum { GATEWAY_THREADS_MAX = 64, GATEWAY_ADDRESSES_MAX = 16, GATEWAY_EXIT_USAGE = 2 };

struct gateway_protocol;

struct gateway_options {
    struct gateway gateway;
    struct {
        const struct gateway_protocol *protocol;
        const char *text;
    } addresses[GATEWAY_ADDRESSES_MAX];
    size_t address_count;
    char conf[PATH_MAX];                      /* the file that --dir stands for */
    const char *tls_cert_path, *tls_key_path; /* they replace those of the configuration */
    bool needs_users;
    struct sherd_conf_metrics metrics;
};

/* Exits after --help and --version, and with a message after a mistake. */
void gateway_options_parse(struct gateway_options *options, int argc, char **argv);

#endif
