#include "coord/balance/balance.h"

#include "coord/balance/shares.h"
#include "coord/base/assert.h"
#include "coord/map/placement.h"

enum {
    SLOT = SHERD_SHARE_SLOT,
    ROUNDING = SLOT / 256, /* a share this close to a whole number is that number */
    SLACK_PERCENT = 3,     /* of a node's share of all namespaces */
    RANDOM_SLACK = 4,      /* random placement may miss a share by one part in so many */
    EXCESS_BITS = 40,      /* an excess fits in so many */
};

/* How far the shares of all namespaces together are evened out. */
enum overall { OVERALL_IGNORED, OVERALL_WITHIN_SLACK, OVERALL_EXACT };

/* A layout that is being improved, one namespace at a time. */
struct search {
    const struct sherd_map *map;
    uint8_t *rows; /* the holders of each partition, `stride` bytes apart */
    size_t stride;
    const bool *usable;
    bool present[SHERD_NODES_MAX]; /* usable, or holds a slot */
    enum overall overall;
    const struct sherd_namespace *fresh; /* is being created, so its slots have no voters yet */
    int64_t excess[SHERD_NODES_MAX];     /* slots held minus shares, over all namespaces */
    int64_t due[SHERD_NODES_MAX];        /* shares, over all namespaces */

    /* The namespace at hand. */
    const struct sherd_namespace *ns;
    uint8_t n;
    bool is_random; /* the policy of its pool */
    struct sherd_sharers sharers;
    bool takes[SHERD_NODES_MAX]; /* may be a target */
    uint32_t shares[SHERD_NODES_MAX];
    int32_t held[SHERD_NODES_MAX];
    int32_t data_bias[SHERD_NODES_MAX]; /* above 0: more than k in n of its slots are data */
};

/* A slot that could move, and where to. */
struct step {
    uint16_t partition, target;
    uint8_t slot;
};

static uint16_t *row_of(const struct search *s, uint16_t partition)
{
    return (uint16_t *)(void *)(s->rows + partition * s->stride);
}

static bool has_slots(const struct sherd_namespace *ns)
{
    return ns->k != 0 && ns->strategy == SHERD_STRATEGY_ERASURE;
}

static bool is_whole(const struct sherd_partition *p)
{
    return p->k != 0 && !p->lost && !p->salvage &&
           sherd_partition_holders(p) == sherd_partition_code_slots(p);
}

static bool can_change(const struct search *s, uint16_t partition)
{
    return s->ns == s->fresh || is_whole(&s->map->partitions[partition]);
}

static int find_slot(const uint16_t *row, uint8_t n, uint16_t node)
{
    for (uint8_t slot = 0; slot < n; slot++)
        if (row[slot] == node) return slot;
    return -1;
}

/* Who has the slot once the move under way is done. A vacant slot goes back to its last holder. */
static uint16_t holder_of(const struct sherd_partition *p, uint8_t slot)
{
    return p->move.incarnation != 0 && p->move.slot == slot ? p->move.target : p->node[slot];
}

/* ---- loads ---- */

static void count_slot(struct search *s, uint16_t node, uint8_t slot, int32_t change)
{
    s->held[node] += change;
    s->data_bias[node] += change * (slot < s->ns->k ? s->ns->m : -s->ns->k);
}

static void turn_to_pool(struct search *s, uint8_t pool)
{
    s->is_random = s->map->pools.list[pool].policy == SHERD_POLICY_RANDOM;
    sherd_sharers_weigh(&s->sharers, s->map, pool, s->present);
    for (uint16_t i = 0; i < s->map->node_count; i++)
        s->takes[i] = s->usable[i] && s->sharers.weight[i] != 0;
}

static void turn_to(struct search *s, const struct sherd_namespace *ns)
{
    uint8_t n = (uint8_t)(ns->k + ns->m);
    bool is_other_pool = !s->ns || ns->pool != s->ns->pool;

    if (is_other_pool) turn_to_pool(s, ns->pool);
    if (is_other_pool || n != s->n || ns->partitions != s->ns->partitions)
        sherd_shares_of(&s->sharers, ns->partitions, n, s->shares);
    s->ns = ns;
    s->n = n;
    memset(s->held, 0, sizeof(s->held));
    memset(s->data_bias, 0, sizeof(s->data_bias));
    for (uint16_t i = ns->first; i < ns->first + ns->partitions; i++) {
        const uint16_t *row = row_of(s, i);

        for (uint8_t slot = 0; slot < n; slot++)
            if (row[slot] != SHERD_NO_NODE) count_slot(s, row[slot], slot, 1);
    }
}

/* Adds up what `visit` returns for each namespace. Those of one width follow each other, because
 * within a pool they have the same shares. */
