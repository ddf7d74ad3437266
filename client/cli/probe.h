/* probe.h - finds out whether the servers of a local cluster are running, and changes nothing.
 *
 * A running server holds a lock on DIR/node-N.pid. The lock ends with the process, so a number that
 * a crash left in the file is never taken for a server. */
#ifndef SHERD_CLIENT_CLI_PROBE_H
#define SHERD_CLIENT_CLI_PROBE_H

#include <fcntl.h>
#include <netinet/in.h>
#include <sys/types.h>

#include "client/base/conf.h"

/* The lock that a running server holds on its pid file. */
struct flock cli_probe_pid_lock(void);

/* The process of a node, or 0 if it is not running. */
pid_t cli_probe_pid(const char *dir, unsigned node);

/* How many of the nodes 0..count-1 are running. */
unsigned cli_probe_count_running(const char *dir, unsigned count);

/* The port of an endpoint: the part after the last colon. */
unsigned cli_probe_port(const char *endpoint);

/* The host of an endpoint, with the brackets of an IPv6 address. Returns `out`. */
enum { CLI_HOST_SIZE = SHERD_ENDPOINT_BYTES_MAX };
const char *cli_probe_host(const char *endpoint, char out[CLI_HOST_SIZE]);

/* Whether the host of an endpoint is a loopback address, or a name for one. It may ask a name
 * server. */
bool cli_probe_is_loopback(const char *endpoint);

/* The loopback address with this port. */
struct sockaddr_in cli_probe_address(unsigned port);

/* True if none of the cluster's servers is running, and another program listens on their ports. */
bool cli_probe_is_displaced(const char *dir, const struct sherd_conf *conf);

#endif
