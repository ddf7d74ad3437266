/* nodes.h - what a client knows about the servers at its nodes' endpoints. */
#ifndef SHERD_CLIENT_API_NODES_H
#define SHERD_CLIENT_API_NODES_H

#include <sherd/sherd.h>

/* Whether more of the nodes' endpoints lead to servers of another cluster than to reachable servers
 * of this one. The client must have a map. */
bool sherd_nodes_are_mostly_foreign(const struct sherd_client *c);

#endif