static uint32_t for_each_namespace(struct search *s, uint32_t (*visit)(struct search *))
{
    const struct sherd_namespaces *all = &s->map->namespaces;
    uint32_t sum = 0;

    for (int n = SHERD_SLOTS_MAX; n > 0; n--)
        for (const struct sherd_namespace *ns = all->list; ns < all->list + all->count; ns++) {
            if (!has_slots(ns) || ns->k + ns->m != n) continue;
            turn_to(s, ns);
            sum += visit(s);
        }
    return sum;
}

static uint32_t add_to_totals(struct search *s)
{
    for (uint16_t i = 0; i < s->map->node_count; i++) {
        s->due[i] += s->shares[i];
        s->excess[i] += (int64_t)s->held[i] * SLOT - s->shares[i];
    }
    return 0;
}

/* How unwelcome the node's `nth` slot of this namespace is: negative up to its share rounded down,
 * positive beyond its share rounded up, and 0 for those in between. */
static int32_t level(const struct search *s, uint16_t node, int32_t nth)
{
    uint32_t play = s->is_random ? s->shares[node] / RANDOM_SLACK : 0;
    int32_t least = (int32_t)((s->shares[node] - play + ROUNDING) / SLOT);
    int32_t most = (int32_t)((s->shares[node] + play + SLOT - ROUNDING - 1) / SLOT);

    if (nth > most) return nth - most;
    return nth > least ? 0 : nth - least - 1;
}

/* Orders the nodes by the level of their last slot (`more` = 0) or of one more (1), and then by
 * their load in all namespaces. */
static int64_t rank(const struct search *s, uint16_t node, int32_t more)
{
    return level(s, node, s->held[node] + more) * (INT64_C(1) << EXCESS_BITS) + s->excess[node];
}

static int64_t slack(const struct search *s, uint16_t node)
{
    int64_t part = s->due[node] * SLACK_PERCENT / 100;

    return part > SLOT - ROUNDING ? part : SLOT - ROUNDING;
}

static bool improves(const struct search *s, uint16_t from, uint16_t to)
{
    int32_t gain = level(s, from, s->held[from]) - level(s, to, s->held[to] + 1);
    int64_t over = s->excess[from], under = -s->excess[to];

    if (gain != 0) return gain > 0;
    if (s->is_random || s->overall == OVERALL_IGNORED || over + under <= SLOT + ROUNDING)
        return false;
    if (s->overall == OVERALL_EXACT) return true;
    return over > 0 && under > 0 && (over >= slack(s, from) || under >= slack(s, to));
}

static void take_step(struct search *s, struct step step)
{
    uint16_t *holder = &row_of(s, step.partition)[step.slot];

    count_slot(s, *holder, step.slot, -1);
    s->excess[*holder] -= SLOT;
    *holder = step.target;
    count_slot(s, *holder, step.slot, 1);
    s->excess[*holder] += SLOT;
}

/* ---- the rules that come before weights: draining and zones ---- */

/* The slots that each zone has of a partition, not counting nodes that are to give theirs up. */
static void count_zones(const struct search *s, const uint16_t *row, uint8_t *crowds)
{
    memset(crowds, 0, s->sharers.zone_count);
    for (uint8_t slot = 0; slot < s->n; slot++)
        if (s->sharers.weight[row[slot]] != 0) crowds[s->sharers.zone[row[slot]]]++;
}

/* The neediest of the nodes in the emptiest zones that could join the partition. Only zones with
 * fewer than `limit` slots count. */
static uint16_t find_newcomer(const struct search *s, const uint16_t *row, const uint8_t *crowds,
                              uint8_t limit)
{
    uint16_t best = SHERD_NO_NODE;

    for (uint16_t i = 0; i < s->map->node_count; i++) {
        uint8_t crowd = crowds[s->sharers.zone[i]];

        if (!s->takes[i] || crowd > limit) continue;
        if (crowd == limit && (best == SHERD_NO_NODE || rank(s, i, 1) >= rank(s, best, 1)))
            continue;
        if (find_slot(row, s->n, i) >= 0) continue;
        best = i;
        limit = crowd;
    }
    return best;
}

static void drain(struct search *s, uint16_t partition)
{
    const uint16_t *row = row_of(s, partition);
    uint8_t crowds[SHERD_NODES_MAX];

    for (uint8_t slot = 0; slot < s->n; slot++) {
        if (s->sharers.weight[row[slot]] != 0) continue;
        count_zones(s, row, crowds);
        uint16_t target = find_newcomer(s, row, crowds, s->n);
        if (target == SHERD_NO_NODE) return;
        take_step(s, (struct step){partition, target, slot});
    }
}

