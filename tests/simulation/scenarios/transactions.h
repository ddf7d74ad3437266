/* transactions.h - callers that write to several keys at once, whoever meets what they left, and
 * the judgement over all keys together (PROTOCOL 6). */
#ifndef SHERD_TESTS_SIMULATION_SCENARIOS_TRANSACTIONS_H
#define SHERD_TESTS_SIMULATION_SCENARIOS_TRANSACTIONS_H

#include "tests/simulation/cluster.h"

/* Three schedules of four have some. */
void sim_transactions_begin(struct sim_cluster *c);

struct sim_transaction;

/* What some client is to do, drawn now; NULL: nothing. */
struct sim_transaction *sim_transaction_draw(struct sim_cluster *c);
void sim_transaction_start(struct sim_transaction *x);

/* Begins one that writes every key blindly, if the client can now. The PREPAREs of key 0 leave at
 * once, those of the others `late_us` later. */
void sim_transaction_set_all(struct sim_client *cl, uint64_t late_us);

/* A caller's operation on one key has ended well. */
void sim_order_note(const struct sim_op *o, uint64_t start);

/* The schedule fails unless all of them fit one order. */
void sim_transactions_judge(struct sim_cluster *c);

/* SHERD_EFFECT_RESOLVE. */
void sim_resolve_for(struct sim_op *o);

/* Whether some node has the record, a committed one. */
bool sim_record_is_there(const struct sim_cluster *c, uint8_t record);

/* Looks after a record whose coordinator may be gone, if this node is the one to do it. */
void sim_record_sweep(struct sim_node *n, uint8_t record);

#endif
