/* join.h - sherd-server --join: a server that is in no file learns from the cluster who it is.
 *
 * Its endpoint identifies it. If the map has no node there, it adds one, unless its state_dir shows
 * that it was a node before: a removal is not to be undone by a restart. It keeps the map in
 * state_dir, so that it can start again while no seed answers. */
#ifndef SHERD_SERVER_JOIN_H
#define SHERD_SERVER_JOIN_H

#include <stdatomic.h>

#include "client/access/credential.h"
#include "client/base/conf.h"

struct sherd_join {
    const char *seeds; /* endpoints, separated by commas or blanks; NULL: it does not join */
    bool has_zone, has_weight; /* they were given */
};

/* Whether the text is a list of seeds. */
bool sherd_join_are_seeds(const char *text);

/* `conf` has this server as its only node, and gets the nodes, `self`, code and partitions of the
 * cluster. `credential` is NULL without keys. It waits until the cluster answers. Returns 0,
 * -ECANCELED if *stop was set, or another negative errno, logged. */
int sherd_join(const struct sherd_join *join, struct sherd_conf *conf,
               const struct sherd_credential *credential, const atomic_bool *stop);

#endif
