/* moves.h - an operator drains nodes and lets them in again, so that slots move (PROTOCOL 7.15).
 *
 * A spare node that is let in is what a node that has just been added is to the keeper. Moves are
 * not among the losses that faults/losses.h tolerates, so a move that lowers protection fails the
 * judges of durability. */
#ifndef SHERD_TESTS_SIMULATION_SCENARIOS_MOVES_H
#define SHERD_TESTS_SIMULATION_SCENARIOS_MOVES_H

#include "tests/simulation/cluster.h"

/* Decides whether this schedule has moves, and gives it a spare node and the time for them. */
void sim_moves_plan(struct sim_cluster *c);

/* Drains a node, and lets another in if too few would be left. */
void sim_moves_drain(struct sim_cluster *c);

/* Makes the keeper's list of nodes say what the operator wants. */
void sim_moves_tell_keeper(struct sim_keeper *k);

/* Counts the steps of moves, and checks that a target which takes over has an exact copy. */
void sim_moves_note_map(struct sim_cluster *c, const struct sherd_map *before,
                        const struct sherd_map *map);

/* Whether no drained node holds a slot that another could take. */
bool sim_moves_are_over(const struct sim_cluster *c);

/* No more moves begin: the scenes that follow a storm need the holders to stay. */
void sim_moves_end(struct sim_cluster *c);

#endif
