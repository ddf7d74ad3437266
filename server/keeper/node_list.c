#include "server/keeper/node_list.h"

#include <stdio.h>
#include <string.h>

#include "client/base/log.h"
#include "coord/membership/map_codec.h"
#include "coord/membership/nodes.h"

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

static bool was_filed(const struct sherd_map *map, uint64_t digest)
{
    for (size_t i = 0; i < sizeof(map->filed) / sizeof(map->filed[0]); i++)
        if (map->filed[i] == digest) return true;
    return false;
}

/* filed[0] is the newest list, or 0 if the map still has its first. */
static void file(struct sherd_map *map, uint64_t digest)
{
    if (map->filed[0] == digest) return;
    memmove(map->filed + 1, map->filed, sizeof(map->filed) - sizeof(map->filed[0]));
    map->filed[0] = digest;
}

void sherd_node_list_note(struct sherd_map *map)
{
    if (map->filed[0] == 0) file(map, digest_of_map(map));
}

static bool is_commanded(const struct sherd_map *map)
{
    for (uint16_t i = 0; i < map->node_count; i++)
        if (!sherd_map_has_node(map, i)) return true;
    return map->filed[0] != 0 && map->filed[0] != digest_of_map(map);
}

static bool adds_nodes(const struct sherd_map *map, const struct sherd_conf *conf)
{
    for (size_t i = map->node_count; i < conf->node_count; i++)
        if (sherd_map_node_at(map, conf->nodes[i].endpoint) != SHERD_NO_NODE) return false;
    return conf->node_count > map->node_count;
}

bool sherd_node_list_is_applicable(const struct sherd_map *map, const struct sherd_conf *conf)
{
    uint64_t digest = digest_of_file(conf);

    if (map->node_count == 0) return true;
    if (conf->has_joined || digest == digest_of_map(map)) return false;
    if (is_commanded(map)) {
        if (!adds_nodes(map, conf) && !was_filed(map, digest))
            log_warn("keeper: the nodes in this server's file are ignored, because 'sherd node' or "
                     "--join has changed the cluster's; use 'sherd node set' and 'sherd node add'");
        return adds_nodes(map, conf);
    }
    if (conf->node_count >= map->node_count) return true;
    log_warn("keeper: the map keeps its %u nodes, though this server's file lists only %zu: "
             "'sherd node remove' takes a node out",
             map->node_count, conf->node_count);
    return false;
}

bool sherd_node_list_apply(struct sherd_map *map, const struct sherd_conf *conf, bool insists)
{
    uint64_t digest = digest_of_file(conf);

    if (!sherd_node_list_is_applicable(map, conf)) return false;
    if (!insists && was_filed(map, digest)) {
        log_warn("keeper: this server's file has an earlier list of the nodes, which is ignored; "
                 "to go back to that list, send this server SIGHUP");
        return false;
    }

    size_t first = is_commanded(map) ? map->node_count : 0;
    if (map->version != 0) sherd_node_list_note(map);
    file(map, digest);
    for (size_t i = first; i < conf->node_count; i++) {
        struct sherd_node *node = &map->nodes[i];

        if (i >= map->node_count) *node = (struct sherd_node){.id = (uint16_t)i};
        node->weight = conf->nodes[i].weight;
        memcpy(node->endpoint, conf->nodes[i].endpoint, sizeof(node->endpoint));
        memcpy(node->zone, conf->nodes[i].zone, sizeof(node->zone));
    }
    map->node_count = (uint16_t)conf->node_count;
    return true;
}
