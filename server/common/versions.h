/* versions.h - a server's side of a mismatch of wire versions (coord/wire/versions.h). Any thread
 * may call these functions. Each logs at most one line a second. */
#ifndef SHERD_SERVER_COMMON_VERSIONS_H
#define SHERD_SERVER_COMMON_VERSIONS_H

#include "server/common/router.h"

/* Call it for a message that sherd_wire_open() has refused. If the reason is its wire version, the
 * sender is told which versions this server speaks. */
void sherd_versions_answer(void *socket, struct sherd_router_message *m);

/* For `on_refusal` of an engine: another node or the keeper has refused this server. */
void sherd_versions_log_refusal(const char *text);

#endif
