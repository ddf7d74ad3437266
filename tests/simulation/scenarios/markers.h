/* markers.h - values that are called lost (PROTOCOL 7.8): whether that is so, and what a key's
 * history has of it. */
#ifndef SHERD_TESTS_SIMULATION_SCENARIOS_MARKERS_H
#define SHERD_TESTS_SIMULATION_SCENARIOS_MARKERS_H

#include "tests/simulation/cluster.h"

/* Fails the schedule if a value that is called lost could be rebuilt with what unheard holders
 * have. */
void sim_markers_judge(const struct sim_op *o);

/* The value is lost at one moment, from the first node that has the marker to the first that has it
 * committed, or never. */
void sim_markers_note(struct sim_node *n, const struct sherd_request *r, int key);
void sim_markers_note_decided(struct sim_cluster *c, const struct sherd_record *record, int key);

/* The operation is about to propose `value` in the place of the marker of its loss. */
void sim_markers_note_revival(const struct sim_op *o, int64_t value);

#endif
