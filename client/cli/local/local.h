/* local.h - the server processes of a local cluster.
 *
 * A running server holds a lock on DIR/node-N.pid: the file is opened and locked here and stays
 * open in the server, so the lock goes with the process, and a number left over from a crash is
 * never taken for a server, nor somebody else's process ever signalled. */
#ifndef SHERD_CLIENT_CLI_LOCAL_LOCAL_H
#define SHERD_CLIENT_CLI_LOCAL_LOCAL_H

#include <signal.h>
#include <sys/types.h>

#include "client/cli/place.h"
#include "client/cli/probe.h"

/* "stopped" for pid 0, "suspended" after SIGSTOP, and otherwise "running". */
const char *cli_local_state_of(pid_t pid);

/* What a server does if the keeper's folder or etcd has no map. */
enum cli_without_map { CLI_WAIT_FOR_MAP, CLI_MAKE_MAP, CLI_RECOVER_MAP };

/* What the server of an added node needs. */
struct cli_local_join {
    char endpoint[SHERD_ENDPOINT_BYTES_MAX];
    char seeds[SHERD_NODES_MAX * SHERD_ENDPOINT_BYTES_MAX];
};

/* Starts sherd-server for DIR/node-N.conf, with a lock on DIR/node-N.pid and its output at the end
 * of DIR/node-N.log; does not wait for it. `join` may be NULL. 0, or an exit code. */
int cli_local_spawn(const struct cli *cli, const char *dir, unsigned node,
                    enum cli_without_map without_map, struct cli_local_join *join);

/* Starts sherd-gateway likewise, as the process CLI_GATEWAY_PROCESS. */
int cli_local_spawn_gateway(const struct cli *cli, const char *dir, char **argv);

/* Starts an etcd member likewise, as the process CLI_MEMBER_PROCESS + member. */
int cli_local_spawn_member(const struct cli *cli, const char *dir, unsigned member);

/* The text that a process logs when it is ready. The strings are borrowed. */
struct cli_local_greeting {
    const char *dir, *text;
    unsigned process;
    off_t from; /* where its log ended before the start */
};

/* Call this before the process is started. */
struct cli_local_greeting cli_local_expect(const char *dir, unsigned process, const char *text);

/* Waits for the greeting, for --timeout at most. `is_interrupted` may be NULL. 0, or an exit code.
 */
int cli_local_await(const struct cli *cli, const struct cli_local_greeting *greeting,
                    const volatile sig_atomic_t *is_interrupted);

/* Sends a signal if the node's server is running. */
void cli_local_signal(const char *dir, unsigned node, int number);

/* Waits until it runs no more. False: time is over. */
bool cli_local_wait_one_gone(const char *dir, unsigned node, unsigned timeout_ms);

/* Reports that a process ended right after its start, with the last line of its log. Returns the
 * exit code. */
int cli_local_report_end(const struct cli *cli, const char *dir, unsigned node);

/* Makes a folder and those above it. 0, or a negative errno. */
int cli_local_make_folder(const char *path);

/* Makes it likewise, and locks it: a descriptor, for the caller to close; or negative errno,
 * -EWOULDBLOCK: another process has it. */
int cli_local_lock_folder(const char *path);

/* Removes a file, or a folder with all that is in it. What is not there is no error. */
void cli_local_remove(const char *path);

#endif
