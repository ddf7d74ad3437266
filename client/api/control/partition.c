/* partition.c - the partition of a key, as far as the client knows it without waiting. */
#include <errno.h>
#include <sherd/async.h>
#include <sherd/where.h>

#include "client/api/client.h"
#include "client/engine/maps.h"

int sherd_partition_of(struct sherd_client *c, uint32_t ns, struct sherd_bytes key)
{
    const struct sherd_map *map = sherd_engine_map(sherd_client_engine(c));
    uint8_t name[SHERD_KEY_BYTES_MAX];
    struct sherd_ns_rules rules;

    if (key.size == 0 || key.size > SHERD_KEY_MAX || *(const uint8_t *)key.data == 0 ||
        sherd_ns_is_reserved(ns))
        return -EINVAL;
    if (!sherd_ns_rules(c, ns, &rules)) return -ENOENT;

    size_t size = sherd_key_in((uint16_t)(rules.number - 1), key, name);
    return sherd_maps_partition_of(map, (struct sherd_bytes){name, size});
}
