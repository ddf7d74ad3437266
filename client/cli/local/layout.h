/* layout.h - the files of a local cluster, and whether its ports are free. */
#ifndef SHERD_CLIENT_CLI_LOCAL_LAYOUT_H
#define SHERD_CLIENT_CLI_LOCAL_LAYOUT_H

#include "client/cli/place.h"

/* The line by which a node-N.conf uses etcd. */
#define CLI_ETCD_INCLUDE "include(\"etcd.conf\")"

/* Checks --code, which it parses, and --store. 0, or an exit code. */
int cli_layout_check_storage(const struct cli *cli, unsigned *k, unsigned *m);

/* Checks the options of `cluster up`: code, number of nodes, ports, zones. 0, or an exit code. */
int cli_layout_check(const struct cli *cli);

/* True if those options, once checked, ask for a cluster on disk. */
bool cli_layout_is_on_disk(const struct cli *cli);

/* Whether a port can be bound now; `advice` ends the report. 0, or an exit code. */
int cli_layout_check_port(const struct cli *cli, unsigned port, const char *advice);

bool cli_layout_is_port_free(unsigned port);

/* Whether all ports of the nodes, the keeper and the gateway can be bound now. 0, or an exit code.
 */
int cli_layout_check_ports(const struct cli *cli);

/* The same for one node of a cluster that is there. */
int cli_layout_check_port_of(const struct cli *cli, const struct sherd_conf *conf, unsigned node);

/* Makes the folder and writes cluster.conf and node-N.conf. 0, or an exit code. */
int cli_layout_write(const struct cli *cli, const struct cli_place *place);

/* A node of `cluster add`. Its server joins, at the endpoint that its own file names. */
struct cli_added_node {
    uint16_t id;
    char endpoint[SHERD_ENDPOINT_BYTES_MAX];
    unsigned metrics_port; /* 0: none */
};

/* Writes its file with the settings of the node `model`. What an earlier node with this id has left
 * is removed. 0, or an exit code. */
int cli_layout_add(const struct cli *cli, const struct cli_place *place, unsigned model,
                   const struct cli_added_node *node);

/* Whether a node is such a one; `out` then has its endpoint. */
bool cli_layout_find_added(const char *dir, unsigned node, char out[SHERD_ENDPOINT_BYTES_MAX]);

/* Like cli_place_load(), and all added nodes are among the nodes. */
int cli_layout_load(const struct cli *cli, const struct cli_place *place, struct sherd_conf *out);

/* The ids may have gaps there, for nodes that were added in another way. */
static inline bool cli_layout_has_node(const struct sherd_conf *conf, unsigned node)
{
    return node < conf->node_count && conf->nodes[node].endpoint[0] != '\0';
}

/* Whether the node has a state_dir, unless that is only for the image of its memory. */
bool cli_layout_may_have_store(const struct cli_place *place, unsigned node);

/* Makes the state_dir of a node, unless it exists. Without it, a server refuses a store on disk,
 * and does not save its memory. 0, or an exit code. */
int cli_layout_make_state(const struct cli *cli, const struct cli_place *place, unsigned node);

/* The port on which a node or CLI_GATEWAY_PROCESS serves metrics, or 0 if it serves none. */
unsigned cli_layout_metrics_port(const struct cli_place *place, unsigned node);

/* The first port after those of the nodes, the keeper, the gateway and the metrics. */
unsigned cli_layout_next_port(const struct cli_place *place, const struct sherd_conf *conf);

/* Earlier releases gave the keeper's folder to node 0 only. This adds it to the file of a node that
 * says nothing about the keeper. 0, or an exit code. */
int cli_layout_share_keeper(const struct cli *cli, const struct cli_place *place, unsigned node);

/* Whether the node has the keeper's folder or etcd, and so can become the keeper. */
bool cli_layout_is_candidate(const struct cli_place *place, unsigned node);

/* Whether those files are there, as it would write them for these options. Where the keeper keeps
 * its state is not compared, because that can have moved. */
bool cli_layout_is_written(const struct cli *cli, const struct cli_place *place);

/* Whether `cluster up` wrote its cluster.conf, edited since or not. 0, or an exit code. */
int cli_layout_check_origin(const struct cli *cli, const struct cli_place *place);

/* Whether the node keeps something in another folder: by its node-N.conf, as that of a copy does,
 * or behind a link. */
bool cli_layout_is_elsewhere(const struct cli_place *place, unsigned node);

/* Removes what cli_layout_write and servers made, but the logs. */
void cli_layout_remove(const struct cli_place *place, unsigned node_count);

/* Whether the keeper's folder has one. */
bool cli_layout_has_map(const struct cli_place *place);

#endif
