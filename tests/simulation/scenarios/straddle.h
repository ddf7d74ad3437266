/* straddle.h - transactions that straddle the beginning of an epoch (PROTOCOL 6). Too much has to
 * come together for the weather to do that by itself. */
#ifndef SHERD_TESTS_SIMULATION_SCENARIOS_STRADDLE_H
#define SHERD_TESTS_SIMULATION_SCENARIOS_STRADDLE_H

#include "tests/simulation/cluster.h"

enum { SIM_STRADDLE_STORM_MS = 2000 }; /* more of it: time for several maps */

/* A map was just published. If it admits a node, then for a while only that node gets it, and one
 * client, which prepares a transaction and is paused. Another client, which does not hear that
 * node, and whose clock is ahead from now on, ends the transaction. Alike if the map
 * accepts a loss: the other client still has the one that tells of it. If it tells of a loss, the
 * two do so while that stands, or it is accepted at once; mostly one node hears of neither. */
void sim_straddle_published(struct sim_cluster *c);

/* A storm begins. In one of four a partition is lost; in another a transaction prepares one key
 * before some of its holders lose their state, and the others after that. Returns for how many
 * microseconds other calls and faults are to wait, since they would mostly spoil that. */
uint64_t sim_straddle_storm(struct sim_cluster *c);

#endif
