#include "coord/balance/relief.h"

#include "coord/map/placement.h"

enum {
    WHOLE = SHERD_RELIEF_MAX, /* a portion is the percentage of its weight that a node has left */
    PORTION_MIN = 25,         /* below this it has none */
    LEAD_PERCENT = 20,        /* over the median, of a node that stands out */
    MARGIN_PERCENT = 10,      /* by which a node must be clear of standing out, to get slots back */
    RELAPSES_MAX = 8,
    LOOK_MS = 250,
    GAP_MAX_MS = 1000, /* of a longer pause between two looks nothing is known */
};

enum measure { BUSY, FULL, MEASURES };

static const unsigned limits[MEASURES] = {SHERD_BUSY_PERCENT, SHERD_NEARLY_FULL_PERCENT};

/* The loads of the nodes of one pool that can hold slots. */
struct scene {
    const struct sherd_strain *strains;
    bool counts[SHERD_NODES_MAX];
    unsigned count;
    uint16_t histogram[MEASURES][WHOLE + 1];
};

static unsigned least_of(unsigned a, unsigned b) { return a < b ? a : b; }

static unsigned load_of(const struct scene *s, uint16_t node, enum measure measure)
{
    struct sherd_strain strain = s->strains[node];

    return least_of(measure == BUSY ? strain.busy_percent : strain.full_percent, WHOLE);
}

static void look(struct scene *s, const struct sherd_map *map, uint8_t pool, const bool *alive)
{
    for (uint16_t i = 0; i < map->node_count; i++) {
        s->counts[i] = alive[i] && sherd_placement_takes(map, pool, i);
        s->count += s->counts[i];
        for (enum measure measure = BUSY; s->counts[i] && measure < MEASURES; measure++)
            s->histogram[measure][load_of(s, i, measure)]++;
    }
}

/* The upper median of the other nodes. A node that is alone is compared with a full load. */
static unsigned median_beside(const struct scene *s, uint16_t node, enum measure measure)
{
    unsigned seen = 0;

    for (unsigned load = 0; load < WHOLE; load++) {
        seen += s->histogram[measure][load] - (load == load_of(s, node, measure) ? 1u : 0u);
        if (2 * seen > s->count - 1) return load;
    }
    return WHOLE;
}

/* Whether the node would stand out with `percent` of its load, plus `margin`. */
static bool stands_out(const struct scene *s, uint16_t node, unsigned percent, unsigned margin)
{
    for (enum measure measure = BUSY; measure < MEASURES; measure++) {
        unsigned load = least_of(load_of(s, node, measure) * percent / WHOLE, WHOLE) + margin;

        if (load >= limits[measure] && load >= median_beside(s, node, measure) + LEAD_PERCENT)
            return true;
    }
    return false;
}

/* One odd sample does not undo what the others have shown. */
static void count_time(uint32_t *sum_ms, bool holds, uint32_t passed_ms)
{
    *sum_ms = holds ? *sum_ms + passed_ms : *sum_ms - least_of(*sum_ms, 2 * passed_ms);
}

/* Returns the node's next portion. */
static unsigned judge(struct sherd_relief_node *state, const struct scene *s, uint16_t node,
                      unsigned portion, uint32_t passed_ms)
{
    unsigned raised = portion == 0 ? PORTION_MIN : least_of(2 * portion, WHOLE);
    unsigned growth = portion == 0 ? 2 * WHOLE : raised * WHOLE / portion;

    count_time(&state->hot_ms, portion > 0 && stands_out(s, node, WHOLE, 0), passed_ms);
    count_time(&state->calm_ms, !stands_out(s, node, growth, MARGIN_PERCENT), passed_ms);
    if (state->hot_ms >= SHERD_RELIEF_AFTER_MS) {
        unsigned relapses =
            least_of(state->relapses + (state->was_restored ? 1u : 0u), RELAPSES_MAX);

        *state = (struct sherd_relief_node){.relapses = (uint8_t)relapses};
        return portion / 2 < PORTION_MIN ? 0 : portion / 2;
    }
    if (portion == WHOLE) {
        if (state->calm_ms >= (uint32_t)SHERD_RESTORE_AFTER_MS << RELAPSES_MAX)
            *state = (struct sherd_relief_node){0};
        return portion;
    }
    if (state->calm_ms < (uint32_t)SHERD_RESTORE_AFTER_MS << state->relapses) return portion;
    *state = (struct sherd_relief_node){.relapses = state->relapses, .was_restored = true};
    return raised;
}

