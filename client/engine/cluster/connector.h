/* connector.h - decides which servers the engine has sockets for: the seeds, the nodes of the
 * current map and the keeper. It tries again where a socket could not be made, and knows for how
 * long operations should wait for new connections to be greeted. */
#ifndef SHERD_CLIENT_ENGINE_CLUSTER_CONNECTOR_H
#define SHERD_CLIENT_ENGINE_CLUSTER_CONNECTOR_H

#include "client/engine/cluster/keeper_search.h"

enum { SHERD_GREET_US = 200000 }; /* how long the engine waits for nodes that are due to answer */

/* The owner sets the first group of members and zeroes the rest. */
struct sherd_connector {
    struct sherd_peers *peers;
    const struct sherd_current_map *current;
    int self_node; /* -1 in a client; a server reaches this node at `self_endpoint` */
    char self_endpoint[SHERD_ENDPOINT_BYTES_MAX];
    char keeper[SHERD_ENDPOINT_BYTES_MAX]; /* the first guess; empty if there is none */

    bool has_new_map;        /* whose nodes are not connected to yet */
    uint64_t retry_us;       /* when to try again what failed; 0 if nothing did */
    int error;               /* why it failed, or 0 */
    uint64_t greet_until_us; /* until then, nodes that are not `tried` are waited for */
    struct sherd_keeper_search search;
};

/* Connects to the seeds, and in a server to itself and its keeper. Returns 0, or an error of
 * sherd_peers_connect(). */
int sherd_connector_start(struct sherd_connector *c, const char *const *seeds, size_t count);

/* Looks for the keeper until it answers, or `timeout_ms` have passed. */
void sherd_connector_need_keeper(struct sherd_connector *c, uint32_t timeout_ms);

/* Notes that the map has changed. Its nodes are connected to later, since a map arrives in a
 * handler of the peers, which must not connect. */
void sherd_connector_note_map(struct sherd_connector *c, bool is_first);

/* Connects to all nodes of the map. The second function does so only if that is due, and
 * carries on the search for the keeper. Call it in each turn. */
void sherd_connector_connect(struct sherd_connector *c);
void sherd_connector_connect_if_due(struct sherd_connector *c);

/* Begins the time in which operations wait for greetings. */
void sherd_connector_await_greetings(struct sherd_connector *c);

/* True during that time, extended by `extra_us`, while some node has not been tried. */
bool sherd_connector_is_greeting(const struct sherd_connector *c, uint64_t extra_us);

#endif
