/* options.h - the command line, the environment and the configuration of sherd-gateway. */
#ifndef SHERD_CLIENT_GATEWAY_OPTIONS_H
#define SHERD_CLIENT_GATEWAY_OPTIONS_H

#include <limits.h>

#include "client/daemon/options.h"
#include "client/gateway/core/loop.h"
#include "client/gateway/mqtt/mqtt.h"

enum { GATEWAY_THREADS_MAX = 64, GATEWAY_ADDRESSES_MAX = 16 };

struct gateway_protocol;

struct gateway_options {
    struct gateway gateway;
    struct {
        const struct gateway_protocol *protocol;
        const char *text;
    } addresses[GATEWAY_ADDRESSES_MAX];
    size_t address_count;
    struct sherd_arguments arguments;
    char conf[PATH_MAX];                                    /* the file that --dir stands for */
    char seeds[SHERD_NODES_MAX * SHERD_ENDPOINT_BYTES_MAX]; /* those that SHERD_NODES lists */
    char credential[SHERD_CONF_PATH_BYTES_MAX];
    bool needs_access_keys; /* it serves S3 */
    bool needs_search;      /* it serves HTTP */
    bool needs_users, needs_tls, needs_mqtt;
    struct mqtt_settings mqtt;
    struct sherd_conf_metrics metrics;
};

/* Sets up the log, too. Exits after --help and --version, and with a message after a mistake. */
void gateway_options_parse(struct gateway_options *options, int argc, char **argv);

#endif
