#include "server/recovery/census.h"

#include "coord/map/stand_in.h"

enum { PERIOD_MS = 100 };

struct findings {
    uint32_t degraded, lost; /* of all partitions */

    /* Whether any partition with a slot of this node is in that state. */
    bool is_awaited, is_learning, is_unsettled, lacks_quorum;
};

static unsigned count_reachable_voters(const struct sherd_partition *p, bool is_awaited,
                                       const struct sherd_turn *t)
{
    unsigned count = 0;

    for (uint32_t rest = p->voters; rest != 0; rest &= rest - 1) {
        uint16_t node = p->node[sherd_slots_first(rest)];

        if (node == t->self)
            count += !is_awaited;
        else
            count += sherd_progress_is_recent(t->progress->reached_ms[node], t->now_ms);
    }
    return count;
}

static void examine(struct findings *f, const struct sherd_sealed *sealed, uint16_t index,
                    const struct sherd_turn *t)
{
    const struct sherd_partition *p = &sealed->map->partitions[index];
    int slot = sherd_sealed_own_slot(sealed, index);
    bool is_awaited = false; /* the slot is vacant, or names data that this node no longer has */
    unsigned voters;

    if (p->k == 0) return; /* its namespace was dropped */
    if (p->lost) {
        f->lost++;
        return;
    }
    for (uint8_t i = 0; slot < 0 && i < sherd_partition_slots(p); i++)
        if (p->node[i] == t->self) is_awaited = true;
    voters = count_reachable_voters(p, is_awaited, t);
    f->degraded += voters < sherd_partition_slots(p) || p->voters != sherd_partition_code_slots(p);
    if (is_awaited) f->is_awaited = true;
    if (slot < 0) return;
    if (sherd_slots_has(sherd_partition_rebuilders(p), (uint8_t)slot)) f->is_learning = true;
    if (p->open_count > 1 || !sherd_sealed_is_open(sealed, index)) f->is_unsettled = true;
    if (voters < sherd_partition_quorum(p).q) f->lacks_quorum = true;
}

static bool is_admitted(const struct sherd_sealed *sealed, const struct sherd_turn *t)
{
    return t->self < sealed->map->node_count && !t->signals->is_superseded &&
           sealed->map->version >= t->signals->replaced_in &&
           sealed->map->nodes[t->self].incarnation == sealed->report.incarnation;
}

static enum sherd_standing judge(struct sherd_census *c, const struct findings *f,
                                 const struct sherd_sealed *sealed, struct sherd_census_store store,
                                 const struct sherd_turn *t)
{
    bool had_settled = c->has_settled;

    c->has_settled = false;
    if (!sealed->map) return SHERD_STANDING_NO_MAP;
    if (!is_admitted(sealed, t) || f->is_awaited) return SHERD_STANDING_NOT_ADMITTED;
    if (!store.is_confirmed) return SHERD_STANDING_UNCONFIRMED;
    if (f->is_learning) return SHERD_STANDING_REBUILDING;
    c->has_settled = had_settled || (!f->is_unsettled && !store.is_catching_up);
    if (f->lacks_quorum) return SHERD_STANDING_NO_QUORUM;
    return c->has_settled ? SHERD_STANDING_SERVING : SHERD_STANDING_SETTLING;
}

void sherd_census_turn(struct sherd_census *c, const struct sherd_sealed *sealed,
                       struct sherd_census_store store, const struct sherd_turn *t)
{
    struct findings f = {0};

    if (t->now_ms < c->due_ms) return;
    c->due_ms = t->now_ms + PERIOD_MS;
    for (uint16_t i = 0; sealed->map && i < sealed->map->partition_count; i++)
        examine(&f, sealed, i, t);
    t->progress->degraded = f.degraded;
    t->progress->lost = f.lost;
    t->progress->standing = judge(c, &f, sealed, store, t);
}