/* Moves a slot from the fullest zone to one that has at least two fewer. */
static bool spread_once(struct search *s, uint16_t partition)
{
    const uint16_t *row = row_of(s, partition);
    uint8_t crowds[SHERD_NODES_MAX], fullest = 0, most = 0;
    uint16_t target;

    count_zones(s, row, crowds);
    for (uint8_t slot = 0; slot < s->n; slot++) {
        uint8_t crowd = crowds[s->sharers.zone[row[slot]]];

        if (crowd < most || (crowd == most && rank(s, row[slot], 0) <= rank(s, row[fullest], 0)))
            continue;
        fullest = slot;
        most = crowd;
    }
    if (most < 2) return false;
    uint16_t zone = 0;
    while (zone < s->sharers.zone_count && crowds[zone] >= most - 1)
        zone++;
    if (zone == s->sharers.zone_count) return false; /* the usual case, found without the nodes */
    target = find_newcomer(s, row, crowds, (uint8_t)(most - 1));
    if (target == SHERD_NO_NODE) return false;
    take_step(s, (struct step){partition, target, fullest});
    return true;
}

static uint32_t obey_rules(struct search *s)
{
    for (uint16_t i = s->ns->first; i < s->ns->first + s->ns->partitions; i++) {
        if (!can_change(s, i)) continue;
        drain(s, i);
        while (spread_once(s, i)) {
        }
    }
    return 0;
}

/* ---- weights ---- */

static bool may_join(const struct search *s, const uint16_t *row, uint16_t from, uint16_t to)
{
    const uint8_t *zone = s->sharers.zone;
    int lead = 0; /* of the zone that loses the slot over the one that gains it */

    for (uint8_t slot = 0; slot < s->n; slot++) {
        if (row[slot] == to) return false;
        lead += (zone[row[slot]] == zone[from]) - (zone[row[slot]] == zone[to]);
    }
    return zone[from] == zone[to] || lead > 0;
}

/* Ranks steps between the same two nodes. A slot that the plan moves anyway costs nothing. Next,
 * data slots serve the reads, so they should be even too. Last, a partition moves one slot at a
 * time, so the moves should be in many partitions. */
static int merit(const struct search *s, struct step step)
{
    const struct sherd_partition *p = &s->map->partitions[step.partition];
    const uint16_t *row = row_of(s, step.partition);
    bool wants_data = s->data_bias[row[step.slot]] > s->data_bias[step.target];
    int points = p->move.incarnation == 0;

    for (uint8_t slot = 0; slot < s->n; slot++)
        points += row[slot] == holder_of(p, slot);
    if (wants_data == (step.slot < s->ns->k)) points += 2 * SHERD_SLOTS_MAX;
    if (row[step.slot] != holder_of(p, step.slot)) points += 4 * SHERD_SLOTS_MAX;
    return points;
}

/* The best slot of `from` for the neediest of `targets` that can take one. */
static bool find_step(const struct search *s, uint16_t from, const uint16_t *targets,
                      uint16_t target_count, struct step *best)
{
    int64_t best_rank = INT64_MAX;
    int best_merit = 0;

    for (uint16_t i = s->ns->first; i < s->ns->first + s->ns->partitions; i++) {
        const uint16_t *row = row_of(s, i);
        int slot = find_slot(row, s->n, from);

        if (slot < 0 || !can_change(s, i)) continue;
        for (uint16_t t = 0; t < target_count; t++) {
            struct step step = {i, targets[t], (uint8_t)slot};
            int64_t its_rank = rank(s, step.target, 1);

            if (its_rank > best_rank || (its_rank == best_rank && step.target != best->target) ||
                !may_join(s, row, from, step.target))
                continue;
            int its_merit = merit(s, step);
            if (its_rank == best_rank && its_merit <= best_merit) continue;
            *best = step;
            best_rank = its_rank;
            best_merit = its_merit;
        }
    }
    return best_rank != INT64_MAX;
}

static bool relieve(struct search *s, uint16_t from)
{
    uint16_t targets[SHERD_NODES_MAX], count = 0;
    struct step step = {0};

    for (uint16_t i = 0; i < s->map->node_count; i++)
        if (s->takes[i] && i != from && improves(s, from, i)) targets[count++] = i;
    if (count == 0 || !find_step(s, from, targets, count, &step)) return false;
    take_step(s, step);
    return true;
}

/* Whether some step might improve the namespace. This spares a balanced map the search. */
static bool is_uneven(const struct search *s)
{
    for (uint16_t i = 0; i < s->map->node_count; i++) {
        bool is_off = s->excess[i] >= slack(s, i) || (s->takes[i] && -s->excess[i] >= slack(s, i));

        if (s->overall == OVERALL_EXACT || (s->overall == OVERALL_WITHIN_SLACK && is_off))
            return true;
        if (level(s, i, s->held[i]) > 0 || (s->takes[i] && level(s, i, s->held[i] + 1) < 0))
            return true;
    }
    return false;
}

