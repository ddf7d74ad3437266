/* expiry.h - values that expire (PROTOCOL 8), in schedules with --expiry.
 *
 * Each looks at an expiry by its own clock, so what callers are told is not linearizable: a value
 * may be gone for one and there for the next. What is, is the register beneath, in which an expired
 * value stays until it is replaced or forgotten. So a call that found one is put into the history
 * as if it had seen it, and that it was right to call it expired, or not, is judged apart.
 *
 * Such a call also fits a register without a value (`or_none`), since its caller cannot tell the
 * two apart. That is needed because a value may be collected while the call runs, and on one node
 * before another. The register becomes empty only by a delete, or by the collection of that value.
 */
#ifndef SHERD_TESTS_SIMULATION_SCENARIOS_EXPIRY_H
#define SHERD_TESTS_SIMULATION_SCENARIOS_EXPIRY_H

#include "tests/simulation/cluster.h"

enum { SIM_CACHE_STORM_MS = 3000 }; /* more, for values to expire and be freed */

void sim_expiry_open(struct sim_cluster *c);

/* After sim_op_set_value(): most values get an expiry; an increment keeps the one that it found. */
void sim_expiry_give(struct sim_op *o);

/* Judges what the operation has found. Returns the value that has expired there, else
 * HISTORY_NONE. */
int64_t sim_expiry_look(const struct sim_op *o);

/* The value that was written with this. */
int64_t sim_expiry_value_of(const struct sim_cluster *c, uint8_t key,
                            const struct sherd_meta *meta);

/* The marker of a loss has come to a node for the first time. */
void sim_expiry_note_marker(struct sim_cluster *c, uint8_t key, const struct sherd_meta *meta);

/* Whether some clock has come to this expiry: then shards may be gone without any loss. */
bool sim_expiry_is_due(const struct sim_cluster *c, const struct sherd_meta *meta);

/* As server/upkeep/scan.c: the node frees the shards of what expired long ago; with --cache
 * also as server/cache/expiry.c. */
void sim_expiry_strip(struct sim_node *n, uint8_t key);

/* A node is about to drop this entry, or to treat it as dropped. If it is an expired value, that
 * may count as none from now on. */
void sim_expiry_note_collected(struct sim_cluster *c, uint8_t key, const struct sherd_meta *meta);

#endif
