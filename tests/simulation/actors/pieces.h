/* pieces.h - the shards that an operation has been sent, as client/value/pieces.h. */
#ifndef SHERD_TESTS_SIMULATION_ACTORS_PIECES_H
#define SHERD_TESTS_SIMULATION_ACTORS_PIECES_H

#include "tests/simulation/cluster.h"

/* Keeps the shards that come with an answer of the current round, until another round brings some:
 * what a PROMISE brought is still decoded after the PREPARE that proposed it again. */
void sim_pieces_keep(struct sim_op *o, struct sherd_answer *a);

/* The value of op.version from the pieces; false: they do not give it. */
bool sim_pieces_join(struct sim_op *o, uint8_t *bytes);

#endif
