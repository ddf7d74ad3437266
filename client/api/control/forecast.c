#include "client/api/control/forecast.h"

#include <sys/param.h>

#include "coord/map/placement.h"
#include "coord/map/stand_in.h"
#include "coord/map/survivors.h"

static_assert((int)SHERD_WHATIF_NODES == (int)SHERD_NODES_MAX, "both are indexed by node id");

struct scene {
    const struct sherd_survey *survey;
    const struct sherd_whatif *question;
    bool remains[SHERD_NODES_MAX];    /* answers, and is not chosen */
    unsigned remaining;               /* how many do */
    unsigned takers[SHERD_POOLS_MAX]; /* of those, how many can be given a slot */
    bool marks_out;
    bool frees_writes; /* it marks out those that writes cannot wait for: half of the nodes do for
                          that */
};

/* The holders of one partition, as slot sets. */
struct holders {
    uint32_t serving; /* now */
    uint32_t left;    /* serve after the outage */
    uint32_t absent;  /* their nodes do not run after the outage */
    uint32_t gone;    /* their shards exist nowhere after the outage */
    uint32_t chosen;
    unsigned spares; /* nodes that remain, and could take another slot or learn their own again */
};

static bool is_taker(const struct scene *s, uint8_t pool, uint16_t node)
{
    const struct sherd_map *map = s->survey->map;

    return s->remains[node] && map->nodes[node].weight != 0 &&
           sherd_pool_has(&map->pools, pool, node);
}

static struct holders sort_holders(const struct scene *s, const struct sherd_namespace *ns,
                                   const struct sherd_partition *p)
{
    const struct sherd_map *map = s->survey->map;
    struct holders h = {.spares = s->takers[ns->pool]};

    for (uint32_t rest = sherd_partition_holders(p); rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);
        uint32_t bit = sherd_slot(slot);
        uint16_t node = p->node[slot];
        bool is_chosen = s->question->is_chosen[node], answers = s->survey->answers[node];
        bool is_volatile = ns->tier == SHERD_TIER_MEMORY || !map->nodes[node].has_disk;
        bool has_shards = answers && sherd_map_is_same_life(map, node, p->incarnation[slot],
                                                            s->survey->incarnation[node]);

        if (has_shards) h.serving |= bit & sherd_partition_survivors(p);
        if (is_chosen) h.chosen |= bit;
        if (!s->remains[node]) h.absent |= bit;
        if ((answers && !has_shards) || (!s->remains[node] && is_volatile) ||
            (is_chosen && s->question->loses_stores))
            h.gone |= bit;
        if (is_taker(s, ns->pool, node)) h.spares--;
    }
    if (sherd_partition_has_stand_in(p)) h.spares = 0; /* there is no slot for another */
    h.left = h.serving & ~h.chosen;
    return h;
}

static enum sherd_fate fate_with(const struct sherd_namespace *ns, const struct sherd_partition *p,
                                 uint32_t slots)
{
    struct sherd_quorum quorum = sherd_partition_quorum(p);
    uint8_t count = sherd_slots_count(slots & p->voters);

    if (!sherd_partition_is_readable(p, slots)) return SHERD_FATE_UNREADABLE;
    if (count < quorum.q || count < sherd_namespace_min_shards(ns)) return SHERD_FATE_READ_ONLY;
    return SHERD_FATE_WORKS;
}

static bool suffices(const struct sherd_partition *p, uint32_t slots)
{
    return sherd_slots_count(slots) >= p->k &&
           sherd_partition_is_traceable(p, p->open_count, slots);
}

static bool is_lost(const struct sherd_namespace *ns, const struct sherd_partition *p,
                    const struct holders *h)
{
    if (p->lost || !suffices(p, sherd_partition_survivors(p) & ~h->gone)) return true;
    /* A voter that is down has no shards of what is written meanwhile. */
    return fate_with(ns, p, h->serving) == SHERD_FATE_WORKS &&
           sherd_slots_count(h->serving & p->voters & ~h->gone) <
               sherd_quorum_k_for(sherd_slots_count(h->serving & p->voters), p->k, p->m);
}

/* The keeper cannot tell a lost node from one that is cut off, so the absent voters must be too
 * few for a quorum of their own, or lose their read leases. */
