/* hosts.h - reads the list of `cluster init --hosts`.
 *
 * An entry is HOST[:PORT][=ZONE], where HOST is a name, an IPv4 address, or an IPv6 address, which
 * needs brackets before a port. */
#ifndef SHERD_CLIENT_CLI_SETUP_HOSTS_H
#define SHERD_CLIENT_CLI_SETUP_HOSTS_H

#include "client/base/conf.h"
#include "client/cli/cli.h"
#include "client/cli/probe.h"

/* Sets the nodes and the keeper of *conf, which the caller ends with sherd_conf_fini() in any case.
 * The keeper begins on the first host. If hosts repeat and no zone is given, each host becomes a
 * zone, because its nodes fail together. Returns 0, or an exit code. */
int cli_hosts_parse(const struct cli *cli, const char *list, struct sherd_conf *conf);

/* Whether two nodes are on one host. */
bool cli_hosts_repeat(const struct sherd_conf *conf);

#endif
