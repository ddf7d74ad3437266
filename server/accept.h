/* accept.h - connections to a node may not take all descriptors of sherd-server.
 *
 * libzmq accepts whatever comes. With none left it tries again without a pause, and the server can
 * neither reach its peers nor write a map. It has no option against that, so the dynamic linker
 * gives it our accept4(), which closes what is too much at once. A libzmq that was built to call
 * accept() passes this by.
 *
 * With keys, connections that have not finished their handshake are bounded on both ports
 * (server/access/handshakes.h). libzmq does not tell which descriptor has authenticated, so it is
 * given our recv(), send() and close() too. These also bound the size of a message, and let a
 * revocation end connections (server/access/connections.h).
 *
 * Beyond that, the keeper's port refuses nobody: a keeper that turned a node away, and could still
 * write maps, would take that node for silent and have its store erased.
 *
 * The connections to the node's port are counted here, for STATS. Those to the metrics port are
 * left to its own listener.
 *
 * Only in the program: a library must not replace what its caller uses. */
#ifndef SHERD_SERVER_ACCEPT_H
#define SHERD_SERVER_ACCEPT_H

#include "client/base/conf.h"
#include "server/access/access.h"

/* Before the first socket. Also raises RLIMIT_NOFILE as far as is allowed. `access` must outlive
 * every ZeroMQ context. */
void sherd_accept_init(const struct sherd_conf *conf, struct sherd_access *access);

#endif
