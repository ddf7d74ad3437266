/* namespaces.h - an operator who makes and drops namespaces in the storm (PROTOCOL 7.10).
 *
 * Beside `default` the map has one place, which each of them takes in turn, with the cluster's code
 * or another. Key 0 is of `default`; each namespace that is made gets the next key. */
#ifndef SHERD_TESTS_SIMULATION_SCENARIOS_NAMESPACES_H
#define SHERD_TESTS_SIMULATION_SCENARIOS_NAMESPACES_H

#include "tests/simulation/cluster.h"

/* The other code, of no more shards. */
struct sim_code sim_namespaces_other_code(struct sim_code code);

/* Changes the sizes and the plan that were drawn, to have room for it. */
void sim_namespaces_plan(struct sim_cluster *c);

/* Makes the place in a first map; and takes the keys but the first out of `default`. */
void sim_namespaces_make_place(const struct sim_cluster *c, struct sherd_map *map);
void sim_namespaces_reserve_keys(struct sim_cluster *c);

/* Asks the keeper to drop the one that is there, or else to make one. */
void sim_namespaces_change(struct sim_cluster *c);

/* Of each map that is published, with what it does to a namespace. */
void sim_namespaces_note_map(struct sim_cluster *c, const struct sherd_map *map, uint8_t action);

/* The keys whose namespace this client knows of, after it has perhaps asked a node for its map.
 * Returns how many; key 0 is always one. */
uint8_t sim_namespaces_list_keys(struct sim_client *cl, uint8_t keys[SIM_KEYS_MAX]);

/* Whether its namespace is there, by the keeper's last map. */
static inline bool sim_key_is_there(const struct sim_cluster *c, uint8_t key)
{
    return sherd_namespaces_of_key(&c->keeper.file->map->namespaces, sim_key_bytes(c, key)) != NULL;
}

static inline bool sim_client_knows_key(const struct sim_client *cl, uint8_t key)
{
    return sherd_namespaces_of_key(&cl->map->map->namespaces, sim_key_bytes(cl->cluster, key)) !=
           NULL;
}

/* As server/recovery/sealed.h. */
static inline bool sim_node_knows_dropped(const struct sim_node *n, uint8_t key)
{
    return sherd_map_is_dropped_for_good(n->map->map, n->all.live, sim_key_bytes(n->cluster, key));
}

#endif
