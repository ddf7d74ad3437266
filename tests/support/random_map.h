/* random_map.h - maps that are valid, and otherwise random: of `seed`, which goes on. */
#ifndef SHERD_TESTS_RANDOM_MAP_H
#define SHERD_TESTS_RANDOM_MAP_H

#include "coord/map/map.h"

/* `map` has room for SHERD_PARTITIONS. */
void random_map(struct sherd_map *map, uint16_t partition_count, uint64_t *seed);

/* For tests that go through every byte: 2+1 on four nodes, two partitions. */
void random_map_small(struct sherd_map *map, uint64_t *seed);

#endif
