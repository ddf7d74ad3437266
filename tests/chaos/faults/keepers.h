/* keepers.h - faults that aim at the keeper, wherever it is, and at the members of etcd.
 *
 * A keeper stays dead, paused or cut off until another server has taken its place, and the test
 * fails if none does. A paused one then wakes up as a deposed keeper. */
#ifndef SHERD_TESTS_CHAOS_FAULTS_KEEPERS_H
#define SHERD_TESTS_CHAOS_FAULTS_KEEPERS_H

#include "tests/chaos/dice.h"
#include "tests/chaos/faults/allowance.h"

/* Sets x->a to the keeper's node, and `ms` to how long the fault outlasts the takeover. Returns
 * false if no keeper is known, or if that node may not be away for long. */
bool keepers_aim(struct allowance *allowance, struct fault *x, struct dice *d, uint32_t *ms);

/* Begins the fault and sets `ms` to its duration. Returns false if it is not allowed now. */
bool keepers_begin(struct allowance *allowance, struct fault *x, struct dice *d, uint32_t *ms);

/* Starts the fault's clock once a successor works. Fails the test if that takes too long. */
void keepers_await_successor(const struct chaos *c, struct fault *x);

/* Fails if the logs of all servers show that two maps were published with one version. */
void keepers_expect_unique_maps(const struct chaos *c);

#endif
