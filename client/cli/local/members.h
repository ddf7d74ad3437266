/* members.h - the etcd of a local cluster.
 *
 * DIR/etcd.conf holds the settings by which the servers reach etcd, and each node-N.conf includes
 * it. The cluster's own three members listen on loopback, on the six ports after all its others.
 * Member N has DIR/etcd-N.yaml, .pid, .log and .state. In a cluster with keys the members use TLS,
 * and admit only who can read DIR/etcd-client.key.
 *
 * The functions that return an int return 0, or an exit code after a report. */
#ifndef SHERD_CLIENT_CLI_LOCAL_MEMBERS_H
#define SHERD_CLIENT_CLI_LOCAL_MEMBERS_H

#include <signal.h>

#include "client/cli/place.h"

/* Gives the cluster an etcd: the one at `urls`, or for NULL three members, which it starts and
 * waits for. It then adds the settings to each node's file. If it fails before that, it leaves
 * nothing but logs. It can be repeated, and refuses a cluster that has another etcd. It signals no
 * server. `is_interrupted` may be NULL. */
int cli_members_add(const struct cli *cli, const struct cli_place *place, const char *urls,
                    const volatile sig_atomic_t *is_interrupted);

/* Whether the cluster has members of its own. */
bool cli_members_exist(const char *dir);
unsigned cli_members_count_running(const char *dir);

/* Starts the members that are stopped, if there are any, and waits until they serve. */
int cli_members_start(const struct cli *cli, const char *dir,
                      const volatile sig_atomic_t *is_interrupted);

/* Kills the member called `name`, and prints the result of `cluster kill`. */
int cli_members_kill(const struct cli *cli, const char *dir, const char *name);

/* Returns false if one has not ended. */
bool cli_members_stop(const char *dir);

/* Removes all files that cli_members_add() and the members made, but the logs. */
void cli_members_remove(const char *dir);

/* Returns a new array with each member's name, pid, URL and state, or NULL if there are none. */
json_t *cli_members_describe(const char *dir);

/* Prints that as lines of `cluster list`. */
void cli_members_print(const json_t *members);

#endif
