#include "server/keeper/node_change.h"

#include <stdio.h>

#include "client/base/conf_values.h"
#include "client/base/log.h"
#include "coord/membership/nodes.h"
#include "server/keeper/node_list.h"

enum { WHY_SIZE = SHERD_KEEPER_PROBLEM_SIZE };

static bool is_valid(const struct sherd_node_change *c)
{
    return c->weight <= SHERD_CONF_WEIGHT_MAX && sherd_conf_is_zone(c->zone) &&
           (c->endpoint[0] == '\0' || sherd_conf_is_endpoint(c->endpoint));
}

static enum sherd_reason explain(const struct sherd_map *map, const struct sherd_node_verdict *v,
                                 char why[WHY_SIZE])
{
    switch (v->refusal) {
    case SHERD_NODE_ACCEPTED: return SHERD_REASON_NONE;
    case SHERD_NODE_NOT_NOW:
        snprintf(why, WHY_SIZE, "the keeper has no map of its own yet; 'sherd status' says why");
        return SHERD_REASON_SEALING;
    case SHERD_NODE_RUNNING:
        snprintf(why, WHY_SIZE, "node %u still runs at %s; stop its server first", v->node,
                 map->nodes[v->node].endpoint);
        return SHERD_REASON_SEALING;
    case SHERD_NODE_UNKNOWN:
        snprintf(why, WHY_SIZE, "there is no node %u", v->node);
        return SHERD_REASON_MISSING;
    case SHERD_NODE_TAKEN:
        snprintf(why, WHY_SIZE,
                 "%s is node %u already, with zone '%s' and weight %u; 'sherd node set %u' "
                 "changes it",
                 map->nodes[v->node].endpoint, v->node, map->nodes[v->node].zone,
                 map->nodes[v->node].weight, v->node);
        break;
    case SHERD_NODE_NO_ID:
        snprintf(why, WHY_SIZE, "a cluster has at most %d nodes", SHERD_NODES_MAX);
        break;
    case SHERD_NODE_NEEDED:
        snprintf(why, WHY_SIZE,
                 "the code %u+%u of the namespace '%s' needs %u nodes, and %u would be left "
                 "without node %u; %s first",
                 v->ns->k, v->ns->m, v->ns->name, v->needed, v->left, v->node,
                 v->ns->pool == 0 ? "add and start another node" : "add another node to its pool");
        break;
    case SHERD_NODE_REPLICATES:
        snprintf(why, WHY_SIZE,
                 "replication_factor is %u, and %u nodes would be left without node %u; lower it, "
                 "or add and start another node first",
                 v->needed, v->left, v->node);
        break;
    }
    return SHERD_REASON_NODES;
}

static bool has_successor(const struct sherd_keeper_authority *a,
                          const struct sherd_keeper_peers *peers)
{
    for (uint16_t i = 0; i < a->membership.map->node_count; i++)
        if (i != a->conf->self && sherd_keeper_peers_is_candidate(peers, i)) return true;
    return false;
}

static void log_change(const struct sherd_node *node)
{
    static const char *const states[] = {"active", "draining", "removed"};

    log_info("keeper: node %u is %s: %s, zone '%s', weight %u", node->id, states[node->state],
             node->endpoint, node->zone, node->weight);
}

enum sherd_reason sherd_keeper_change_node(struct sherd_keeper_authority *a,
                                           const struct sherd_keeper_peers *peers,
                                           struct sherd_bytes body, char why[WHY_SIZE])
{
    struct sherd_membership *m = &a->membership;
    struct sherd_node_change change;

    why[0] = '\0';
    if (sherd_node_change_decode(body, &change) < 0 || !is_valid(&change)) {
        snprintf(why, WHY_SIZE, "the request is malformed");
        return SHERD_REASON_BAD;
    }

    struct sherd_node_verdict verdict = sherd_node_change_judge(&change, m, a->now_ms);
    if (verdict.refusal != SHERD_NODE_ACCEPTED) return explain(m->map, &verdict, why);
    /* A keeper that has just taken office has yet to hear the other candidates. */
    if (change.action == SHERD_NODE_REMOVE && verdict.node == a->conf->self &&
        !has_successor(a, peers)) {
        snprintf(why, WHY_SIZE,
                 "node %u is the keeper, and no other running server could take over; give one "
                 "the same `etcd` or `keeper_dir` first",
                 verdict.node);
        return SHERD_REASON_SEALING;
    }
    sherd_node_list_note(m->map);
    sherd_node_change_apply(&change, verdict.node, m);
    log_change(&m->map->nodes[verdict.node]);
    return SHERD_REASON_NONE;
}
