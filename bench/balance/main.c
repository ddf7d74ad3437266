/* sherd-bench-balance - runs the placement code alone, on clusters of 6 to 256 nodes at 4+2.
 *
 * For each size it adds one node or a third of them, or drains as many. It then prints the worst
 * deviation of a node's slots from its share, and the worst ratio of the slots moved to the least
 * possible. The least possible is what the nodes held beyond their new shares, rounded up. */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "bench/balance/model.h"
#include "coord/balance/shares.h"

enum { K = 4, PARITY = 2, BATCH = 128, ZONES = 3 };

struct shape {
    const char *name;
    bool has_weights; /* 1, 2, 3 and 4 in turn */
    bool has_zones;
};

struct figures {
    double deviation, slots_off, ratio, busy_ms, idle_ms;
    uint32_t first_moves; /* of a new cluster */
};

static void add_nodes(struct model *m, const struct shape *shape, unsigned count)
{
    for (unsigned id = m->map->node_count; id < count; id++)
        model_add_node(m, (uint16_t)(shape->has_weights ? 1 + id % 4 : 1),
                       shape->has_zones ? 1 + id % ZONES : 0);
}

static double time_plan_ms(struct model *m)
{
    clock_t began = clock();

    sherd_balance_plan(&m->plan, m->map, m->usable);
    return 1000.0 * (double)(clock() - began) / CLOCKS_PER_SEC;
}

static void measure(const struct shape *shape, unsigned namespaces, unsigned from, unsigned to,
                    struct figures *worst)
{
    struct model *m = model_new();
    uint32_t before[SHERD_NODES_MAX], after[SHERD_NODES_MAX], shares[SHERD_NODES_MAX];
    struct sherd_sharers sharers;
    double least = 0;

    add_nodes(m, shape, from);
    for (unsigned i = 0; i < namespaces; i++)
        model_add_namespace(m, K, PARITY);
    worst->first_moves += model_settle(m, BATCH);
    model_count(m, before);
    add_nodes(m, shape, to);
    for (unsigned id = to; id < from; id++)
        m->map->nodes[id].state = SHERD_NODE_DRAINING;
    worst->busy_ms = fmax(worst->busy_ms, time_plan_ms(m));

    uint32_t moved = model_settle(m, BATCH * (1 + namespaces / 8));

    worst->idle_ms = fmax(worst->idle_ms, time_plan_ms(m));
    model_count(m, after);
    sherd_sharers_init(&sharers, m->map, m->usable);
    sherd_shares_of(&sharers, m->map->partition_count, K + PARITY, shares);
    for (uint16_t i = 0; i < m->map->node_count; i++) {
        double share = (double)shares[i] / (double)SHERD_SHARE_SLOT, off = fabs(after[i] - share);

        least += fmax(0, before[i] - share);
        if (share > 0) worst->deviation = fmax(worst->deviation, off / share);
        worst->slots_off = fmax(worst->slots_off, off);
    }
    worst->ratio = fmax(worst->ratio, moved / fmax(1, ceil(least)));
    model_free(m);
}

static void print_row(const struct shape *shape, unsigned namespaces, unsigned nodes)
{
    unsigned smaller[] = {nodes - 1, nodes - nodes / 3};
    struct figures worst = {0};

    for (size_t i = 0; i < sizeof(smaller) / sizeof(*smaller); i++) {
        if (smaller[i] < K + PARITY) continue;
        measure(shape, namespaces, smaller[i], nodes, &worst);
        measure(shape, namespaces, nodes, smaller[i], &worst);
    }
    printf("%-14s %5u %8.1f%% %9.1f %7.2f %8u %8.1f %8.1f\n", shape->name, nodes,
           100 * worst.deviation, worst.slots_off, worst.ratio, worst.first_moves, worst.busy_ms,
           worst.idle_ms);
}

int main(int argc, char **argv)
{
    static const struct shape shapes[] = {
        {"equal",         false, false},
        {"zones",         false, true },
        {"weights",       true,  false},
        {"weights+zones", true,  true },
    };
    static const unsigned sizes[] = {7, 9, 12, 16, 24, 32, 48, 64, 100, 128, 200, 256};
    char *end = NULL;
    long namespaces = argc == 2 ? strtol(argv[1], &end, 10) : 1;

    if (argc > 2 || (end && *end != '\0') || namespaces < 1 || namespaces > SHERD_NAMESPACES_MAX) {
        fprintf(stderr, "usage: sherd-bench-balance [NAMESPACES, 1 to %d]\n", SHERD_NAMESPACES_MAX);
        return 2;
    }
    puts("shape          nodes deviation  in slots   moved  if new  plan ms  idle ms");
    for (size_t s = 0; s < sizeof(shapes) / sizeof(*shapes); s++)
        for (size_t i = 0; i < sizeof(sizes) / sizeof(*sizes); i++)
            print_row(&shapes[s], (unsigned)namespaces, sizes[i]);
    return 0;
}