/* Relieves the most loaded node that can give a slot away, again and again. Returns the steps. */
static uint32_t even_out(struct search *s)
{
    bool is_stuck[SHERD_NODES_MAX] = {false};
    uint32_t steps = 0;

    while (is_uneven(s)) {
        uint16_t from = SHERD_NO_NODE;
        int64_t highest = INT64_MIN;

        for (uint16_t i = 0; i < s->map->node_count; i++) {
            if (is_stuck[i] || s->held[i] == 0 || rank(s, i, 0) <= highest) continue;
            from = i;
            highest = rank(s, i, 0);
        }
        if (from == SHERD_NO_NODE) break;
        is_stuck[from] = !relieve(s, from);
        steps += !is_stuck[from];
    }
    return steps;
}

/* ---- plans ---- */

static void begin(struct search *s, const bool *usable)
{
    const struct sherd_map *map = s->map;

    s->usable = usable;
    memcpy(s->present, usable, map->node_count * sizeof(*usable));
    sherd_placement_add_holders(map, s->present);
    sherd_sharers_init(&s->sharers, map, s->present);
    for_each_namespace(s, add_to_totals);
}

/* Gives the nodes that the search chose for a partition their slots, and returns those that move.
 * A node that stays keeps its slot. Moves stay within a zone where they can, so that no order of
 * them crowds a zone on the way. */
static uint32_t assign_slots(const struct search *s, const struct sherd_partition *p, uint16_t *row)
{
    uint8_t n = sherd_partition_slots(p);
    uint16_t chosen[SHERD_SLOTS_MAX];
    uint32_t open = 0, unplaced, moving = 0;

    for (uint8_t slot = 0; slot < n; slot++)
        if (row[slot] != holder_of(p, slot)) open |= sherd_slot(slot);
    unplaced = open;
    memcpy(chosen, row, n * sizeof(*row));
    enum { SAME_NODE, SAME_ZONE_AND_SLOT, SAME_ZONE, SAME_SLOT, ANY };
    for (int match = SAME_NODE; match <= ANY; match++)
        for (uint32_t slots = open; slots != 0; slots &= slots - 1) {
            uint8_t slot = sherd_slots_first(slots);
            uint16_t holder = holder_of(p, slot);

            for (uint32_t rest = unplaced; rest != 0; rest &= rest - 1) {
                uint8_t at = sherd_slots_first(rest);
                bool same_zone = s->sharers.zone[chosen[at]] == s->sharers.zone[holder];
                bool fits[] = {chosen[at] == holder, same_zone && at == slot, same_zone, at == slot,
                               true};

                if (!fits[match]) continue;
                row[slot] = chosen[at];
                open &= ~sherd_slot(slot);
                unplaced &= ~sherd_slot(at);
                if (match != SAME_NODE) moving |= sherd_slot(slot);
                break;
            }
        }
    return moving;
}

uint32_t sherd_balance_plan(struct sherd_balance *plan, const struct sherd_map *map,
                            const bool *usable)
{
    struct search s = {.map = map, .rows = (uint8_t *)plan->node, .stride = sizeof(plan->node[0])};

    for (uint16_t i = 0; i < map->partition_count; i++) {
        const struct sherd_partition *p = &map->partitions[i];

        for (uint8_t slot = 0; slot < sherd_partition_slots(p); slot++)
            plan->node[i][slot] = holder_of(p, slot);
    }
    begin(&s, usable);
    for_each_namespace(&s, obey_rules);
    /* The namespaces go first, since evening them out settles most of the totals as well. */
    for_each_namespace(&s, even_out);
    s.overall = OVERALL_WITHIN_SLACK;
    while (for_each_namespace(&s, even_out) != 0) {
    }

    plan->moves = 0;
    for (uint16_t i = 0; i < map->partition_count; i++) {
        plan->moving[i] = assign_slots(&s, &map->partitions[i], plan->node[i]);
        plan->moves += sherd_slots_count(plan->moving[i]);
    }
    return plan->moves;
}

void sherd_balance_spread(struct sherd_map *map, const struct sherd_namespace *ns,
                          const bool *usable)
{
    struct search s = {.map = map,
                       .rows = (uint8_t *)map->partitions + offsetof(struct sherd_partition, node),
                       .stride = sizeof(map->partitions[0]),
                       .overall = OVERALL_EXACT, /* nothing is stored yet, so steps are free */
                       .fresh = ns};

    SHERD_ASSERT(has_slots(ns));
    begin(&s, usable);
    turn_to(&s, ns);
    while (even_out(&s) != 0) {
    }
}
