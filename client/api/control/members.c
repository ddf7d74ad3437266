/* members.c - changes of the nodes: the keeper makes them, and the map carries them. */
#include <bsd/string.h>
#include <sherd/nodes.h>
#include <stdio.h>
#include <stdlib.h>

#include "client/api/client.h"
#include "client/api/nodes.h"
#include "client/base/clock.h"
#include "client/base/conf_values.h"
#include "coord/membership/nodes.h"

_Static_assert((int)SHERD_MEMBER_DRAINING == (int)SHERD_NODE_DRAINING &&
                   (int)SHERD_MEMBER_REMOVED == (int)SHERD_NODE_REMOVED,
               "the states are those of the map");

enum {
    ASK_AGAIN_US = 1500000, /* a keeper that ends forgets a change that it has not published */
    PAUSE_US = 100000,      /* after it has said "not now" */
};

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

static enum sherd_outcome outcome_of(const struct sherd_question *q)
{
    if (q->outcome == SHERD_DENIED && q->reason != SHERD_REASON_DENIED) return SHERD_UNSUPPORTED;
    if (q->outcome != SHERD_OK) return q->outcome;
    switch (q->reason) {
    case SHERD_REASON_NONE: return SHERD_OK;
    case SHERD_REASON_BAD: return SHERD_BAD_ARGUMENT;
    case SHERD_REASON_MISSING: return SHERD_NOT_FOUND;
    default: return SHERD_CONFLICT;
    }
}

/* Makes *outcome UNCERTAIN if no map after `version` shows the change soon. */
static int await_change(struct sherd_client *c, const struct sherd_node_change *change,
                        uint64_t version, enum sherd_outcome *outcome)
{
    uint64_t end_us = sherd_clock_now_us() + ASK_AGAIN_US;
    int rc = 0;

    while (rc >= 0 && *outcome == SHERD_OK) {
        const struct sherd_map *map = map_of(c);

        if (map && map->version > version && sherd_node_change_is_in(change, map)) break;
        if (sherd_clock_now_us() >= end_us) *outcome = SHERD_UNCERTAIN;
        sherd_engine_refresh(sherd_client_engine(c));
        rc = sherd_engine_poll(sherd_client_engine(c), SHERD_POLL_MS);
    }
    return rc;
}

/* Returns 1 if it is worth another try, or else 0 or a negative errno. */
static int try_change(struct sherd_client *c, const struct sherd_node_change *change,
                      uint64_t pause_us, struct sherd_member_result *out)
{
    uint8_t body[SHERD_NODE_CHANGE_BYTES];
    struct sherd_question q = {.node = SHERD_KEEPER, .kind = SHERD_NODE, .want = SHERD_RESULT};

    q.body = (struct sherd_bytes){body, sizeof(body)};
    q.again_us = sherd_clock_now_us() + pause_us;
    sherd_node_change_encode(change, body);

    int rc = sherd_nodes_ask(c, &q, 1);
    out->outcome = outcome_of(&q);
    strlcpy(out->why, q.text ? q.text : "", sizeof(out->why));
    free(q.text);
    if (rc >= 0) rc = await_change(c, change, q.map_version, &out->outcome);
    if (rc < 0) return rc;
    return out->outcome == SHERD_UNCERTAIN || q.reason == SHERD_REASON_SEALING;
}

static int make_change(struct sherd_client *c, const struct sherd_node_change *change,
                       struct sherd_member_result *out)
{
    uint64_t end_us = sherd_clock_now_us() + sherd_client_timeout_ms(c) * UINT64_C(1000);
    bool may_be_made = false;
    int rc = 1;

    *out = (struct sherd_member_result){.node = change->node};
    for (uint64_t pause_us = 0; rc == 1; pause_us = PAUSE_US) {
        rc = try_change(c, change, pause_us, out);
        if (may_be_made && out->outcome == SHERD_NO_QUORUM) out->outcome = SHERD_UNCERTAIN;
        may_be_made |= out->outcome == SHERD_UNCERTAIN;
        if (rc == 1 && sherd_clock_now_us() >= end_us) rc = 0;
    }
    if (rc < 0 || out->outcome != SHERD_OK) return rc;
    if (change->action == SHERD_NODE_ADD)
        out->node = sherd_map_node_at(map_of(c), change->endpoint);
    rc = sherd_nodes_await_map(c, end_us);
    return rc < 0 ? rc : 0;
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
