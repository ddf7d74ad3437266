/* keeper.h - the keepers' processes: coord/membership with a lease and a clock.
 *
 * c->keeper holds the lease, or is the next to take it. Those in c->deposed have lost it and do not
 * know. They run the same code, hear some nodes, and send them what they have. */
#ifndef SHERD_TESTS_SIMULATION_ACTORS_KEEPER_H
#define SHERD_TESTS_SIMULATION_ACTORS_KEEPER_H

#include "tests/simulation/cluster.h"

/* Takes the lease and starts with its record; without one, makes the first map. */
void sim_keeper_start(struct sim_keeper *k);
void sim_keeper_stop(struct sim_keeper *k);      /* all but the record is gone */
void sim_keeper_lose_file(struct sim_keeper *k); /* of one that is stopped */

/* The running keeper's lease runs out. It is paused for `pause_us`, and then goes on as a deposed
 * keeper for `life_us`, or until a swap fails. c->keeper is stopped, and becomes its successor. */
void sim_keeper_depose(struct sim_cluster *c, uint64_t pause_us, uint64_t life_us);

/* Every deposed keeper notices. */
void sim_keeper_end_deposed(struct sim_cluster *c);

/* A heartbeat reaches those keepers to which its node reports. */
void sim_keeper_receive(struct sim_cluster *c, uint8_t from, struct sherd_bytes frame);

#endif
