/* keeper.h - the authority of the cluster map: a thread in the server that holds the lease
 * (PROTOCOL 7).
 *
 * It hears the nodes' heartbeats, lets coord/membership/membership.h decide, makes every new map
 * durable under the lease, and only then pushes it (SEAL) to all who sent heartbeats; likewise for
 * LIVE. Who lacks the newest map, or does not know that it is live, is told again at every
 * heartbeat. While there is no keeper, reads and writes go on under the current map. */
#ifndef SHERD_SERVER_KEEPER_KEEPER_H
#define SHERD_SERVER_KEEPER_KEEPER_H

#include <stdbool.h>

#include "client/base/conf.h"
#include "server/access/access.h"
#include "server/common/bulletin.h"
#include "server/common/keeper_post.h"
#include "server/common/sightings.h"
#include "server/keeper/authority.h"
#include "server/keeper/office.h"

struct sherd_keeper;

/* All of it must live as long as the keeper. */
struct sherd_keeper_config {
    const struct sherd_conf *conf;
    const char *node_endpoint; /* on which this server listens */
    enum sherd_keeper_origin origin;
    struct sherd_office *office;
    struct sherd_access *access;
    void *zmq_context;
    struct sherd_sightings *sightings;
    struct sherd_bulletin *stats; /* for the monitor */
};

/* Reads the records, listens, announces its endpoint and starts the thread, which ends by itself
 * when the office is lost. Returns 0, or a negative errno with a sentence in `problem`:
 * -ENOENT   there is no map, and `origin` does not allow that
 * -EINVAL   the map has another code or other partitions than are configured
 * -EBADMSG  the map is damaged, which is never taken for a new cluster */
int sherd_keeper_start(const struct sherd_keeper_config *config, struct sherd_keeper **out,
                       char problem[SHERD_KEEPER_PROBLEM_SIZE]);

const char *sherd_keeper_endpoint(const struct sherd_keeper *k);

/* The monotonic time at which it last heard more than half of the nodes, or began. */
uint64_t sherd_keeper_heard_most_ms(const struct sherd_keeper *k);

/* Replaces the configuration, and applies its list of nodes even if that is an earlier one. */
void sherd_keeper_reconfigure(struct sherd_keeper *k, const struct sherd_conf *conf);

/* Stops the thread, joins it and closes the socket. NULL is allowed. */
void sherd_keeper_stop(struct sherd_keeper *k);

#endif
