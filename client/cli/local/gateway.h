/* gateway.h - the sherd-gateway of a local cluster.
 *
 * It listens on loopback for Redis, memcached and HTTP clients, on the three ports that follow the
 * keeper's, and for S3 clients on the port that s3_settings.h chooses. Like a server, it holds a
 * lock on DIR/gateway.pid and writes to DIR/gateway.log. */
#ifndef SHERD_CLIENT_CLI_LOCAL_GATEWAY_H
#define SHERD_CLIENT_CLI_LOCAL_GATEWAY_H

#include <signal.h>

#include "client/cli/place.h"

enum { CLI_GATEWAY_PORTS = 3 };

/* Starts the gateway unless it is running, and waits until it is ready or *is_interrupted is set.
 * Returns 0, or an exit code; a gateway that did not become ready is stopped again. */
int cli_gateway_start(const struct cli *cli, const struct cli_place *place,
                      const volatile sig_atomic_t *is_interrupted);

/* Lets the gateway finish its requests, if it is running, and removes its pid file. Returns false
 * if it has not ended. */
bool cli_gateway_stop(const char *dir);

/* Returns a new object with the gateway's pid, state and addresses, or NULL if no gateway was
 * started since the cluster came up. */
json_t *cli_gateway_describe(const struct cli *cli, const struct cli_place *place);

/* These print what cli_gateway_describe returned, and nothing for NULL: the first as commands that
 * reach the gateway, the second as a line of `cluster list`. */
void cli_gateway_print_usage(const json_t *gateway);
void cli_gateway_print_line(const json_t *gateway);

#endif
