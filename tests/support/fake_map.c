#include "tests/support/fake_map.h"

#include <stdio.h>
#include <stdlib.h>

#include "coord/base/assert.h"
#include "coord/membership/map_codec.h"

struct sherd_map *fake_map(uint16_t partitions, uint16_t node_count)
{
    struct sherd_map *map = calloc(1, sherd_map_size(partitions));

    SHERD_ASSERT(map && node_count > 0);
    map->cluster = FAKE_ENGINE_CLUSTER;
    map->version = map->live = 1;
    sherd_map_begin(map, 2, 1, partitions);
    map->node_count = node_count;
    map->next_incarnation = 1000;
    for (uint16_t i = 0; i < node_count; i++) {
        map->nodes[i] = (struct sherd_node){.id = i, .weight = 1, .incarnation = i + 1u};
        snprintf(map->nodes[i].endpoint, SHERD_ENDPOINT_BYTES_MAX, "tcp://node:%u", i);
    }
    for (uint16_t i = 0; i < partitions; i++) {
        struct sherd_partition *p = &map->partitions[i];
        *p = (struct sherd_partition){.k = 2, .m = 1, .epoch = 1, .voters = 7, .open_count = 1};
        p->open[0] = (struct sherd_epoch){.epoch = 1, .voters = 7};
        for (unsigned slot = 0; slot < SHERD_SLOTS_MAX; slot++) {
            bool held = slot < 3;
            p->node[slot] = (uint16_t)(held ? (i + slot) % node_count : SHERD_NO_NODE);
            p->incarnation[slot] = held ? 10u * i + slot + 1 : 0;
            p->open[0].node[slot] = p->node[slot];
            p->open[0].incarnation[slot] = p->incarnation[slot];
        }
    }
    return map;
}

struct sherd_bytes fake_encode(const struct sherd_map *map, uint8_t **bytes)
{
    size_t size = sherd_map_encoded_max(map);

    *bytes = malloc(size);
    SHERD_ASSERT(*bytes);
    size = sherd_map_encode(map, *bytes, size);
    SHERD_ASSERT(size != 0);
    return (struct sherd_bytes){*bytes, size};
}
