#include "server/keeper/listener.h"

#include <bsd/string.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "server/common/router.h"

#define DEFAULT_PORT "7599"

enum { WAITING_MAX = 16 }; /* messages of a connection: heartbeats go on while a disk hangs */

/* Where only large packets are lost, a map is stuck while heartbeats still come, each of which
 * queues another copy. And TCP would try again up to two minutes after the network is whole. */
enum { STUCK_MAX_MS = 10000 };

static int bind_to(const struct sherd_keeper_config *config, const char *endpoint, void **socket)
{
    return sherd_router_bind(config->zmq_context, endpoint, config->access->credential, WAITING_MAX,
                             STUCK_MAX_MS, socket);
}

static void on_own_host(const struct sherd_keeper_config *config, const char *port,
                        char out[SHERD_ENDPOINT_BYTES_MAX])
{
    const char *own = config->node_endpoint;

    snprintf(out, SHERD_ENDPOINT_BYTES_MAX, "%.*s:%s", (int)(strrchr(own, ':') - own), own, port);
}

int sherd_keeper_listen(const struct sherd_keeper_config *config, void **socket,
                        char endpoint[SHERD_ENDPOINT_BYTES_MAX])
{
    const char *configured = config->conf->keeper;
    bool is_first =
        configured[0] && sherd_lease_kind_of(config->office->lease) == SHERD_LEASE_FOLDER;
    size_t size = SHERD_ENDPOINT_BYTES_MAX;

    if (is_first) {
        int rc = bind_to(config, configured, socket);

        strlcpy(endpoint, configured, size);
        if (rc == 0 || strncmp(configured, "tcp://", strlen("tcp://")) != 0) return rc;
    }
    on_own_host(config, configured[0] ? strrchr(configured, ':') + 1 : DEFAULT_PORT, endpoint);
    if ((!is_first || strcmp(endpoint, configured) != 0) && bind_to(config, endpoint, socket) == 0)
        return 0;
    on_own_host(config, "*", endpoint);

    int rc = bind_to(config, endpoint, socket);
    if (rc == 0 && zmq_getsockopt(*socket, ZMQ_LAST_ENDPOINT, endpoint, &size) < 0) rc = -errno;
    return rc;
}
