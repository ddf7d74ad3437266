/* engine_strangers.c - whether who answers at an address is the node that was meant (README.md,
 * "Strangers"). */
#include "client/engine_parts.h"

enum {
    ASK_AGAIN_US = 100000,
    MISPLACED_US = 1000000, /* between two looks for them: tools have time to ask who it is */
};

/* Whether a node may be of another cluster, which took the place of this one at the same endpoints:
 * in an epoch of the same number it refuses nothing, and holds nothing of what was stored. A life
 * that the map does not know has to show first that it has a map of this cluster. */
static bool is_strange(const struct sherd_engine *e, const struct sherd_peer *p)
{
    const struct sherd_map *map = e->map ? e->map->map : NULL;

    return map && p->node >= 0 && p->node < map->node_count &&
           map->nodes[p->node].incarnation != p->incarnation && p->cluster != map->cluster;
}

bool sherd_engine_is_reachable(const struct sherd_engine *e, uint16_t node)
{
    const struct sherd_peer *p = sherd_peers_of(&e->peers, node);

    return sherd_peer_is_reachable(p, true) && !is_strange(e, p);
}

/* It may have none yet: now and then again. What others are asked is another matter. */
void sherd_engine_ask_stranger(struct sherd_engine *e, struct sherd_peer *p)
{
    uint64_t others_us = e->map_asked_us;

    if (!is_strange(e, p) || p->cluster != 0) return;
    if (p->map_asked_us != 0 && e->now_us - p->map_asked_us < ASK_AGAIN_US) return;
    if (sherd_engine_ask_map_of(e, p)) p->map_asked_us = e->now_us;
    e->map_asked_us = others_us;
}

bool sherd_engine_ignores(struct sherd_engine *e, struct sherd_peer *p)
{
    if (!is_strange(e, p)) return false;
    sherd_engine_ask_stranger(e, p);
    return true;
}

bool sherd_engine_may_send(struct sherd_engine *e, struct sherd_peer *p)
{
    return p && p->state == SHERD_PEER_READY && !sherd_engine_ignores(e, p);
}

bool sherd_engine_is_foreign(const struct sherd_engine *e, const struct sherd_peer *p)
{
    return e->map && p->cluster != 0 && p->cluster != e->map->map->cluster;
}

/* Of another cluster, or a life that the map knows as another node. */
static bool is_misplaced(const struct sherd_engine *e, const struct sherd_peer *p)
{
    const struct sherd_map *map = e->map->map;

    if (p->state != SHERD_PEER_READY || p->incarnation == map->nodes[p->node].incarnation)
        return false;
    for (uint16_t node = 0; node < map->node_count; node++)
        if (map->nodes[node].incarnation == p->incarnation) return true;
    return sherd_engine_is_foreign(e, p);
}

void sherd_engine_leave_misplaced(struct sherd_engine *e)
{
    if (!e->map || e->now_us < e->misplaced_us) return;
    e->misplaced_us = e->now_us + MISPLACED_US;
    for (uint16_t node = 0; node < e->map->map->node_count; node++) {
        struct sherd_peer *p = sherd_peers_of(&e->peers, node);

        if (!p) continue;
        sherd_engine_ask_stranger(e, p);
        if (node == e->self_node || !is_misplaced(e, p)) continue;
        sherd_peers_disconnect(&e->peers, p);
        e->must_connect = true;
    }
}

static bool has_abstained(const struct sherd_peer *p)
{
    return p->state == SHERD_PEER_DOWN ? p->tried : p->lacks_map;
}

bool sherd_engine_seeds_agree(struct sherd_engine *e, const struct sherd_peer *with)
{
    unsigned seeds = 0, ayes = 0, noes = 0, silent = 0;

    if (with->node != SHERD_NO_PEER_NODE) return true; /* a server's own store */
    for (size_t i = 0; i < e->peers.count; i++) {
        const struct sherd_peer *p = e->peers.list[i];

        if (p->node != SHERD_NO_PEER_NODE) continue;
        seeds++;
        if (p->cluster == 0)
            silent += !has_abstained(p);
        else if (p->cluster == with->cluster)
            ayes++;
        else
            noes++;
    }
    if (e->self_node >= 0) return ayes > 1 && 2 * ayes > seeds; /* its keeper will tell it */
    if (e->seeds_until_us == 0) e->seeds_until_us = e->peers.polled_us + SHERD_GREET_US;
    return ayes > noes + (e->peers.polled_us < e->seeds_until_us ? silent : 0);
}
