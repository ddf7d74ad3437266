#include "bench/balance/model.h"

#include <stdio.h>
#include <stdlib.h>

#include "coord/base/assert.h"
#include "coord/membership/namespaces.h"

static void *allocate(size_t size)
{
    void *memory = calloc(1, size);

    if (!memory) {
        perror("model");
        exit(EXIT_FAILURE);
    }
    return memory;
}

struct model *model_new(void)
{
    struct model *m = allocate(sizeof(*m));

    m->map = m->membership.next = allocate(sherd_map_size(SHERD_PARTITIONS));
    m->membership.map = allocate(sizeof(*m->map));
    m->map->version = m->map->live = 1;
    m->map->next_incarnation = 1;
    return m;
}

void model_free(struct model *m)
{
    free(m->membership.map);
    free(m->map);
    free(m);
}

void model_add_node(struct model *m, uint16_t weight, unsigned zone)
{
    uint16_t id = m->map->node_count++;
    struct sherd_node *node = &m->map->nodes[id];

    SHERD_ASSERT(id < SHERD_NODES_MAX);
    *node = (struct sherd_node){.id = id, .weight = weight, .has_disk = true};
    if (zone != 0) (void)snprintf(node->zone, sizeof(node->zone), "zone-%u", zone);
    m->usable[id] = true;
}

void model_add_namespace(struct model *m, uint8_t k, uint8_t parity)
{
    struct sherd_map *map = m->map;
    uint16_t id = map->namespaces.count++;
    struct sherd_namespace *ns = &map->namespaces.list[id];

    *ns = (struct sherd_namespace){.id = id,
                                   .first = map->partition_count,
                                   .partitions = id == 0 ? SHERD_DEFAULT_PARTITIONS
                                                         : SHERD_NAMESPACE_PARTITIONS,
                                   .k = k,
                                   .m = parity};
    (void)snprintf(ns->name, sizeof(ns->name), "ns-%u", id);
    for (uint16_t i = 0; i < ns->partitions; i++) {
        struct sherd_partition *p = &map->partitions[map->partition_count++];

        sherd_partition_clear(p);
        p->k = k;
        p->m = parity;
    }
    memcpy(m->membership.map, map, sizeof(*map));

    bool has_begun = sherd_namespaces_begin(&m->membership, ns, m->usable);
    SHERD_ASSERT(has_begun);
}

uint32_t model_step(struct model *m, uint32_t batch)
{
    uint32_t made = 0;

    sherd_balance_plan(&m->plan, m->map, m->usable);
    for (uint16_t i = 0; i < m->map->partition_count && made < batch; i++) {
        struct sherd_partition *p = &m->map->partitions[i];

        if (m->plan.moving[i] == 0) continue;

        uint8_t slot = sherd_slots_first(m->plan.moving[i]);

        SHERD_ASSERT(sherd_partition_slot_of(p, m->plan.node[i][slot]) < 0);
        p->node[slot] = p->open[0].node[slot] = m->plan.node[i][slot];
        made++;
    }
    return made;
}

uint32_t model_settle(struct model *m, uint32_t batch)
{
    uint32_t total = 0, made;

    while ((made = model_step(m, batch)) != 0)
        total += made;
    return total;
}

void model_count(const struct model *m, uint32_t slots[SHERD_NODES_MAX])
{
    memset(slots, 0, SHERD_NODES_MAX * sizeof(*slots));
    for (uint16_t i = 0; i < m->map->partition_count; i++) {
        const struct sherd_partition *p = &m->map->partitions[i];

        for (uint32_t rest = sherd_partition_holders(p); rest != 0; rest &= rest - 1)
            slots[p->node[sherd_slots_first(rest)]]++;
    }
}
