/* stored_map.h - whether a keeper with this configuration can go on from a map, and if not, why. */
#ifndef SHERD_SERVER_KEEPER_STORED_MAP_H
#define SHERD_SERVER_KEEPER_STORED_MAP_H

#include "client/base/conf.h"
#include "coord/map/map.h"
#include "server/common/keeper_post.h"
#include "server/lease/lease.h"

/* `whose` names the place of the map. Returns 0, or -EINVAL with a sentence in `problem`. */
int sherd_stored_map_check_fit(const struct sherd_conf *conf, const struct sherd_map *map,
                               const char *whose, char problem[SHERD_KEEPER_PROBLEM_SIZE]);

/* Decodes the record into `out`, which has space for all partitions. Returns 0, -EBADMSG or
 * -EPROTONOSUPPORT. */
int sherd_stored_map_decode(struct sherd_lease_value record, struct sherd_map *out);

/* Words an error of sherd_lease_read() or of sherd_stored_map_decode(), and what to do about it. */
void sherd_stored_map_explain(const struct sherd_lease *lease, int rc,
                              char problem[SHERD_KEEPER_PROBLEM_SIZE]);

#endif
