/* returns.h - nodes that were marked out return with their stores. The cluster must have settled.
 */
#ifndef SHERD_TESTS_SIMULATION_SCENARIOS_RETURNS_H
#define SHERD_TESTS_SIMULATION_SCENARIOS_RETURNS_H

#include "tests/simulation/cluster.h"

/* Some nodes are marked out, and then others lose their state, until fewer than k voters are left.
 * The first return with their stores. Key 0 has k shards then, and must be read; key 1 was deleted
 * meanwhile, maybe long ago, and must not come back (coord/map/retained.h). If such a loss could
 * not be salvaged, as with 1+2, no node loses its state. */
void sim_returns_salvage(struct sim_cluster *c);

/* While they are out, shards of key 0 rot until it is LOST. It must be read when they are back,
 * together or in turn. If the lost value was written after they left, their older one must not take
 * its place (PROTOCOL 7.8). */
void sim_returns_revive(struct sim_cluster *c);

#endif
