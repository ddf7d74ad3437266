#include "coord/balance/policy.h"

#include "coord/map/placement.h"

/* Loads this close count as equal. Otherwise one node would have to rebuild all slots of a failed
 * one, because its load rises only after they have been handed out. */
enum { NEARLY_PERCENT = 10 };

struct choice {
    const struct sherd_candidates *from;
    uint16_t partition;
    uint8_t n;
    const uint16_t *taken;
    bool is_eligible[SHERD_NODES_MAX];
};

/* A node that was relieved looks idle just because of that. */
static unsigned load_of(const struct choice *c, uint16_t node)
{
    struct sherd_strain strain = c->from->strains[node];
    unsigned relief = c->from->map->pools.list[c->from->ns->pool].relief[node];

    return relief +
           (strain.busy_percent > strain.full_percent ? strain.busy_percent : strain.full_percent);
}

static uint16_t draw(const struct choice *c, uint32_t seed)
{
    const struct sherd_map *map = c->from->map;

    return sherd_placement_replace(map->nodes, map->node_count, c->is_eligible, seed, c->n,
                                   c->taken);
}

/* Differs for each namespace, also for one that takes the place of another. */
static uint16_t draw_at_random(const struct choice *c)
{
    return draw(c, (uint32_t)(c->from->ns->id + 1) << 16 | c->partition);
}

static uint16_t take_in_turn(const struct choice *c)
{
    const struct sherd_map *map = c->from->map;
    uint16_t ring[SHERD_NODES_MAX], count = 0;

    for (uint16_t i = 0; i < map->node_count; i++)
        if (c->from->usable[i] && sherd_pool_has(&map->pools, c->from->ns->pool, i))
            ring[count++] = i;
    for (uint16_t i = 0; i < count; i++)
        if (c->is_eligible[ring[(c->partition + i) % count]])
            return ring[(c->partition + i) % count];
    return SHERD_NO_NODE;
}

static uint16_t take_least_used(struct choice *c)
{
    uint16_t count = c->from->map->node_count;
    unsigned least = UINT16_MAX;

    for (uint16_t i = 0; i < count; i++)
        if (c->is_eligible[i] && load_of(c, i) < least) least = load_of(c, i);
    for (uint16_t i = 0; i < count; i++)
        if (load_of(c, i) > least + NEARLY_PERCENT) c->is_eligible[i] = false;
    return draw_at_random(c);
}

static uint16_t take_better_of_two(struct choice *c)
{
    uint16_t first = draw_at_random(c);

    if (first == SHERD_NO_NODE) return first;
    c->is_eligible[first] = false;

    uint16_t second = draw_at_random(c);
    return second != SHERD_NO_NODE && load_of(c, second) < load_of(c, first) ? second : first;
}

uint16_t sherd_policy_choose(const struct sherd_candidates *from, uint16_t partition,
                             const uint16_t *taken)
{
    const struct sherd_map *map = from->map;
    uint8_t policy = map->pools.list[from->ns->pool].policy;
    struct choice c = {from, partition, (uint8_t)(from->ns->k + from->ns->m), taken, {false}};

    for (uint16_t i = 0; i < map->node_count; i++)
        c.is_eligible[i] = from->usable[i] && sherd_pool_has(&map->pools, from->ns->pool, i);
    if (policy == SHERD_POLICY_RENDEZVOUS) return draw(&c, partition);
    sherd_placement_narrow(map->nodes, map->node_count, c.n, taken, c.is_eligible);
    switch (policy) {
    case SHERD_POLICY_ROUND_ROBIN: return take_in_turn(&c);
    case SHERD_POLICY_LEAST_USED: return take_least_used(&c);
    case SHERD_POLICY_TWO_CHOICES: return take_better_of_two(&c);
    default: return draw_at_random(&c);
    }
}
