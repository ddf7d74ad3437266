#include "client/engine/cluster/identity.h"

enum {
    ASK_AGAIN_US = 100000,
    CHECK_AGAIN_US = 1000000, /* before that, a tool that has just begun can ask who it is */
};

/* A server of another cluster may have taken a node's endpoint. In an epoch of the same number it
 * refuses nothing, though it holds nothing of what was stored. */
bool sherd_identity_is_unverified(const struct sherd_map *map, const struct sherd_peer *p)
{
    return map && p->node >= 0 && p->node < map->node_count &&
           map->nodes[p->node].incarnation != p->incarnation && p->cluster != map->cluster;
}

static bool is_unverified(const struct sherd_identity *id, const struct sherd_peer *p)
{
    return sherd_identity_is_unverified(id->current->map, p);
}

bool sherd_identity_is_reachable(const struct sherd_identity *id, uint16_t node)
{
    const struct sherd_peer *p = sherd_peers_of(id->peers, node);

    return sherd_peer_is_reachable(p, true) && !is_unverified(id, p);
}

/* The server may have no map yet, so it is asked again now and then. */
void sherd_identity_verify(struct sherd_identity *id, struct sherd_peer *p)
{
    if (!is_unverified(id, p) || p->cluster != 0) return;
    if (p->map_asked_us != 0 && id->peers->now_us - p->map_asked_us < ASK_AGAIN_US) return;
    if (sherd_current_map_ask_aside(id->current, p)) p->map_asked_us = id->peers->now_us;
}

bool sherd_identity_ignores(struct sherd_identity *id, struct sherd_peer *p)
{
    if (!is_unverified(id, p)) return false;
    sherd_identity_verify(id, p);
    return true;
}

bool sherd_identity_may_send(struct sherd_identity *id, struct sherd_peer *p)
{
    return p && p->state == SHERD_PEER_READY && !sherd_identity_ignores(id, p);
}

bool sherd_identity_is_foreign(const struct sherd_identity *id, const struct sherd_peer *p)
{
    return id->current->map && p->cluster != 0 && p->cluster != id->current->map->cluster;
}

static bool leads_to_replaced(const struct sherd_peer *p)
{
    return p->replaced != 0 && p->incarnation == p->replaced;
}

void sherd_identity_note_replaced(struct sherd_identity *id, const struct sherd_map *next)
{
    const struct sherd_map *map = id->current->map;

    for (uint16_t node = 0; node < map->node_count && node < next->node_count; node++) {
        struct sherd_peer *p = sherd_peers_of(id->peers, node);

        if (!p || map->nodes[node].incarnation == next->nodes[node].incarnation) continue;
        if (!leads_to_replaced(p)) p->replaced = map->nodes[node].incarnation;
    }
}

/* Of another cluster; or an incarnation that was replaced, or that the map knows as another node.
 */
static bool is_misplaced(const struct sherd_identity *id, const struct sherd_peer *p)
{
    const struct sherd_map *map = id->current->map;

    if (p->state != SHERD_PEER_READY || p->incarnation == map->nodes[p->node].incarnation)
        return false;
    if (leads_to_replaced(p)) return true;
    for (uint16_t node = 0; node < map->node_count; node++)
        if (map->nodes[node].incarnation == p->incarnation) return true;
    return sherd_identity_is_foreign(id, p);
}

static void leave_misplaced(struct sherd_identity *id)
{
    for (uint16_t node = 0; node < id->current->map->node_count; node++) {
        struct sherd_peer *p = sherd_peers_of(id->peers, node);

        if (!p) continue;
        sherd_identity_verify(id, p);
        if (node == id->self_node || !is_misplaced(id, p)) continue;
        if (leads_to_replaced(p)) sherd_link_hurry(p->link); /* the name may lag behind */
        sherd_peer_give_up(id->peers, p);
    }
}

void sherd_identity_doubt_keeper(struct sherd_identity *id, bool doubts)
{
    id->doubts_keeper = doubts;
}

static void leave_keeper(struct sherd_identity *id)
{
    struct sherd_peer *p = id->peers->keeper;

    id->doubts_keeper = false;
    if (p && p->state == SHERD_PEER_READY) sherd_peer_give_up(id->peers, p);
}

bool sherd_identity_seek(struct sherd_identity *id, struct sherd_peer *p, uint64_t sought)
{
    if (p->sought == sought) return false;
    p->sought = sought;
    sherd_link_hurry(p->link);
    sherd_peer_ping(id->peers, p); /* a machine that has died closes no connection */
    return true;
}

static bool hides_sought(const struct sherd_identity *id, const struct sherd_peer *p)
{
    if (p->sought == 0 || p->state == SHERD_PEER_DOWN || p->incarnation == p->sought) return false;
    if (p->late) return true;
    if (p->state != SHERD_PEER_READY) return false;
    return !id->current->map || p->node == SHERD_NO_PEER_NODE ||
           id->current->map->nodes[p->node].incarnation != p->incarnation;
}

static void look_again(struct sherd_identity *id)
{
    for (size_t i = 0; i < id->peers->count; i++) {
        struct sherd_peer *p = id->peers->list[i];

        if (hides_sought(id, p)) sherd_peer_give_up(id->peers, p);
        p->sought = 0;
    }
}

bool sherd_identity_check(struct sherd_identity *id)
{
    if (id->peers->now_us < id->check_us) return false;
    id->check_us = id->peers->now_us + CHECK_AGAIN_US;
    if (id->doubts_keeper) leave_keeper(id);
    look_again(id);
    if (id->current->map) leave_misplaced(id);
    return true;
}
