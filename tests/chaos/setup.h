/* setup.h - sets up the cluster of a chaos test with keys, as an operator does.
 *
 * It runs `sherd cluster init` and follows what that prints. Each host has a home folder in the
 * test's folder, and a local copy stands in for scp. */
#ifndef SHERD_TESTS_CHAOS_SETUP_H
#define SHERD_TESTS_CHAOS_SETUP_H

#include "tests/chaos/cluster.h"

/* Sets c->conf, c->node_confs and c->member_folders. All clients of this process then act as the
 * administrator. */
void setup_with_keys(struct chaos *c);

/* Adds a writer to the running cluster, and sets c->worker_credential. */
void setup_writer(struct chaos *c);

#endif
