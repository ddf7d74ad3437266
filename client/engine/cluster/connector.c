#include "client/engine/cluster/connector.h"

#include <errno.h>

#include "coord/membership/nodes.h"

enum { CONNECT_AGAIN_US = 200000 };

int sherd_connector_start(struct sherd_connector *c, const char *const *seeds, size_t count)
{
    int rc = 0;

    if (c->self_node >= 0) rc = sherd_peers_connect(c->peers, c->self_endpoint, c->self_node);
    for (size_t i = 0; rc == 0 && i < count; i++)
        rc = sherd_peers_connect(c->peers, seeds[i], SHERD_NO_PEER_NODE);
    /* A server's keeper wants to hear of it; a client rarely has anything to say to one. */
    if (rc == 0 && c->self_node >= 0 && c->keeper[0])
        rc = sherd_peers_connect(c->peers, c->keeper, SHERD_KEEPER);
    return rc;
}

static struct sherd_keeper_search_env search_env(const struct sherd_connector *c)
{
    return (struct sherd_keeper_search_env){c->peers, c->current->map, c->keeper, c->self_node};
}

void sherd_connector_need_keeper(struct sherd_connector *c, uint32_t timeout_ms)
{
    struct sherd_keeper_search_env env = search_env(c);

    sherd_keeper_search_need(&c->search, &env, timeout_ms);
}

void sherd_connector_note_map(struct sherd_connector *c, bool is_first)
{
    if (is_first) sherd_connector_await_greetings(c);
    c->has_new_map = true;
}

/* It may also be known as a seed, or its endpoint may be another node's by now. */
static void disconnect_removed(struct sherd_connector *c, const struct sherd_node *node)
{
    struct sherd_peer *p = sherd_peers_of(c->peers, node->id);

    if (p) sherd_peers_disconnect(c->peers, p);
    p = sherd_peers_at(c->peers, node->endpoint);
    if (p && p->node == SHERD_NO_PEER_NODE &&
        sherd_map_node_at(c->current->map, node->endpoint) == SHERD_NO_NODE)
        sherd_peers_disconnect(c->peers, p);
}

void sherd_connector_connect(struct sherd_connector *c)
{
    const struct sherd_map *map = c->current->map;

    c->has_new_map = false;
    c->error = 0;
    c->peers->are_clocks_stale = true; /* seeds become nodes */
    for (uint16_t i = 0; i < map->node_count; i++) {
        if (i != c->self_node && !sherd_map_has_node(map, i)) {
            disconnect_removed(c, &map->nodes[i]);
            continue;
        }

        const char *endpoint = i == c->self_node ? c->self_endpoint : map->nodes[i].endpoint;
        int rc = sherd_peers_connect(c->peers, endpoint, i);

        /* A node that cannot be connected to is one that does not answer: the others go on. No
         * other map need ever come, so it is tried again, unless its endpoint is none. */
        if (rc == -ENOMEM) c->error = rc;
    }
    c->retry_us = c->error != 0 ? c->peers->now_us + CONNECT_AGAIN_US : 0;
}

void sherd_connector_connect_if_due(struct sherd_connector *c)
{
    struct sherd_keeper_search_env env = search_env(c);

    if (c->has_new_map || (c->retry_us != 0 && c->retry_us <= c->peers->now_us))
        sherd_connector_connect(c);
    sherd_keeper_search_turn(&c->search, &env);
}

void sherd_connector_await_greetings(struct sherd_connector *c)
{
    c->greet_until_us = c->peers->now_us + SHERD_GREET_US;
}

bool sherd_connector_is_greeting(const struct sherd_connector *c, uint64_t extra_us)
{
    return c->peers->now_us < c->greet_until_us + extra_us && sherd_peers_are_greeting(c->peers);
}
