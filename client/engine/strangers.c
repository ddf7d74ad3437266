/* strangers.c - whether who answers at an address is the node that was meant (README.md,
 * "Strangers"). */
#include <sys/param.h>

#include "client/engine/engine_parts.h"

enum {
    ASK_AGAIN_US = 100000,
    CHECK_AGAIN_US = 1000000, /* before that, a tool that has just begun can ask who it is */
};

static bool is_seed(const struct sherd_peer *p) { return p->node == SHERD_NO_PEER_NODE; }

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

bool sherd_engine_is_of_other_cluster(const struct sherd_engine *e, uint16_t node)
{
    const struct sherd_peer *p = sherd_peers_of(&e->peers, node);

    return p && sherd_engine_is_foreign(e, p);
}

bool sherd_engine_incarnation_of(const struct sherd_engine *e, uint16_t node, uint64_t *out)
{
    const struct sherd_peer *p = sherd_peers_of(&e->peers, node);

    if (p) *out = p->incarnation;
    return p != NULL;
}

static bool leads_to_replaced(const struct sherd_peer *p)
{
    return p->replaced != 0 && p->incarnation == p->replaced;
}

void sherd_engine_note_replaced(struct sherd_engine *e, const struct sherd_map *next)
{
    const struct sherd_map *map = e->map->map;

    for (uint16_t node = 0; node < map->node_count && node < next->node_count; node++) {
        struct sherd_peer *p = sherd_peers_of(&e->peers, node);

        if (!p || map->nodes[node].incarnation == next->nodes[node].incarnation) continue;
        if (!leads_to_replaced(p)) p->replaced = map->nodes[node].incarnation;
    }
}

/* Of another cluster; or a life that was replaced, or that the map knows as another node. */
static bool is_misplaced(const struct sherd_engine *e, const struct sherd_peer *p)
{
    const struct sherd_map *map = e->map->map;

    if (p->state != SHERD_PEER_READY || p->incarnation == map->nodes[p->node].incarnation)
        return false;
    if (leads_to_replaced(p)) return true;
    for (uint16_t node = 0; node < map->node_count; node++)
        if (map->nodes[node].incarnation == p->incarnation) return true;
    return sherd_engine_is_foreign(e, p);
}

static void leave_misplaced(struct sherd_engine *e)
{
    for (uint16_t node = 0; node < e->map->map->node_count; node++) {
        struct sherd_peer *p = sherd_peers_of(&e->peers, node);

        if (!p) continue;
        sherd_engine_ask_stranger(e, p);
        if (node == e->self_node || !is_misplaced(e, p)) continue;
        if (leads_to_replaced(p)) sherd_dealer_hurry(&p->dealer); /* the name may lag behind */
        sherd_peer_give_up(&e->peers, p);
    }
}

void sherd_engine_doubt_keeper(struct sherd_engine *e, bool doubts) { e->doubts_keeper = doubts; }

static void leave_keeper(struct sherd_engine *e)
{
    struct sherd_peer *p = e->peers.keeper;

    e->doubts_keeper = false;
    if (p && p->state == SHERD_PEER_READY) sherd_peer_give_up(&e->peers, p);
}

/* ---- a life that is looked for ---- */

uint64_t sherd_engine_life_at(struct sherd_engine *e, const char *endpoint, uint64_t sought)
{
    struct sherd_peer *p;

    /* It may be a seed that was left when a map moved its node. */
    if (sherd_peers_connect(&e->peers, endpoint, SHERD_NO_PEER_NODE) < 0) return 0;
    p = sherd_peers_at(&e->peers, endpoint);
    if (p->sought != sought) {
        p->sought = sought;
        sherd_dealer_hurry(&p->dealer);
        sherd_peer_ping(&e->peers, p); /* a machine that has died closes no connection */
        e->flush_us = 0;
    }
    return p->state == SHERD_PEER_READY ? p->incarnation : 0;
}

static bool hides_sought(const struct sherd_engine *e, const struct sherd_peer *p)
{
    if (p->sought == 0 || p->state == SHERD_PEER_DOWN || p->incarnation == p->sought) return false;
    if (p->late) return true;
    if (p->state != SHERD_PEER_READY) return false;
    return !e->map || is_seed(p) || e->map->map->nodes[p->node].incarnation != p->incarnation;
}

