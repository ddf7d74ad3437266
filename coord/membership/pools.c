#include "coord/membership/pools.h"

#include <errno.h>
#include <string.h>

#include "coord/base/bytes.h"
#include "coord/membership/nodes.h"
#include "coord/membership/takeover.h"

bool sherd_pool_change_is_in(const struct sherd_pool_change *c, const struct sherd_map *map)
{
    uint8_t id = sherd_pool_named(&map->pools, c->name);

    if (c->action == SHERD_POOL_REMOVE) return id == SHERD_NO_POOL;
    if (id == SHERD_NO_POOL) return false;

    const struct sherd_node_pool *pool = &map->pools.list[id];
    return (!c->has_policy || c->policy == pool->policy) &&
           (!c->has_nodes || memcmp(c->nodes, pool->has, sizeof(c->nodes)) == 0);
}

/* The encoded form: action, has_policy, has_nodes and policy `u8`, the name padded with zeros, and
 * a `u8` for each node id. */

void sherd_pool_change_encode(const struct sherd_pool_change *c,
                              uint8_t out[SHERD_POOL_CHANGE_BYTES])
{
    uint8_t *at = sherd_bytes_put_u8(out, c->action);

    at = sherd_bytes_put_u8(at, c->has_policy);
    at = sherd_bytes_put_u8(at, c->has_nodes);
    at = sherd_bytes_put_u8(at, c->policy);
    at = sherd_bytes_put(at, (struct sherd_bytes){c->name, sizeof(c->name)});
    for (size_t i = 0; i < SHERD_NODES_MAX; i++)
        at = sherd_bytes_put_u8(at, c->nodes[i]);
}

int sherd_pool_change_decode(struct sherd_bytes in, struct sherd_pool_change *out)
{
    if (in.size != SHERD_POOL_CHANGE_BYTES) return -EBADMSG;

    struct sherd_bytes_reader b = sherd_bytes_read(in);
    bool names_a_node = false;

    *out = (struct sherd_pool_change){.action = sherd_bytes_take_u8(&b)};
    out->has_policy = sherd_bytes_take_u8(&b) != 0;
    out->has_nodes = sherd_bytes_take_u8(&b) != 0;
    out->policy = sherd_bytes_take_u8(&b);
    for (size_t i = 0; i < sizeof(out->name); i++)
        out->name[i] = (char)sherd_bytes_take_u8(&b);
    for (size_t i = 0; i < SHERD_NODES_MAX; i++) {
        out->nodes[i] = sherd_bytes_take_u8(&b) != 0;
        names_a_node |= out->nodes[i];
    }
    sherd_bytes_require(&b, out->action >= SHERD_POOL_CREATE && out->action <= SHERD_POOL_REMOVE &&
                                out->policy < SHERD_POLICIES && out->has_nodes == names_a_node &&
                                (out->action != SHERD_POOL_CREATE || out->has_nodes) &&
                                sherd_namespace_is_name(out->name));
    return b.broken ? -EBADMSG : 0;
}

/* Gaps are filled last, because a client with an older map may still mean the former pool. */
static uint8_t free_number(const struct sherd_pools *all)
{
    if (all->last + 1 < SHERD_POOLS_MAX) return (uint8_t)(all->last + 1);
    for (uint8_t pool = 1; pool <= all->last; pool++)
        if (!sherd_pool_exists(all, pool)) return pool;
    return SHERD_NO_POOL;
}

static enum sherd_pool_refusal judge_nodes(const struct sherd_pool_change *c,
                                           const struct sherd_map *map,
                                           struct sherd_pool_verdict *v)
{
    for (v->node = 0; v->node < SHERD_NODES_MAX; v->node++) {
        if (!c->nodes[v->node]) continue;
        if (!sherd_map_has_node(map, v->node)) return SHERD_POOL_NO_NODE;
        v->left += sherd_map_node_takes_slots(map, v->node);
    }
    v->ns = sherd_map_widest_in_pool(map, v->pool);
    return v->ns && v->left < (unsigned)v->ns->k + v->ns->m ? SHERD_POOL_TOO_SMALL
                                                            : SHERD_POOL_ACCEPTED;
}

static enum sherd_pool_refusal judge(const struct sherd_pool_change *c, const struct sherd_map *map,
                                     struct sherd_pool_verdict *v)
{
    if (v->pool == 0 && (c->action != SHERD_POOL_SET || c->has_nodes)) return SHERD_POOL_FIXED;
    if (c->action == SHERD_POOL_CREATE) {
        if (v->pool != SHERD_NO_POOL)
            return sherd_pool_change_is_in(c, map) ? SHERD_POOL_ACCEPTED : SHERD_POOL_TAKEN;
        v->pool = free_number(&map->pools);
        if (v->pool == SHERD_NO_POOL) return SHERD_POOL_TOO_MANY;
    }
    if (v->pool == SHERD_NO_POOL) return SHERD_POOL_UNKNOWN;
    if (c->action != SHERD_POOL_REMOVE)
        return c->has_nodes ? judge_nodes(c, map, v) : SHERD_POOL_ACCEPTED;
    v->ns = sherd_map_widest_in_pool(map, v->pool);
    return v->ns ? SHERD_POOL_IN_USE : SHERD_POOL_ACCEPTED;
}

struct sherd_pool_verdict sherd_pool_change_judge(const struct sherd_pool_change *c,
                                                  const struct sherd_membership *m)
{
    struct sherd_pool_verdict v = {.refusal = SHERD_POOL_NOT_NOW,
                                   .pool = sherd_pool_named(&m->map->pools, c->name)};

    if (m->map->version != 0 && !sherd_takeover_is_under_way(m) && m->change.action == 0)
        v.refusal = judge(c, m->map, &v);
    return v;
}

void sherd_pool_change_apply(const struct sherd_pool_change *c, uint8_t id,
                             struct sherd_membership *m)
{
    struct sherd_pools *all = &m->map->pools;
    struct sherd_node_pool *pool = &all->list[id];

    m->config.republish = true;
    m->moves.is_planned = false;
    if (c->action == SHERD_POOL_REMOVE) {
        memset(pool, 0, sizeof(*pool));
    } else {
        if (id > all->last) all->last = id;
        if (id != 0) memcpy(pool->name, c->name, strlen(c->name) + 1);
        if (c->has_policy) pool->policy = c->policy;
        if (c->has_nodes) memcpy(pool->has, c->nodes, sizeof(pool->has));
    }
    for (uint16_t i = 0; i < m->map->node_count; i++) {
        if (sherd_policy_follows_load(pool->policy) && sherd_pool_has(all, id, i)) continue;
        pool->relief[i] = 0;
        m->moves.relief.nodes[id][i] = (struct sherd_relief_node){0};
    }
}
