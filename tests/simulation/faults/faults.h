/* faults.h - what goes wrong in one schedule: drawn from its seed, like everything else. */
#ifndef SHERD_TESTS_SIMULATION_FAULTS_FAULTS_H
#define SHERD_TESTS_SIMULATION_FAULTS_FAULTS_H

#include "tests/simulation/cluster.h"

/* From now on something goes wrong every now and then. */
void sim_faults_start(struct sim_cluster *c);
/* Everything is mended: links, nodes, keeper, clients. Some nodes may stay away, if the plan says
 * so (c->away): a write quorum is there without them. */
void sim_faults_end(struct sim_cluster *c);
/* These nodes stop until sim_faults_return(). */
void sim_faults_take_away(struct sim_cluster *c, uint32_t nodes, bool loses_state);
void sim_faults_bring_back(struct sim_cluster *c, uint32_t nodes);
void sim_faults_return(struct sim_cluster *c);

enum { SIM_REBOOTS_STORM_MS = 8000 };

/* Stops a node, and runs until it may have been marked out. Others follow until the calm. */
void sim_faults_begin_reboots(struct sim_cluster *c);

/* m of the nodes lose their state at once, but none where fewer than k voters would
 * keep theirs: false. */
bool sim_faults_lose_many(struct sim_cluster *c);
/* A node forgets a partition, whatever the weather allows. */
void sim_faults_forget(struct sim_cluster *c, uint8_t node, uint16_t partition);
/* It dies, and another takes its place at once. */
void sim_faults_restart_client(struct sim_client *cl);
/* Until its `full_until_us` is set to 0. */
void sim_faults_fill_for_good(struct sim_cluster *c, uint8_t node);
/* The operator removes the store of a node whose map the keeper's does not come from. */
void sim_faults_wipe_orphan(struct sim_cluster *c, uint8_t node);
/* A map was just published: the keeper may die, be deposed or be slow before its LIVE. */
void sim_faults_published(struct sim_cluster *c);
/* Clocks as they differ in good weather. */
void sim_faults_set_clocks(struct sim_cluster *c);

/* Minutes in which nothing happens, with one client stopped in the midst of what it does, and
 * another that starts anew with a clock that is behind. */
void sim_faults_pause(struct sim_cluster *c, uint64_t time_us);

/* The keeper, which runs, for a while. */
void sim_faults_stop_keeper(struct sim_cluster *c);

/* One fault of the present weather, now. */
void sim_faults_strike(struct sim_cluster *c);

#endif
