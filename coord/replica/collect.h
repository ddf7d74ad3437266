/* collect.h - a node's side of the garbage collection of tombstones (PROTOCOL 8). Pure.
 *
 * A round has a number, and two steps. In CONFIRM every voter stores a batch of tombstones, and
 * from then on its answers carry the number. After a pause, FORGET has the voters drop them. Each
 * voter first raises two barriers, which stand for the tombstones from then on:
 *
 *   - the floor refuses every ballot that a dropped tombstone would have refused;
 *   - `fence.collected` exposes whatever was read before the round, be it a late repair or one
 *     answer of a slow read.
 *
 * Safety rests on these alone. The pause only lets operations on other keys end first, since the
 * barriers apply to the whole partition. */
#ifndef SHERD_COORD_REPLICA_COLLECT_H
#define SHERD_COORD_REPLICA_COLLECT_H

#include "coord/replica/participant.h"
#include "coord/replica/partition.h"

enum {
    SHERD_BATCH_KEYS_MAX = 2048,
    /* The PAGE that answers a CONFIRM: the pause that the node wants (`u32`, in ms), and then a
     * byte for each key, which is 1 if it was stored. */
    SHERD_VERDICTS_AT = 4,
};

/* Sets what the partition contributes to the step of a request for `key`. */
void sherd_collect_fill_env(const struct sherd_partition_state *state, struct sherd_bytes key,
                            struct sherd_participant_env *env);

/* Whether the record is a lone tombstone or expired value that may go by the cluster's time. If so,
 * `tombstone` is the entry that stands for it in a batch. */
bool sherd_collect_is_due(struct sherd_bytes key, const struct sherd_record *record,
                          uint64_t time_ms, struct sherd_entry *tombstone);

/* Begins a CONFIRM or FORGET. Returns false if it must be refused; then nothing has changed. The
 * state must become durable together with what the batch changes. */
bool sherd_collect_begin(struct sherd_partition_state *state, const struct sherd_request *batch);

/* Makes the request for the batch's next key, an INSERT or a FORGET, whose partition and hash the
 * owner must still set. `at` starts at 0. Returns false at the end, or at a malformed item. */
bool sherd_collect_next(const struct sherd_request *batch, size_t *at, struct sherd_request *out);

/* Raises the floor that applies to `key` above `ballot`, unless that is too recent for this key or
 * lies in the future. Returns whether it has changed. */
bool sherd_collect_raise_floor(struct sherd_partition_state *state, struct sherd_bytes key,
                               struct sherd_ballot ballot, uint64_t wall_ms);

/* Raises the floor for a FORGET of one key, before its step. */
void sherd_collect_prepare_forget(struct sherd_partition_state *state,
                                  const struct sherd_request *r, uint64_t wall_ms);

/* The pause that a node wants between the two steps. It grows while the barriers refuse slow
 * operations, so that their retries get through. Zero is a valid start. */
struct sherd_pause {
    uint64_t since_ms;
    uint32_t length_ms;
};

uint32_t sherd_pause_ms(const struct sherd_pause *pause, uint64_t now_ms);
void sherd_pause_note_refusal(struct sherd_pause *pause, uint64_t now_ms);

#endif
