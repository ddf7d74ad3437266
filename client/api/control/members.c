/* members.c - changes of the nodes: the keeper makes them, and the map carries them. */
#include <bsd/string.h>
#include <sherd/nodes.h>
#include <stdio.h>

#include "client/api/client.h"
#include "client/api/control/judged_change.h"
#include "client/base/conf_values.h"
#include "coord/membership/nodes.h"

static_assert((int)SHERD_MEMBER_DRAINING == (int)SHERD_NODE_DRAINING &&
                  (int)SHERD_MEMBER_REMOVED == (int)SHERD_NODE_REMOVED,
              "the states are those of the map");

static const struct sherd_map *map_of(const struct sherd_client *c)
{
    return sherd_engine_map(sherd_client_engine(c));
}

bool sherd_member_describe(const struct sherd_client *c, uint16_t node,
                           struct sherd_member_info *out)
{
    const struct sherd_map *map = map_of(c);

    if (!map || node >= map->node_count) return false;
    *out = (struct sherd_member_info){.weight = map->nodes[node].weight,
                                      .state = (enum sherd_member_state)map->nodes[node].state,
                                      .has_started = map->nodes[node].incarnation != 0,
                                      .slots = sherd_map_count_slots(map, node)};
    strlcpy(out->endpoint, map->nodes[node].endpoint, sizeof(out->endpoint));
    strlcpy(out->zone, map->nodes[node].zone, sizeof(out->zone));
    return true;
}

bool sherd_member_is_removed(const struct sherd_client *c, uint16_t node)
{
    const struct sherd_map *map = map_of(c);

    return map && node < map->node_count && !sherd_map_has_node(map, node);
}

static bool take_endpoint(const char *text, char out[SHERD_ENDPOINT_BYTES_MAX])
{
    int size =
        snprintf(out, SHERD_ENDPOINT_BYTES_MAX, "%s%s", strstr(text, "://") ? "" : "tcp://", text);

    return size < SHERD_ENDPOINT_BYTES_MAX && sherd_conf_is_endpoint(out);
}

static bool take_spec(const struct sherd_member_spec *spec, struct sherd_node_change *change,
                      struct sherd_member_result *out)
{
    const char *endpoint = spec->endpoint ? spec->endpoint : "";

    *out = (struct sherd_member_result){.outcome = SHERD_BAD_ARGUMENT};
    if ((spec->endpoint || change->action == SHERD_NODE_ADD) &&
        !take_endpoint(endpoint, change->endpoint))
        (void)snprintf(out->why, sizeof(out->why),
                       "an endpoint is HOST:PORT or tcp://HOST:PORT, with a port from 1 to 65535, "
                       "not '%.140s'",
                       endpoint);
    else if (spec->zone && !sherd_conf_is_zone(spec->zone))
        (void)snprintf(out->why, sizeof(out->why),
                       "a zone is at most 31 letters, digits, '.', '_', '-' or '/', not '%.60s'",
                       spec->zone);
    else if (spec->weight > SHERD_CONF_WEIGHT_MAX)
        (void)snprintf(out->why, sizeof(out->why), "a weight is at most %d", SHERD_CONF_WEIGHT_MAX);
    change->weight = (uint16_t)spec->weight;
    change->has_zone = spec->zone != NULL;
    if (spec->zone) strlcpy(change->zone, spec->zone, sizeof(change->zone));
    return out->why[0] == '\0';
}

static bool is_in(const struct sherd_map *map, const void *change)
{
    return sherd_node_change_is_in(change, map);
}

static int make_change(struct sherd_client *c, const struct sherd_node_change *change,
                       struct sherd_member_result *out)
{
    uint8_t body[SHERD_NODE_CHANGE_BYTES];
    struct sherd_map_change request = {.kind = SHERD_NODE, .is_in = is_in, .context = change};

    *out = (struct sherd_member_result){.node = change->node};
    sherd_node_change_encode(change, body);
    request.body = (struct sherd_bytes){body, sizeof(body)};

    int rc = sherd_judged_change_make(c, &request, out);
    if (rc == 0 && out->outcome == SHERD_OK && change->action == SHERD_NODE_ADD)
        out->node = sherd_map_node_at(map_of(c), change->endpoint);
    return rc;
}

int sherd_member_add(struct sherd_client *c, const struct sherd_member_spec *spec,
                     struct sherd_member_result *out)
{
    struct sherd_node_change change = {.action = SHERD_NODE_ADD};

    return take_spec(spec, &change, out) ? make_change(c, &change, out) : 0;
}

int sherd_member_set(struct sherd_client *c, uint16_t node, const struct sherd_member_spec *spec,
                     struct sherd_member_result *out)
{
    struct sherd_node_change change = {
        .action = spec->ends_drain ? SHERD_NODE_ACTIVATE : SHERD_NODE_SET, .node = node};

    return take_spec(spec, &change, out) ? make_change(c, &change, out) : 0;
}

int sherd_member_drain(struct sherd_client *c, uint16_t node, struct sherd_member_result *out)
{
    return make_change(c, &(struct sherd_node_change){.action = SHERD_NODE_DRAIN, .node = node},
                       out);
}

int sherd_member_remove(struct sherd_client *c, uint16_t node, struct sherd_member_result *out)
{
    return make_change(c, &(struct sherd_node_change){.action = SHERD_NODE_REMOVE, .node = node},
                       out);
}
