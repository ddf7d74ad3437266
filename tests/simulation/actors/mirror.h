/* mirror.h - the target of a planned move copies the holder's records (PROTOCOL 7.15).
 *
 * A pass fetches one record at a time over links that lose and delay messages, while the holder
 * goes on serving. So the copy is a mix of many moments until a pass has run against the frozen
 * holder. The servers' log of changed keys, which only makes that pass short, is not modelled. */
#ifndef SHERD_TESTS_SIMULATION_ACTORS_MIRROR_H
#define SHERD_TESTS_SIMULATION_ACTORS_MIRROR_H

#include "tests/simulation/cluster.h"

/* Begins or resumes the passes that are due. */
void sim_mirror_look(struct sim_node *n);

#endif
