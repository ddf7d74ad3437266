/* collector.h - the rounds in which a daemon garbage-collects tombstones (PROTOCOL 8).
 *
 * As server/recovery/forget.c, but any voter leads, a batch has one key, and most schedules leave
 * out the pause. Safety must not depend on it, and without it late messages meet the fence. */
#ifndef SHERD_TESTS_SIMULATION_ACTORS_COLLECTOR_H
#define SHERD_TESTS_SIMULATION_ACTORS_COLLECTOR_H

#include "tests/simulation/cluster.h"

/* Begins a round for the key if its tombstone is due, or drops bounds that stand alone. */
void sim_collector_look(struct sim_node *n, uint8_t key);

/* Takes any answer that the daemon gets. */
void sim_collector_answer(struct sim_node *n, const struct sherd_answer *a);

#endif
