/* pressure.h - whether tombstones are about to cost a node's caches their space.
 *
 * A tombstone can be collected only when every voter has it, so tombstones pile up while one is
 * unreachable. The node reports this to the keeper, which then lets caches go on without that voter
 * (PROTOCOL 7.7). */
#ifndef SHERD_SERVER_NODE_PRESSURE_H
#define SHERD_SERVER_NODE_PRESSURE_H

#include "server/common/signals.h"
#include "server/node/stores.h"

/* Sets signals->pressed_tiers from the stores' counters. */
void sherd_pressure_report(const struct sherd_stores *stores, struct sherd_signals *signals);

#endif
