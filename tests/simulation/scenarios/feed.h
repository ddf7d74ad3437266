/* feed.h - somebody who watches all keys, in one schedule of four: what he is told must be every
 * change that was acknowledged, in order, and none that its caller was told came to nothing
 * (PROTOCOL 11).
 *
 * He hears each node after a while, and nothing more of one that has stopped; a partition only as
 * long as its epoch lasts. After each calm he begins anew, as a client that looks at what stands.
 */
#ifndef SHERD_TESTS_SIMULATION_SCENARIOS_FEED_H
#define SHERD_TESTS_SIMULATION_SCENARIOS_FEED_H

#include "tests/simulation/cluster.h"

enum { SIM_FEED_DELAY_US = 700 * SIM_MS }; /* after which he has heard everything */

/* If somebody watches this schedule. */
void sim_feed_open(struct sim_cluster *c);

/* He knows what stands now, in a cluster that is settled, and is told of all that comes. */
void sim_feed_begin(struct sim_cluster *c);

/* A step of a node has changed a record. */
void sim_feed_hear(struct sim_node *n, uint8_t key, const struct sherd_record *before,
                   const struct sherd_record *after);

/* What the caller of a write was told. `version` is that of the value, or of the attempt that came
 * to nothing. */
void sim_feed_note(struct sim_cluster *c, uint8_t key, struct sherd_ballot version,
                   enum sherd_outcome outcome);

/* Where he has heard all voters since he began, every change that was acknowledged must have been
 * told by now; elsewhere, all below the last that was. */
void sim_feed_judge(struct sim_cluster *c);

#endif
