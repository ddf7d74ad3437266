/* host.h - a whole host is lost at some step of its writes: up to m nodes, and their clients.
 *
 * Nothing is excused here. No key may be lost, and reads and writes must go on as PROTOCOL 9.3
 * says. What is written meanwhile must survive further losses, and return to its namespace's code.
 */
#ifndef SHERD_TESTS_SIMULATION_SCENARIOS_HOST_H
#define SHERD_TESTS_SIMULATION_SCENARIOS_HOST_H

#include "tests/simulation/cluster.h"

/* The cluster must have settled, and has again when this returns. */
void sim_host_lose(struct sim_cluster *c);

#endif
