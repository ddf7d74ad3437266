#include "coord/balance/progress.h"

#include "coord/map/placement.h"

enum { REST_MS = 30000 }; /* without a move; the next one then begins a new count */

static bool are_holders_alive(const struct sherd_partition *p, const bool *alive)
{
    for (uint32_t rest = sherd_partition_holders(p); rest != 0; rest &= rest - 1)
        if (!alive[p->node[sherd_slots_first(rest)]]) return false;
    return true;
}

/* Returns the slots of the partition that are still to move. */
static uint32_t count_partition(const struct sherd_balance *plan, const struct sherd_map *map,
                                uint16_t index, const bool *alive,
                                struct sherd_progress_of_moves *out)
{
    const struct sherd_partition *p = &map->partitions[index];
    uint32_t under_way = p->move.incarnation != 0 ? sherd_slot(p->move.slot) : 0;

    if (p->lost) return 0;

    uint8_t pool = sherd_namespaces_of_partition(&map->namespaces, index)->pool;

    out->moving += under_way != 0;
    out->unsettled += !sherd_partition_is_clean(p);
    for (uint32_t rest = sherd_partition_holders(p); rest != 0; rest &= rest - 1) {
        uint8_t slot = sherd_slots_first(rest);

        if (sherd_slots_has(plan->moving[index], slot))
            out->blocked += !alive[plan->node[index][slot]] || !are_holders_alive(p, alive);
        else if (!sherd_slots_has(under_way, slot))
            out->stranded += !sherd_placement_takes(map, pool, p->node[slot]);
    }
    return sherd_slots_count(plan->moving[index]) + (under_way != 0 ? 1u : 0u);
}

void sherd_balance_progress(struct sherd_balance *plan, const struct sherd_map *map,
                            const bool *alive, struct sherd_progress_of_moves *out)
{
    bool expected[SHERD_NODES_MAX];

    *out = (struct sherd_progress_of_moves){0};
    memcpy(expected, alive, map->node_count * sizeof(*alive));
    sherd_placement_add_holders(map, expected);
    sherd_balance_plan(plan, map, expected);
    for (uint16_t place = 0; place < map->namespaces.count; place++) {
        const struct sherd_namespace *ns = &map->namespaces.list[place];

        for (uint16_t i = ns->first; i < ns->first + ns->partitions; i++)
            out->remaining_in[place] += count_partition(plan, map, i, alive, out);
        out->remaining += out->remaining_in[place];
    }
}

void sherd_move_pace_note(struct sherd_move_pace *pace, const struct sherd_map *before,
                          const struct sherd_map *after, uint64_t now_ms)
{
    bool was_moving = false, is_moving = false, has_moved = false;

    for (uint16_t place = 0; place < before->namespaces.count; place++) {
        const struct sherd_namespace *ns = &before->namespaces.list[place];

        for (uint16_t i = ns->first; i < ns->first + ns->partitions; i++) {
            struct sherd_move move = before->partitions[i].move;
            const struct sherd_partition *p = &after->partitions[i];

            was_moving |= move.incarnation != 0;
            is_moving |= p->move.incarnation != 0;
            if (move.incarnation == 0 || p->incarnation[move.slot] != move.incarnation) continue;
            pace->moved_in[place]++;
            has_moved = true;
        }
    }
    if (before->is_rebalance_paused || pace->noted_ms == 0) {
        pace->noted_ms = now_ms;
    } else if (has_moved) {
        pace->busy_ms += now_ms - pace->noted_ms;
        pace->noted_ms = now_ms;
    } else if (is_moving && !was_moving &&
               (pace->busy_ms == 0 || now_ms - pace->noted_ms > REST_MS)) {
        *pace = (struct sherd_move_pace){.noted_ms = now_ms};
    }
}
