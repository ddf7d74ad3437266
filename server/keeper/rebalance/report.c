#include "server/keeper/rebalance/report.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* By the namespace's number, because a limited user may not learn the names. */
static json_t *moved_json(const struct sherd_membership *m)
{
    json_t *out = json_object();
    char id[sizeof("65535")];

    for (uint16_t place = 0; place < m->map->namespaces.count; place++) {
        if (m->pace.moved_in[place] == 0) continue;
        (void)snprintf(id, sizeof(id), "%u", m->map->namespaces.list[place].id);
        json_object_set_new(out, id, json_integer(m->pace.moved_in[place]));
    }
    return out;
}

/* Whether every slot votes, with all that it had in each open epoch. A hand-over keeps that so. */
static bool is_whole(const struct sherd_partition *p)
{
    if (p->lost || p->voters != sherd_partition_code_slots(p)) return false;
    for (uint32_t i = 0; i < p->open_count; i++)
        for (uint8_t slot = 0; slot < sherd_partition_slots(p); slot++)
            if (p->open[i].incarnation[slot] != p->incarnation[slot]) return false;
    return true;
}

/* Whether planned moves are going on, and explain all open epochs. */
static bool is_only_moving(const struct sherd_membership *m,
                           const struct sherd_progress_of_moves *progress, uint64_t now_ms)
{
    enum { SETTLE_MS = 3000 }; /* for the last map of a rebalance to reach everybody */
    const struct sherd_map *map = m->map;
    bool is_moving = progress->moving > 0 ||
                     (progress->remaining > 0 && !map->is_rebalance_paused) ||
                     (m->pace.busy_ms != 0 && now_ms < m->pace.noted_ms + SETTLE_MS);

    for (const struct sherd_partition *p = map->partitions;
         p < map->partitions + map->partition_count; p++) {
        if (p->k == 0) continue; /* its namespace was dropped */
        if (!is_whole(p)) return false;
        if (p->open_count == 1) continue;
        if (memcmp(p->open[0].node, p->node, sherd_partition_slots(p) * sizeof(p->node[0])) == 0)
            return false;
        is_moving = true;
    }
    return is_moving;
}

/* Returns false if memory is short. */
static bool refresh(struct sherd_keeper_planned *planned, const struct sherd_membership *m,
                    uint64_t now_ms)
{
    bool alive[SHERD_NODES_MAX] = {false};

    for (uint16_t i = 0; i < m->map->node_count; i++)
        alive[i] = sherd_member_is_alive(&m->members[i], now_ms);
    if (planned->version == m->map->version && memcmp(planned->alive, alive, sizeof(alive)) == 0)
        return true;

    struct sherd_balance *plan = malloc(sizeof(*plan));

    if (!plan) return false;
    sherd_balance_progress(plan, m->map, alive, &planned->progress);
    free(plan);
    planned->version = m->map->version;
    memcpy(planned->alive, alive, sizeof(alive));
    return true;
}

json_t *sherd_keeper_rebalance_report(struct sherd_keeper_planned *planned,
                                      const struct sherd_membership *m, uint64_t now_ms)
{
    const struct sherd_progress_of_moves *progress = &planned->progress;

    if (m->map->version == 0 || !refresh(planned, m, now_ms)) return NULL;
    return json_pack("{s:b,s:b,s:I,s:I,s:I,s:I,s:o,s:I}", "only_moving",
                     is_only_moving(m, progress, now_ms), "paused", m->map->is_rebalance_paused,
                     "remaining", (json_int_t)progress->remaining, "moving",
                     (json_int_t)progress->moving, "blocked", (json_int_t)progress->blocked,
                     "stranded", (json_int_t)progress->stranded, "moved", moved_json(m), "busy_ms",
                     (json_int_t)m->pace.busy_ms);
}
