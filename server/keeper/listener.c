#include "server/keeper/listener.h"

#include <bsd/string.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "client/net/lookup.h"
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

static void with_port(const char *endpoint, const char *port, char out[SHERD_ENDPOINT_BYTES_MAX])
{
    int host_size = (int)(strrchr(endpoint, ':') - endpoint);

    snprintf(out, SHERD_ENDPOINT_BYTES_MAX, "%.*s:%s", host_size, endpoint, port);
}

static int bind_address_to_any_port(const struct sherd_keeper_config *config, const char *address,
                                    void **socket, char endpoint[SHERD_ENDPOINT_BYTES_MAX])
{
    char bound[SHERD_ENDPOINT_BYTES_MAX];
    size_t size = sizeof(bound);

    with_port(address, "*", bound);

    int rc = bind_to(config, bound, socket);
    if (rc < 0) return rc;
    if (zmq_getsockopt(*socket, ZMQ_LAST_ENDPOINT, bound, &size) < 0) return -errno;
    with_port(config->node_endpoint, strrchr(bound, ':') + 1, endpoint);
    return 0;
}

/* Each address of a name would get another port. So one is bound here, and the others with its
 * port by the keeper's sherd_address_follow(). */
static int bind_to_any_port(const struct sherd_keeper_config *config, void **socket,
                            char endpoint[SHERD_ENDPOINT_BYTES_MAX])
{
    struct sherd_addresses found;

    if (!sherd_lookup_is_name(config->node_endpoint))
        return bind_address_to_any_port(config, config->node_endpoint, socket, endpoint);

    int rc = sherd_lookup_all(config->node_endpoint, &found);
    for (unsigned i = 0; i < found.count && !*socket; i++)
        rc = bind_address_to_any_port(config, found.list[i], socket, endpoint);
    return rc;
}

int sherd_keeper_listen(const struct sherd_keeper_config *config, void **socket,
                        char endpoint[SHERD_ENDPOINT_BYTES_MAX])
{
    const char *configured = config->conf->keeper;
    bool is_first =
        configured[0] && sherd_lease_kind_of(config->office->lease) == SHERD_LEASE_FOLDER;

    if (is_first) {
        int rc = bind_to(config, configured, socket);

        strlcpy(endpoint, configured, SHERD_ENDPOINT_BYTES_MAX);
        if (rc == 0 || strncmp(configured, "tcp://", strlen("tcp://")) != 0) return rc;
    }
    with_port(config->node_endpoint, configured[0] ? strrchr(configured, ':') + 1 : DEFAULT_PORT,
              endpoint);
    if ((!is_first || strcmp(endpoint, configured) != 0) && bind_to(config, endpoint, socket) == 0)
        return 0;
    return bind_to_any_port(config, socket, endpoint);
}
