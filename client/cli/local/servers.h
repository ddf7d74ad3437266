/* servers.h - which servers a local cluster has, and their start and stop.
 *
 * They are those of `cluster up`, and those of `cluster add`, which join (layout.h). A node that
 * the cluster map calls removed is never started, and DIR/node-N.removed remembers that while no
 * server can be asked.
 *
 * The functions that return an int return 0, or an exit code after a report. */
#ifndef SHERD_CLIENT_CLI_LOCAL_SERVERS_H
#define SHERD_CLIENT_CLI_LOCAL_SERVERS_H

#include <signal.h>

#include "client/cli/place.h"

/* A local cluster that is there. sherd_conf_fini() of `conf` ends it. */
struct cli_servers {
    struct cli_place place;
    struct sherd_conf conf; /* as of cli_layout_load() */
};

/* Opens the cluster that the options name, or the one at servers->place. */
int cli_servers_open(const struct cli *cli, struct cli_servers *out);
int cli_servers_load(const struct cli *cli, struct cli_servers *servers);

bool cli_servers_is_removed(const char *dir, unsigned node);

/* Whether the node is one of this folder's, and is not removed. */
bool cli_servers_has(const struct cli_servers *servers, unsigned node);

/* If some servers run and others do not, asks them which nodes are removed. It reports nothing. */
void cli_servers_note_removals(const struct cli_servers *servers);

/* Refuses a node that keeps its state outside the cluster's folder. */
int cli_servers_check_folder(const struct cli *cli, const struct cli_servers *servers,
                             unsigned node);

/* Whether a node that is stopped would be this cluster's: what it keeps, and who answers for it. */
int cli_servers_check_start(const struct cli *cli, const struct cli_servers *servers,
                            unsigned node);
int cli_servers_check_start_all(const struct cli *cli, const struct cli_servers *servers);

/* Does not wait. `is_new`: there is no cluster yet, and node 0 is to make the first map. */
int cli_servers_spawn(const struct cli *cli, const struct cli_servers *servers, unsigned node,
                      bool is_new);

/* Waits until nodes first..last answer or turn out to be removed; with `live`, under a live map. */
int cli_servers_await(const struct cli *cli, const struct cli_servers *servers, unsigned first,
                      unsigned last, bool live);

enum cli_patience {
    CLI_KILL_SOON,       /* nothing that the servers have is wanted */
    CLI_KILL_ONCE_SAVED, /* but not one that is writing the image of its memory */
    CLI_KILL_NEVER,
};

/* Ends nodes first..last by SIGTERM. False: some have not ended. */
bool cli_servers_stop(const char *dir, unsigned first, unsigned last, enum cli_patience patience);

/* After this call, a signal that would end the program only sets the flag, so that the servers that
 * are starting can be looked after first. */
void cli_servers_catch_interrupts(void);
extern volatile sig_atomic_t cli_servers_are_interrupted;

#endif
