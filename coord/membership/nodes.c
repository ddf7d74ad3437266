#include "coord/membership/nodes.h"

#include <errno.h>
#include <string.h>

#include "coord/base/bytes.h"
#include "coord/membership/newcomer.h"
#include "coord/membership/takeover.h"

static bool is_same(const char *a, const char *b)
{
    return strlen(a) == strlen(b) && memcmp(a, b, strlen(a)) == 0;
}

/* Questions to a map */

const struct sherd_namespace *sherd_map_widest_in_pool(const struct sherd_map *map, uint8_t pool)
{
    const struct sherd_namespaces *all = &map->namespaces;
    const struct sherd_namespace *widest = NULL;

    for (const struct sherd_namespace *ns = all->list; ns < all->list + all->count; ns++) {
        if (ns->name[0] == '\0' || ns->strategy == SHERD_STRATEGY_RAFT || ns->pool != pool)
            continue;
        if (!widest || ns->k + ns->m > widest->k + widest->m) widest = ns;
    }
    return widest;
}

uint16_t sherd_map_node_at(const struct sherd_map *map, const char *endpoint)
{
    for (uint16_t i = 0; i < map->node_count; i++)
        if (sherd_map_has_node(map, i) && is_same(map->nodes[i].endpoint, endpoint)) return i;
    return SHERD_NO_NODE;
}

/* The last holder of a vacant slot counts, because it may have retained the shards. */
static bool names(const struct sherd_partition *p, uint16_t node)
{
    if (p->k == 0) return false;
    if (p->move.incarnation != 0 && p->move.target == node) return true;
    for (uint8_t slot = 0; slot < sherd_code_width(p->k, p->m); slot++) {
        if (p->node[slot] == node) return true;
        for (uint32_t i = 0; i < p->open_count; i++)
            if (sherd_slots_has(p->open[i].voters, slot) && p->open[i].node[slot] == node)
                return true;
    }
    return false;
}

unsigned sherd_map_count_slots(const struct sherd_map *map, uint16_t node)
{
    unsigned count = 0;

    for (uint16_t i = 0; i < map->partition_count; i++)
        count += names(&map->partitions[i], node);
    return count;
}

static bool describes(const struct sherd_node_change *c, const struct sherd_node *node)
{
    return (c->weight == 0 || c->weight == node->weight) &&
           (!c->has_zone || is_same(c->zone, node->zone)) &&
           (c->endpoint[0] == '\0' || is_same(c->endpoint, node->endpoint));
}

bool sherd_node_change_is_in(const struct sherd_node_change *c, const struct sherd_map *map)
{
    uint16_t id = c->action == SHERD_NODE_ADD ? sherd_map_node_at(map, c->endpoint) : c->node;

    if (id >= map->node_count) return false;

    const struct sherd_node *node = &map->nodes[id];
    switch (c->action) {
    case SHERD_NODE_ACTIVATE: return node->state == SHERD_NODE_ACTIVE && describes(c, node);
    case SHERD_NODE_DRAIN:
    case SHERD_NODE_REMOVE: return node->state != SHERD_NODE_ACTIVE;
    default: return describes(c, node);
    }
}

/* The encoded form: action `u8`, node and weight `u16`, has_zone `u8`, and the two texts, each
 * padded with zeros to its largest size. */

void sherd_node_change_encode(const struct sherd_node_change *c,
                              uint8_t out[SHERD_NODE_CHANGE_BYTES])
{
    uint8_t *at = sherd_bytes_put_u8(out, c->action);

    at = sherd_bytes_put_u16(at, c->node);
    at = sherd_bytes_put_u16(at, c->weight);
    at = sherd_bytes_put_u8(at, c->has_zone);
    at = sherd_bytes_put(at, (struct sherd_bytes){c->zone, sizeof(c->zone)});
    sherd_bytes_put(at, (struct sherd_bytes){c->endpoint, sizeof(c->endpoint)});
}

