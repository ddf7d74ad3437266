/* uploads.h - large values and what collects their chunks (PROTOCOL 8), in schedules with
 * --uploads.
 *
 * The entry of a large value is written and read as any other, and
 * server/recovery/large/leftovers.c and large/reclaim.c themselves decide about its chunks. Those
 * are not stored, as they are plain values under keys that nobody else writes: an upload only knows
 * which nodes look after one. Judged is that no read which begins after a chunk has gone finds the
 * value, that none goes while there is a lease, and that in the calm no other chunks stay.
 *
 * The size of a large value says which value of the history it is. Some have attributes, for which
 * the bytes of that value stand. A REPLACE stands for a touch: it keeps the chunks that it finds.
 *
 * Minutes are made short: clocks differ by less, and the collectors' time runs a thousand times as
 * fast, so that the minute of grace takes 60 ms. */
#ifndef SHERD_TESTS_SIMULATION_SCENARIOS_UPLOADS_H
#define SHERD_TESTS_SIMULATION_SCENARIOS_UPLOADS_H

#include "tests/simulation/cluster.h"

enum {
    SIM_UPLOADS_SKEW_MS = 100,   /* no node's clock is further off */
    SIM_UPLOADS_STORM_MS = 1500, /* more, for uploads to end and be collected */
};

void sim_uploads_open(struct sim_cluster *c);
void sim_uploads_close(struct sim_cluster *c);

/* After sim_op_set_value() of a set: it may become the commit of an upload. */
void sim_uploads_give(struct sim_op *o);

/* After sim_op_set_value() of an update: it may become a touch, or a conditional commit. */
void sim_uploads_update(struct sim_op *o);

/* Before it is submitted: some of its messages may be held up beyond its stamp. */
void sim_uploads_hold_up(const struct sim_op *o);

/* Of an operation that is over: if it has found a large value, sets `current` and judges that. */
void sim_uploads_look(struct sim_op *o);

/* As server/service/large_values.c, after a node's step of the participant. */
void sim_uploads_hear(struct sim_node *n, uint8_t key, const struct sherd_record *before,
                      const struct sherd_record *after);

/* As server/upkeep/scan.c: lists the node's chunks whose upload must have ended. */
void sim_uploads_collect(struct sim_node *n);

/* In a settled cluster: whether there are chunks of what is not a value. */
bool sim_uploads_are_left(const struct sim_cluster *c);

#endif
