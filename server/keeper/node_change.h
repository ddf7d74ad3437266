/* node_change.h - the keeper's side of the request NODE: it checks a change of the nodes, has it
 * carried out, and words the refusal. coord/membership/nodes.h decides. */
#ifndef SHERD_SERVER_KEEPER_NODE_CHANGE_H
#define SHERD_SERVER_KEEPER_NODE_CHANGE_H

#include "server/keeper/peers.h"

/* Returns NONE if the next map will have the change. Otherwise nothing changes, `why` says why, and
 * the reason is BAD, MISSING (no such node), SEALING (try again) or NODES (all others). */
enum sherd_reason sherd_keeper_change_node(struct sherd_keeper_authority *a,
                                           const struct sherd_keeper_peers *peers,
                                           struct sherd_bytes body,
                                           char why[SHERD_KEEPER_PROBLEM_SIZE]);

#endif
