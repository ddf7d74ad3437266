#include "server/node/witness.h"

#include "coord/membership/newcomer.h"

void sherd_witness_follow(struct sherd_witness *w, const struct sherd_map *map)
{
    w->cluster = map->cluster;
    w->node_count = map->node_count;
    for (uint16_t i = 0; i < map->node_count; i++) {
        struct sherd_witnessed *node = &w->of[i];

        if (node->incarnation != map->nodes[i].incarnation) node->serial = 0;
        node->incarnation = map->nodes[i].incarnation;
        node->endpoint = sherd_newcomer_hash(map->nodes[i].endpoint);
    }
}

void sherd_witness_raise(struct sherd_witness *w, uint16_t node, uint64_t serial)
{
    if (serial > w->of[node].serial) w->of[node].serial = serial;
}

bool sherd_witness_hear(struct sherd_witness *w, const struct sherd_report *r, uint64_t *highest)
{
    struct sherd_witnessed *node = &w->of[r->node];

    if (r->cluster != w->cluster || r->node >= w->node_count || r->incarnation != node->incarnation)
        return false;
    /* A copy that is tried out at another address must not have the original refused. */
    if (r->endpoint == node->endpoint && r->serial > node->serial) {
        node->serial = r->serial;
        w->is_unsaved = true;
    }
    *highest = node->serial;
    return true;
}
