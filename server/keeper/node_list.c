#include "server/keeper/node_list.h"

#include <stdio.h>
#include <string.h>

#include "client/base/log.h"
#include "coord/membership/map_codec.h"

static uint64_t add_node(uint64_t digest, const char *endpoint, const char *zone, unsigned weight)
{
    char text[SHERD_ENDPOINT_BYTES_MAX + SHERD_ZONE_BYTES_MAX + 32];

    snprintf(text, sizeof(text), "%llx %u %s %s", (unsigned long long)digest, weight, endpoint,
             zone);
    return sherd_map_hash((struct sherd_bytes){text, strlen(text)});
}

static uint64_t digest_of_map(const struct sherd_map *map)
{
    uint64_t digest = 0;

    for (const struct sherd_node *n = map->nodes; n < map->nodes + map->node_count; n++)
        digest = add_node(digest, n->endpoint, n->zone, n->weight);
    return digest;
}

static uint64_t digest_of_file(const struct sherd_conf *conf)
{
    uint64_t digest = 0;

    for (const struct sherd_conf_node *n = conf->nodes; n < conf->nodes + conf->node_count; n++)
        digest = add_node(digest, n->endpoint, n->zone, n->weight);
    return digest;
}

static bool was_replaced(const struct sherd_map *map, uint64_t digest)
{
    for (size_t i = 0; i < sizeof(map->filed) / sizeof(map->filed[0]); i++)
        if (map->filed[i] == digest) return true;
    return false;
}

bool sherd_node_list_differs(const struct sherd_map *map, const struct sherd_conf *conf)
{
    return digest_of_map(map) != digest_of_file(conf);
}

bool sherd_node_list_apply(struct sherd_map *map, const struct sherd_conf *conf, bool insists)
{
    if (!sherd_node_list_differs(map, conf)) return false;
    if (conf->node_count < map->node_count) {
        log_warn("keeper: the map keeps its %u nodes, though this server's file lists only %zu: "
                 "nodes cannot be taken out yet",
                 map->node_count, conf->node_count);
        return false;
    }
    if (!insists && was_replaced(map, digest_of_file(conf))) {
        log_warn("keeper: this server's file has an earlier list of the nodes, which is ignored; "
                 "to go back to that list, send this server SIGHUP");
        return false;
    }
    memmove(map->filed + 1, map->filed, sizeof(map->filed) - sizeof(map->filed[0]));
    map->filed[0] = digest_of_map(map);
    for (size_t i = 0; i < conf->node_count; i++) {
        struct sherd_node *node = &map->nodes[i];

        if (i >= map->node_count) *node = (struct sherd_node){.id = (uint16_t)i};
        node->weight = conf->nodes[i].weight;
        memcpy(node->endpoint, conf->nodes[i].endpoint, sizeof(node->endpoint));
        memcpy(node->zone, conf->nodes[i].zone, sizeof(node->zone));
    }
    map->node_count = (uint16_t)conf->node_count;
    return true;
}
