/* clocks.h - the time of clients and daemons, and servers' clocks that are far off.
 *
 * Clients and daemons have no wall clock. Like client/engine/cluster/timekeeper.c they estimate the
 * cluster's time from PONGs. Safety must not rest on that estimate, so faults mislead some of them.
 */
#ifndef SHERD_TESTS_SIMULATION_FAULTS_CLOCKS_H
#define SHERD_TESTS_SIMULATION_FAULTS_CLOCKS_H

#include "tests/simulation/cluster.h"

/* A PING whose id says when it left. */
struct sherd_request sim_clocks_ping(const struct sim_client *cl);
void sim_clocks_take_pong(struct sim_client *cl, uint8_t node, const struct sherd_answer *pong);

/* From now on the client's time is off by `skew_ms`, whatever the nodes say. */
void sim_clocks_mislead(struct sim_client *cl, int64_t skew_ms);

/* As server/common/frozen.c: sets the bits of the partitions that hold a ballot of the future. */
void sim_clocks_report_frozen(const struct sim_node *n, uint8_t *bits);

/* A scene in the calm. One node's clock is a day off, which moves no client. Then all clocks are a
 * day ahead, keys are written and deleted, and clients die in a write and in a transaction. The
 * clocks are set back, and each key must be readable and writable at the first call. */
void sim_clocks_go_ahead_and_back(struct sim_cluster *c);

#endif
