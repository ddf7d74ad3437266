/* audit.h - the keeper's audits, and what they are to prevent (PROTOCOL 7.7). */
#ifndef SHERD_TESTS_SIMULATION_SCENARIOS_AUDIT_H
#define SHERD_TESTS_SIMULATION_SCENARIOS_AUDIT_H

#include "tests/simulation/cluster.h"

enum { SIM_RACK_MS = 2500 };

/* One node is cut off now, and misses writes. As it comes back, up to m others are, for so long;
 * one of them may have a disk that fails instead. */
void sim_audit_cut_rack(struct sim_cluster *c);

/* One node is cut off for twice that time. Halfway, when it is vacated, the disk of another fails,
 * until the caller mends it. Returns that one. */
uint8_t sim_audit_fail_in_turn(struct sim_cluster *c);

/* Stands in for server/keeper/audit.c: looks into the nodes, without messages, and anew before each
 * step of the machine. So what is written between a real audit and its map is not simulated. */
void sim_audit_all(struct sim_keeper *k);

/* Fails the schedule if k->next takes the k-th shard of a committed value away. */
void sim_audit_judge_next(struct sim_keeper *k);

/* No message reaches the node or leaves it for so long. */
void sim_audit_cut_off(struct sim_cluster *c, uint8_t node, uint64_t time_us);

#endif
