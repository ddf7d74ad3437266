/* losses.h - how much state may be lost before a value is (PROTOCOL 9.2). */
#ifndef SHERD_TESTS_SIMULATION_FAULTS_LOSSES_H
#define SHERD_TESTS_SIMULATION_FAULTS_LOSSES_H

#include "tests/simulation/cluster.h"

enum sim_danger { SIM_SAFE, SIM_LOSSY, SIM_FORBIDDEN };

/* Whether this voter of `x` still has the memory that it voted with. */
bool sim_losses_is_intact(const struct sim_cluster *c, uint16_t partition,
                          const struct sherd_partition *p, const struct sherd_epoch *x,
                          uint8_t slot);

/* What may be lost when this node loses what it has of a partition now; or all its state. */
enum sim_danger sim_losses_danger_there(const struct sim_cluster *c, uint16_t partition,
                                        uint8_t node);
enum sim_danger sim_losses_danger_of(const struct sim_cluster *c, uint8_t node);

/* A node that is vacated loses its state too: notes whether a value may be lost by that. */
void sim_losses_judge_map(struct sim_cluster *c, const struct sherd_map *map);

/* A transaction begins, whose client has `map`. */
void sim_losses_note_transaction(struct sim_cluster *c, uint8_t record,
                                 const struct sherd_map *map);

/* `key` is being marked as lost with the record of that transaction. Fails if nothing happened to
 * that record but a loss which its client, or every node, knew of when the transaction began. */
void sim_losses_judge_transaction(struct sim_cluster *c, uint8_t key, struct sherd_ballot id);

/* An operation was answered: a caller's write must not be acknowledged in an epoch with fewer
 * voters than its namespace asks for. */
void sim_losses_judge_write(const struct sim_op *o);

#endif
