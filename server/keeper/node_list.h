/* node_list.h - carries the nodes of the configuration file into the map.
 *
 * Any server may become the keeper, and its file may be out of date. So the map remembers the last
 * lists that it was given, and such a list comes back only if an operator insists. Once the request
 * NODE has changed the nodes, a file can only add more. */
#ifndef SHERD_SERVER_KEEPER_NODE_LIST_H
#define SHERD_SERVER_KEEPER_NODE_LIST_H

#include "client/base/conf.h"
#include "coord/map/map.h"

/* Whether sherd_node_list_apply() would change the map if it insisted. If the list differs and
 * cannot be applied, it logs why. */
bool sherd_node_list_is_applicable(const struct sherd_map *map, const struct sherd_conf *conf);

/* To be called before anything else changes the nodes. */
void sherd_node_list_note(struct sherd_map *map);

/* Returns whether it has changed the map. What happened to a node stays. A list with fewer nodes
 * than the map is never applied, and one that was replaced before only if `insists`. */
bool sherd_node_list_apply(struct sherd_map *map, const struct sherd_conf *conf, bool insists);

#endif