static bool is_at_rest(const struct sherd_map *map, uint8_t pool)
{
    const struct sherd_namespaces *all = &map->namespaces;

    for (const struct sherd_namespace *ns = all->list; ns < all->list + all->count; ns++)
        for (uint16_t i = ns->first; ns->pool == pool && i < ns->first + ns->partitions; i++)
            if (map->partitions[i].move.incarnation != 0 || map->partitions[i].learners != 0)
                return false;
    return !map->is_rebalance_paused;
}

/* With `passed_ms` 0 the clocks of all nodes begin again. */
static bool step_pool(struct sherd_relief_node *states, const struct scene *s, uint8_t *relief,
                      uint16_t node_count, uint32_t passed_ms)
{
    bool has_changed = false;

    for (uint16_t i = 0; i < node_count; i++) {
        if (passed_ms == 0 || !s->counts[i]) {
            states[i].hot_ms = states[i].calm_ms = 0;
            continue;
        }

        unsigned portion = (unsigned)WHOLE - relief[i];
        unsigned next = judge(&states[i], s, i, portion, passed_ms);

        relief[i] = (uint8_t)(WHOLE - next);
        has_changed |= next != portion;
    }
    return has_changed;
}

bool sherd_relief_step(struct sherd_relief *r, struct sherd_map *map,
                       const struct sherd_strain *strains, const bool *alive, uint64_t now_ms)
{
    bool has_changed = false;

    if (now_ms < r->looked_ms + LOOK_MS) return false;

    uint32_t passed_ms =
        now_ms - r->looked_ms > GAP_MAX_MS ? GAP_MAX_MS : (uint32_t)(now_ms - r->looked_ms);

    r->looked_ms = now_ms;
    for (uint8_t pool = 0; pool <= map->pools.last; pool++) {
        if (!sherd_policy_follows_load(map->pools.list[pool].policy)) continue;

        struct scene s = {.strains = strains};

        look(&s, map, pool, alive);
        has_changed |= step_pool(r->nodes[pool], &s, map->pools.list[pool].relief, map->node_count,
                                 is_at_rest(map, pool) ? passed_ms : 0);
    }
    return has_changed;
}

/* What the node has left, as a percentage of what the others have. */
static unsigned headroom(const struct scene *s, uint16_t node)
{
    unsigned portion = WHOLE;

    for (enum measure measure = BUSY; measure < MEASURES; measure++) {
        unsigned load = load_of(s, node, measure), median = median_beside(s, node, measure);

        if (load >= median + LEAD_PERCENT)
            portion = least_of(portion, (WHOLE - load) * WHOLE / (WHOLE - median));
    }
    return portion < PORTION_MIN ? 0 : portion;
}

void sherd_relief_begin(struct sherd_map *map, const struct sherd_namespace *ns,
                        const struct sherd_strain *strains, const bool *alive)
{
    const struct sherd_namespaces *all = &map->namespaces;
    struct sherd_node_pool *pool = &map->pools.list[ns->pool];
    struct scene s = {.strains = strains};

    if (!sherd_policy_follows_load(pool->policy)) return;
    for (const struct sherd_namespace *other = all->list; other < all->list + all->count; other++)
        if (other != ns && other->k != 0 && other->pool == ns->pool) return;
    look(&s, map, ns->pool, alive);
    for (uint16_t i = 0; i < map->node_count; i++)
        if (s.counts[i]) pool->relief[i] = (uint8_t)(WHOLE - headroom(&s, i));
}
