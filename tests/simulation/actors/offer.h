/* offer.h - as server/recovery/standing/offer.c, but it looks at the records instead of asking. */
#ifndef SHERD_TESTS_SIMULATION_ACTORS_OFFER_H
#define SHERD_TESTS_SIMULATION_ACTORS_OFFER_H

#include "tests/simulation/cluster.h"

void sim_offer_look(struct sim_node *n, uint16_t index);

/* Of the map that the keeper is about to publish. */
void sim_offer_judge_next(const struct sim_keeper *k, uint16_t index);

#endif
