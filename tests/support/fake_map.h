/* fake_map.h - maps for tests that need no keeper. */
#ifndef SHERD_TESTS_SUPPORT_FAKE_MAP_H
#define SHERD_TESTS_SUPPORT_FAKE_MAP_H

#include "coord/map/map.h"

enum { FAKE_ENGINE_CLUSTER = 99 };

/* A live, clean map 2+1 in which partition i's slot s is held by node (i + s) % node_count;
 * malloc'ed. */
struct sherd_map *fake_map(uint16_t partitions, uint16_t node_count);
/* Its encoded form; *bytes is malloc'ed. */
struct sherd_bytes fake_encode(const struct sherd_map *map, uint8_t **bytes);

#endif
