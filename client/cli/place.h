/* place.h - which cluster a command means, and where its files are.
 *
 * --dir DIR and --name NAME (under $XDG_STATE_HOME/sherd) are local clusters, made by
 * `cluster up`: DIR/cluster.conf, and for each node N DIR/node-N.conf, .log, .pid and .state.
 * --conf FILE, $SHERD_CONF or --seeds LIST is any cluster. Without these, a credential names the
 * cluster by its seeds. Nothing given: the local cluster "default". */
#ifndef SHERD_CLI_PLACE_H
#define SHERD_CLI_PLACE_H

#include "client/base/conf.h"
#include "client/cli/cli.h"

enum { CLI_PATH_SIZE = SHERD_CONF_PATH_BYTES_MAX };

struct cli_place {
    char dir[CLI_PATH_SIZE];  /* "": not a local cluster */
    char conf[CLI_PATH_SIZE]; /* the configuration that a client reads, or what stands for it */
    bool has_conf;            /* false if --seeds or a credential names the cluster */
    const char *seeds;        /* NULL unless --seeds names it */
    const char *credential;   /* NULL: the one that the configuration names, if any */
};

/* Finds it from the options alone; it need not exist. 0, or an exit code. */
int cli_place_find(const struct cli *cli, struct cli_place *out);

/* As above, for the commands that start and stop servers. Refuses what is no local cluster, and
 * uses the cluster's own credential. 0, or an exit code. */
int cli_place_find_local(const struct cli *cli, struct cli_place *out);

/* The folder of all named clusters. False: the environment does not name one. */
bool cli_place_find_home(char out[CLI_PATH_SIZE]);

/* The same with a report. 0, or an exit code. */
int cli_place_home(const struct cli *cli, char out[CLI_PATH_SIZE]);

/* Reads and checks the configuration. On success *out is the caller's, for sherd_conf_fini. 0, or
 * an exit code; a cluster that is not there is named as such. */
int cli_place_load(const struct cli *cli, const struct cli_place *place, struct sherd_conf *out);

/* Writes a path, which must have no newline, as one word of a shell. Returns `word`. */
enum { CLI_WORD_SIZE = 2 * CLI_PATH_SIZE + 1 };
const char *cli_shell_word(char word[CLI_WORD_SIZE], const char *path);

/* What other commands need to mean the same local cluster, such as " --name kept", to be pasted
 * into a shell; "" for the default one. */
enum { CLI_AGAIN_SIZE = 2 * CLI_PATH_SIZE + 8 };
const char *cli_place_again(const struct cli *cli, char out[CLI_AGAIN_SIZE]);

/* The number of a node in words[0]. 0, or an exit code. */
int cli_place_node(const struct cli *cli, const struct sherd_conf *conf, const char *word,
                   uint16_t *out);

/* These stand for the gateway and for the first etcd member where the number of a node selects a
 * process or its files. */
enum { CLI_GATEWAY_PROCESS = SHERD_NODES_MAX, CLI_MEMBER_PROCESS, CLI_MEMBERS_MAX = 3 };

/* DIR/node-N.SUFFIX, DIR/gateway.SUFFIX or DIR/etcd-N.SUFFIX */
void cli_place_file(const char *dir, unsigned node, const char *suffix, char out[CLI_PATH_SIZE]);

#endif
