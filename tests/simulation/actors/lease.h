/* lease.h - a model of server/lease/lease.h: the lease, and the record of the map behind it.
 *
 * Half of the schedules have a folder, where only the lease is checked. The others have etcd, which
 * also compares the record's revision, and may carry out a swap long after its caller gave up. */
#ifndef SHERD_TESTS_SIMULATION_ACTORS_LEASE_H
#define SHERD_TESTS_SIMULATION_ACTORS_LEASE_H

#include "tests/simulation/cluster.h"

enum sim_swap { SIM_SWAP_DONE, SIM_SWAP_UNKNOWN, SIM_SWAP_STALE };

/* Takes the lease from whoever has it, and reads the record. Its bytes are NULL if there is none.
 */
struct sim_record sim_lease_acquire(struct sim_cluster *c, struct sim_tenure *out);

/* The record's bytes must live as long as the schedule. */
enum sim_swap sim_lease_swap(struct sim_cluster *c, struct sim_tenure *tenure,
                             struct sim_record record);

/* The back end loses the record and the lease. */
void sim_lease_lose(struct sim_cluster *c);

#endif