/* `out` is zero. */
static void take_text(struct sherd_bytes_reader *b, char *out, size_t size)
{
    const char *text = sherd_bytes_take(b, size).data;

    if (!b->broken) sherd_bytes_require(b, text[size - 1] == '\0');
    if (!b->broken) memcpy(out, text, strlen(text) + 1);
}

int sherd_node_change_decode(struct sherd_bytes in, struct sherd_node_change *out)
{
    struct sherd_bytes_reader b = sherd_bytes_read(in);

    *out = (struct sherd_node_change){0};
    out->action = sherd_bytes_take_u8(&b);
    out->node = sherd_bytes_take_u16(&b);
    out->weight = sherd_bytes_take_u16(&b);
    out->has_zone = sherd_bytes_take_u8(&b) != 0;
    take_text(&b, out->zone, sizeof(out->zone));
    take_text(&b, out->endpoint, sizeof(out->endpoint));

    bool is_bare = out->weight == 0 && !out->has_zone && out->endpoint[0] == '\0';
    sherd_bytes_require(&b, out->action >= SHERD_NODE_ADD && out->action <= SHERD_NODE_REMOVE &&
                                (out->action != SHERD_NODE_ADD || out->endpoint[0] != '\0') &&
                                (out->action < SHERD_NODE_DRAIN || is_bare));
    return b.broken || sherd_bytes_left(&b) != 0 ? -EBADMSG : 0;
}

/* Decisions */

static struct sherd_node_verdict verdict(enum sherd_node_refusal refusal, uint16_t node)
{
    return (struct sherd_node_verdict){.refusal = refusal, .node = node};
}

/* An endpoint gets its id back, which its files may still name. Other gaps are filled last, so that
 * an id in a log or a dashboard rarely means two machines. */
static uint16_t free_id(const struct sherd_map *map, const char *endpoint)
{
    uint16_t id = map->node_count < SHERD_NODES_MAX ? map->node_count : (uint16_t)SHERD_NO_NODE;

    for (uint16_t i = 0; i < map->node_count; i++) {
        if (sherd_map_has_node(map, i)) continue;
        if (is_same(map->nodes[i].endpoint, endpoint)) return i;
        if (id == SHERD_NO_NODE) id = i;
    }
    return id;
}

static struct sherd_node_verdict judge_add(const struct sherd_node_change *c,
                                           const struct sherd_map *map)
{
    uint16_t id = sherd_map_node_at(map, c->endpoint);

    if (id != SHERD_NO_NODE)
        return verdict(describes(c, &map->nodes[id]) ? SHERD_NODE_ACCEPTED : SHERD_NODE_TAKEN, id);
    id = free_id(map, c->endpoint);
    return verdict(id == SHERD_NO_NODE ? SHERD_NODE_NO_ID : SHERD_NODE_ACCEPTED, id);
}

/* A server that runs elsewhere than the map says would keep its slots, and serve nobody. */
static struct sherd_node_verdict judge_set(const struct sherd_node_change *c,
                                           const struct sherd_membership *m, uint64_t now_ms)
{
    const struct sherd_member *member = &m->members[c->node];
    uint16_t owner = sherd_map_node_at(m->map, c->endpoint);

    if (c->endpoint[0] == '\0' || owner == c->node) return verdict(SHERD_NODE_ACCEPTED, c->node);
    if (owner != SHERD_NO_NODE) return verdict(SHERD_NODE_TAKEN, owner);

    bool is_running = sherd_member_is_alive(member, now_ms) &&
                      member->endpoint != sherd_newcomer_hash(c->endpoint);
    return verdict(is_running ? SHERD_NODE_RUNNING : SHERD_NODE_ACCEPTED, c->node);
}

/* How many nodes of the pool would take slots without this one. */
static unsigned count_others(const struct sherd_map *map, uint8_t pool, uint16_t node)
{
    unsigned count = 0;

    for (uint16_t i = 0; i < map->node_count; i++)
        count +=
            i != node && sherd_map_node_takes_slots(map, i) && sherd_pool_has(&map->pools, pool, i);
    return count;
}

