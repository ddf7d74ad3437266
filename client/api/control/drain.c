/* drain.c - what draining a node would move, and whether the keeper would allow it. */
#include <sherd/rebalance.h>
#include <stdio.h>
#include <stdlib.h>

#include "client/api/control/survey.h"
#include "coord/membership/nodes.h"

static uint32_t count_slots(const struct sherd_map *map, const struct sherd_namespace *ns,
                            uint16_t node)
{
    uint32_t count = 0;

    for (uint16_t i = ns->first; i < ns->first + ns->partitions; i++) {
        const struct sherd_partition *p = &map->partitions[i];

        for (uint32_t rest = sherd_partition_holders(p); rest != 0; rest &= rest - 1)
            count += p->node[sherd_slots_first(rest)] == node;
    }
    return count;
}

static void describe(const struct sherd_map *map, uint16_t node, struct sherd_drain *out)
{
    struct sherd_node_verdict v = sherd_node_leave_judge(map, node);

    *out = (struct sherd_drain){.is_possible = v.refusal == SHERD_NODE_ACCEPTED};
    if (v.refusal == SHERD_NODE_NEEDED)
        (void)snprintf(out->why, sizeof(out->why),
                       "the namespace '%s' needs %u nodes, and %u would be left", v.ns->name,
                       v.needed, v.left);
    else if (!out->is_possible)
        (void)snprintf(out->why, sizeof(out->why),
                       "replication_factor is %u, and %u nodes would be left", v.needed, v.left);
    for (uint16_t place = 0; place < map->namespaces.count; place++) {
        const struct sherd_namespace *ns = &map->namespaces.list[place];

        if (ns->k == 0 || ns->strategy != SHERD_STRATEGY_ERASURE) continue;

        struct sherd_rebalance_ns *row = &out->namespaces[out->namespace_count++];

        memcpy(row->name, ns->name, sizeof(row->name));
        row->id = ns->id;
        row->remaining = count_slots(map, ns, node);
    }
}

int sherd_whatif_drain(struct sherd_client *c, uint16_t node, enum sherd_outcome *outcome,
                       struct sherd_drain *out)
{
    struct sherd_survey survey;
    int rc = sherd_survey_take(c, outcome, &survey);

    if (!survey.map) return rc;
    if (sherd_map_has_node(survey.map, node))
        describe(survey.map, node, out);
    else
        *outcome = SHERD_NOT_FOUND;
    free(survey.map);
    return 0;
}