static void look_again(struct sherd_engine *e)
{
    for (size_t i = 0; i < e->peers.count; i++) {
        struct sherd_peer *p = e->peers.list[i];

        if (hides_sought(e, p)) sherd_peer_give_up(&e->peers, p);
        p->sought = 0;
    }
}

/* ---- the first map ---- */

struct votes {
    unsigned seeds, ayes, noes, silent;
};

static bool has_abstained(const struct sherd_peer *p)
{
    return p->state == SHERD_PEER_DOWN ? p->tried : p->lacks_map;
}

static struct votes count_votes(const struct sherd_engine *e, uint64_t cluster)
{
    struct votes v = {0};

    for (size_t i = 0; i < e->peers.count; i++) {
        const struct sherd_peer *p = e->peers.list[i];

        if (!is_seed(p)) continue;
        v.seeds++;
        if (p->vote == 0)
            v.silent += !has_abstained(p);
        else if (p->vote == cluster)
            v.ayes++;
        else
            v.noes++;
    }
    return v;
}

static uint64_t any_vote(const struct sherd_engine *e)
{
    for (size_t i = 0; i < e->peers.count; i++)
        if (e->peers.list[i]->vote != 0) return e->peers.list[i]->vote;
    return 0;
}

/* Who was away when it was tried last may be back as well: a name server, for one, returns for all.
 */
static void open_vote(struct sherd_engine *e)
{
    e->seeds_until_us = MAX(e->seeds_until_us, e->peers.polled_us + SHERD_GREET_US);
    for (size_t i = 0; i < e->peers.count; i++) {
        struct sherd_peer *p = e->peers.list[i];

        if (!is_seed(p) || p->state != SHERD_PEER_DOWN) continue;
        p->tried = false;
        p->dealer.paused_until_us = 0;
    }
}

void sherd_engine_note_cluster(struct sherd_engine *e, struct sherd_peer *p, uint64_t cluster)
{
    if (!e->map && cluster != 0 && any_vote(e) == 0) open_vote(e);
    p->cluster = p->vote = cluster;
}

static bool is_time_up(const struct sherd_engine *e)
{
    return e->peers.polled_us >= e->seeds_until_us || !sherd_runs_can_wait(e);
}

bool sherd_engine_seeds_agree(const struct sherd_engine *e, const struct sherd_peer *with)
{
    struct votes v = count_votes(e, with->vote);

    if (!is_seed(with)) return true;                                  /* a server's own store */
    if (e->self_node >= 0) return v.ayes > 1 && 2 * v.ayes > v.seeds; /* or its keeper tells it */
    return v.ayes > v.noes + (is_time_up(e) ? 0 : v.silent);
}

/* Seeds that refuse, have no map, or stay silent decide too, and show no map with it. */
static void recount(struct sherd_engine *e)
{
    if (e->now_us - e->map_asked_us < SHERD_MAP_AGAIN_US) return;
    if (e->seeds_until_us != 0 && is_time_up(e))
        for (size_t i = 0; i < e->peers.count; i++)
            e->peers.list[i]->tried = true; /* else the first operation waits for them again */
    for (size_t i = 0; i < e->peers.count; i++) {
        struct sherd_peer *p = e->peers.list[i];

        if (p->vote != 0 && sherd_engine_seeds_agree(e, p) && sherd_engine_ask_map_of(e, p)) return;
    }
}

static bool is_tied(const struct sherd_engine *e)
{
    uint64_t cluster = any_vote(e);

    return cluster != 0 && count_votes(e, cluster).noes > 0;
}

/* A name may have been set right meanwhile. Until a seed has answered again its old vote stands:
 * else the quickest would win. */
static void vote_anew(struct sherd_engine *e)
{
    for (size_t i = 0; i < e->peers.count; i++) {
        struct sherd_peer *p = e->peers.list[i];

        if (is_seed(p) && p->cluster != 0) sherd_peer_give_up(&e->peers, p);
    }
}

void sherd_engine_check_peers(struct sherd_engine *e)
{
    if (!e->map) recount(e);
    if (e->now_us < e->check_peers_us) return;
    e->check_peers_us = e->now_us + CHECK_AGAIN_US;
    if (e->doubts_keeper) leave_keeper(e);
    look_again(e);
    if (e->map)
        leave_misplaced(e);
    else if (is_tied(e))
        vote_anew(e);
}
