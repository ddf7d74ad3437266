/* local_shard.h - reads a shard from the file of a node on this host, at the location that the node
 * has named (coord/wire/location.h). This saves two copies and the encryption of each byte.
 *
 * The location may be stale, or of another host, so the caller must verify all that is read. */
#ifndef SHERD_CLIENT_API_LARGE_LOCAL_SHARD_H
#define SHERD_CLIENT_API_LARGE_LOCAL_SHARD_H

#include "coord/map/map.h"

/* Whether one host has the nodes of the first `count` slots. It may be another than this one. */
bool sherd_local_shards_are_possible(const struct sherd_map *map, const struct sherd_partition *p,
                                     unsigned count);

/* It never waits for a disk. Returns 0, -EAGAIN if the bytes are not in the page cache, or another
 * negative errno if this process cannot read that file. */
[[nodiscard]] int sherd_local_shard_read(struct sherd_bytes location, void *out, size_t size);

#endif
