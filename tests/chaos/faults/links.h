/* links.h - faults of the network: cuts in one direction or both, and delays. */
#ifndef SHERD_TESTS_CHAOS_FAULTS_LINKS_H
#define SHERD_TESTS_CHAOS_FAULTS_LINKS_H

#include "tests/chaos/dice.h"
#include "tests/chaos/faults/allowance.h"

/* Begins the fault and sets `ms` to its duration. Returns false if it is not allowed now. */
bool links_begin(struct allowance *allowance, struct fault *x, struct dice *d, uint32_t *ms);

/* Cuts what goes from `a` to `b`, and the way back if the fault says so. */
void links_cut(struct chaos *c, struct fault *x, uint32_t a, uint32_t b);
void links_end(struct chaos *c, const struct fault *x);

#endif