struct sherd_node_verdict sherd_node_leave_judge(const struct sherd_map *map, uint16_t node)
{
    struct sherd_node_verdict v = verdict(SHERD_NODE_ACCEPTED, node);

    if (!sherd_map_node_takes_slots(map, node)) return v;
    for (uint8_t pool = 0; pool <= map->pools.last; pool++) {
        v.ns = sherd_map_widest_in_pool(map, pool);
        if (!v.ns || !sherd_pool_has(&map->pools, pool, node)) continue;
        v.left = count_others(map, pool, node);
        v.needed = (unsigned)v.ns->k + v.ns->m;
        if (v.left >= v.needed) continue;
        v.refusal = SHERD_NODE_NEEDED;
        return v;
    }
    v.left = count_others(map, 0, node);
    v.needed = (unsigned)sherd_map_setting(map, SHERD_SETTING_REPLICATION_FACTOR);
    if (v.left < v.needed) v.refusal = SHERD_NODE_REPLICATES;
    return v;
}

struct sherd_node_verdict sherd_node_change_judge(const struct sherd_node_change *c,
                                                  const struct sherd_membership *m, uint64_t now_ms)
{
    const struct sherd_map *map = m->map;

    if (map->version == 0 || sherd_takeover_is_under_way(m))
        return verdict(SHERD_NODE_NOT_NOW, c->node);
    if (c->action == SHERD_NODE_ADD) return judge_add(c, map);
    if (c->action == SHERD_NODE_REMOVE && c->node < map->node_count)
        return sherd_node_leave_judge(map, c->node);
    if (!sherd_map_has_node(map, c->node)) return verdict(SHERD_NODE_UNKNOWN, c->node);
    return c->action == SHERD_NODE_DRAIN ? sherd_node_leave_judge(map, c->node)
                                         : judge_set(c, m, now_ms);
}

/* Nothing of an earlier node with this id stays, so that its store is a stranger to the next. */
static void clear(struct sherd_membership *m, uint16_t id, enum sherd_node_standing state)
{
    struct sherd_node *node = &m->map->nodes[id];
    struct sherd_node fresh = {
        .id = id, .weight = 1, .since = m->map->next_incarnation, .state = (uint8_t)state};

    if (state == SHERD_NODE_REMOVED) memcpy(fresh.endpoint, node->endpoint, sizeof(fresh.endpoint));
    *node = fresh;
    for (uint8_t pool = 0; pool <= m->map->pools.last; pool++) {
        m->map->pools.list[pool].has[id] = false;
        m->map->pools.list[pool].relief[id] = 0;
        m->moves.relief.nodes[pool][id] = (struct sherd_relief_node){0};
    }
    memset(&m->members[id], 0, sizeof(m->members[id]));
}

void sherd_node_change_apply(const struct sherd_node_change *c, uint16_t id,
                             struct sherd_membership *m)
{
    struct sherd_map *map = m->map;
    struct sherd_node *node = &map->nodes[id];

    m->config.republish = true;
    if (c->action == SHERD_NODE_ADD && !sherd_map_has_node(map, id)) {
        clear(m, id, SHERD_NODE_ACTIVE);
        if (id == map->node_count) map->node_count++;
    }
    if (c->weight != 0) node->weight = c->weight;
    if (c->has_zone) memcpy(node->zone, c->zone, sizeof(node->zone));
    if (c->endpoint[0] != '\0') memcpy(node->endpoint, c->endpoint, sizeof(node->endpoint));
    if (c->action == SHERD_NODE_ACTIVATE) node->state = SHERD_NODE_ACTIVE;
    if (c->action >= SHERD_NODE_DRAIN) node->state = SHERD_NODE_DRAINING;
    if (c->action == SHERD_NODE_REMOVE && sherd_map_count_slots(map, id) == 0)
        clear(m, id, SHERD_NODE_REMOVED);
}
