/* settled.h - whether a cluster has come to rest (PROTOCOL 9.5). *why: if not, what is amiss. */
#ifndef SHERD_TESTS_SIMULATION_SCENARIOS_SETTLED_H
#define SHERD_TESTS_SIMULATION_SCENARIOS_SETTLED_H

#include "tests/simulation/cluster.h"

bool sim_is_live_everywhere(const struct sim_cluster *c);
/* One committed entry, the same for all, and its shard. */
bool sim_is_key_settled(const struct sim_cluster *c, uint8_t key, bool may_lack, const char **why);
/* That, all slots have voters in clean epochs, nothing is left over, and nobody is at work. */
bool sim_is_settled(const struct sim_cluster *c, const char **why);

#endif
