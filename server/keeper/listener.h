/* listener.h - binds the keeper's socket, wherever this server can have it.
 *
 * The first choice is `keeper`, if the back end is a folder, whose servers share a machine. The
 * next is the node's host with the port of `keeper`, or 7599. If that is taken, as by a paused
 * predecessor on the same machine, any free port will do. */
#ifndef SHERD_SERVER_KEEPER_LISTENER_H
#define SHERD_SERVER_KEEPER_LISTENER_H

#include "server/keeper/keeper.h"

/* Returns 0 with the ROUTER and the endpoint to announce, or a negative errno. */
int sherd_keeper_listen(const struct sherd_keeper_config *config, void **socket,
                        char endpoint[SHERD_ENDPOINT_BYTES_MAX]);

#endif
