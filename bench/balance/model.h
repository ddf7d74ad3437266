/* model.h - a cluster that is only a map, for measuring and testing the placement code alone. */
#ifndef SHERD_BENCH_BALANCE_MODEL_H
#define SHERD_BENCH_BALANCE_MODEL_H

#include "coord/membership/membership.h"

struct model {
    struct sherd_map *map;
    bool usable[SHERD_NODES_MAX];
    struct sherd_balance plan;
    struct sherd_membership membership; /* only its two maps are used */
};

/* Both end the program if memory is short. A new model has no nodes and no namespaces. */
struct model *model_new(void);
void model_free(struct model *m);

/* `zone` 0 is no zone. */
void model_add_node(struct model *m, uint16_t weight, unsigned zone);

/* Places it as the keeper does. The first one is `default`. */
void model_add_namespace(struct model *m, uint8_t k, uint8_t parity);

/* Makes one move in each of up to `batch` partitions. Returns how many it made. */
uint32_t model_step(struct model *m, uint32_t batch);

/* Plans again after each step, as the keeper does, until no move is left. Returns their number. */
uint32_t model_settle(struct model *m, uint32_t batch);

/* The slots of each node, in all namespaces. */
void model_count(const struct model *m, uint32_t slots[SHERD_NODES_MAX]);

#endif
