/* load.h - what callers do: they read and write a few keys, and write down what they were told. */
#ifndef SHERD_TESTS_SIMULATION_ACTORS_LOAD_H
#define SHERD_TESTS_SIMULATION_ACTORS_LOAD_H

#include "tests/simulation/cluster.h"

/* Some client begins some call; false: it was busy. */
bool sim_load_call(struct sim_cluster *c);

/* Every key has as many calls as its history takes. */
bool sim_load_is_over(const struct sim_cluster *c);

/* A given call by a given client, for the caller to watch; NULL: the history is full. */
const struct sim_op *sim_load_ask(struct sim_client *cl, enum history_kind kind, uint8_t key,
                                  uint64_t timeout_us);

/* Left out if the client, or the history, cannot take it now. */
void sim_load_offer(struct sim_client *cl, enum history_kind kind, uint8_t key,
                    uint64_t timeout_us);

/* A node evicts the value that it holds as `e`: to the history a compare-and-swap for no value.
 * False: the history is full. */
bool sim_load_evict(struct sim_client *daemon, uint8_t key, const struct sherd_entry *e,
                    uint64_t timeout_us);

#endif
