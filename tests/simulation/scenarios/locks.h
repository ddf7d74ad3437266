/* locks.h - a set that tries to pass the lock of a transaction (PROTOCOL 6.1). */
#ifndef SHERD_TESTS_SIMULATION_SCENARIOS_LOCKS_H
#define SHERD_TESTS_SIMULATION_SCENARIOS_LOCKS_H

#include "tests/simulation/cluster.h"

/* A transaction prepares key 0 on few holders, half of the time while some are learning; these may
 * lose it at once, be rebuilt before the voters have it, and be admitted. Then voters lose it. In
 * the next epoch another client sets that key, and reads key 1, before that is prepared. Returns
 * how many microseconds this takes. */
uint64_t sim_locks_thin_out(struct sim_cluster *c);

#endif