static bool can_mark_out(const struct scene *s, const struct sherd_partition *p,
                         const struct holders *h)
{
    unsigned nodes = sherd_map_count_nodes(s->survey->map);

    for (const struct sherd_epoch *x = p->open; x < p->open + p->open_count; x++) {
        struct sherd_quorum quorum = sherd_epoch_quorum(p, x);
        bool lapses = sherd_quorum_needs_lease(quorum, nodes) && 2 * s->remaining > nodes;

        if (sherd_slots_count(x->voters & h->absent) >=
            (lapses ? quorum.q : MIN(quorum.q, quorum.r)))
            return false;
    }
    return suffices(p, h->left);
}

static void note_fate(enum sherd_fate fate, enum sherd_fate *worst, uint16_t *count)
{
    if (fate == SHERD_FATE_WORKS || fate < *worst) return;
    *count = fate == *worst ? (uint16_t)(*count + 1) : 1;
    *worst = fate;
}

static void judge_partition(const struct scene *s, const struct sherd_namespace *ns,
                            const struct sherd_partition *p, struct sherd_whatif_ns *out)
{
    struct holders h = sort_holders(s, ns, p);
    enum sherd_fate at_once = is_lost(ns, p, &h) ? SHERD_FATE_LOST : fate_with(ns, p, h.left);
    enum sherd_fate later = at_once;
    unsigned rebuilt = sherd_slots_count(h.chosen & h.gone);

    if (at_once != SHERD_FATE_LOST &&
        (at_once == SHERD_FATE_READ_ONLY ? s->frees_writes : s->marks_out) &&
        can_mark_out(s, p, &h)) {
        unsigned voters = sherd_slots_count(sherd_partition_holders(p) & ~h.absent) + h.spares;

        later = voters >= sherd_namespace_min_shards(ns) ? SHERD_FATE_WORKS : SHERD_FATE_READ_ONLY;
        if (s->marks_out) rebuilt = MAX(rebuilt, MIN(sherd_slots_count(h.chosen), h.spares));
    }
    if (at_once == SHERD_FATE_READ_ONLY && later == SHERD_FATE_WORKS) {
        at_once = SHERD_FATE_WORKS; /* the keeper acts before a write's default timeout */
        out->pauses = true;
    }
    note_fate(at_once, &out->at_once, &out->failing_at_once);
    note_fate(later, &out->later, &out->failing_later);
    if (at_once != SHERD_FATE_LOST) out->rebuilt_slots += rebuilt;
}

static void judge_namespace(const struct scene *s, const struct sherd_namespace *ns,
                            struct sherd_whatif_ns *out)
{
    memcpy(out->name, ns->name, sizeof(out->name));
    out->partitions = ns->partitions;
    if (ns->strategy == SHERD_STRATEGY_ERASURE) {
        for (uint16_t i = ns->first; i < ns->first + ns->partitions; i++)
            judge_partition(s, ns, &s->survey->map->partitions[i], out);
    } else if (s->remaining == 0) { /* any server passes requests on to etcd */
        out->at_once = out->later = SHERD_FATE_UNREADABLE;
        out->failing_at_once = out->failing_later = ns->partitions;
    }
}

void sherd_forecast(const struct sherd_survey *survey, const struct sherd_whatif *question,
                    struct sherd_whatif_result *out)
{
    const struct sherd_map *map = survey->map;
    struct scene s = {.survey = survey, .question = question};
    bool holds[SHERD_NODES_MAX] = {false};
    unsigned missed = 0;

    *out = (struct sherd_whatif_result){.is_safe = true};
    sherd_placement_add_holders(map, holds);
    for (uint16_t i = 0; i < map->node_count; i++) {
        if (map->nodes[i].state == SHERD_NODE_REMOVED) continue;
        out->is_down[i] = !survey->answers[i];
        s.remains[i] = survey->answers[i] && !question->is_chosen[i];
        s.remaining += s.remains[i];
        for (uint8_t pool = 0; pool <= map->pools.last; pool++)
            s.takers[pool] += is_taker(&s, pool, i);
        missed += !s.remains[i] && holds[i];
        out->has_keeper |= s.remains[i] && question->can_be_keeper[i];
    }
    out->marks_out = s.marks_out = out->has_keeper && s.remaining > missed;
    s.frees_writes = out->has_keeper && s.remaining >= missed;
    for (uint16_t place = 0; place < map->namespaces.count; place++) {
        if (map->namespaces.list[place].k == 0) continue;

        struct sherd_whatif_ns *row = &out->namespaces[out->namespace_count++];

        judge_namespace(&s, &map->namespaces.list[place], row);
        out->is_safe &= row->at_once == SHERD_FATE_WORKS && row->later == SHERD_FATE_WORKS;
    }
}
