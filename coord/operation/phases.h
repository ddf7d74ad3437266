/* phases.h - the inside of operation.h, shared by the files that make it up:
 *   operation.c  events to phases
 *   read.c       READING, and giving a value to those that lack it
 *   write.c      WRITING
 *   members.c    whom a write is sent to
 *   finish.c     PROMISING, PROPOSING
 *   recall.c     RECALLING
 *   queue.c      QUEUEING
 *   resolve.c    RESOLVING, and APPLY
 *   denied.c     asking a server to do what this client may not
 *   common.c     waiting, ballots, the end
 *   request.c    the requests of a SEND effect */
#ifndef SHERD_COORD_OPERATION_PHASES_H
#define SHERD_COORD_OPERATION_PHASES_H

#include "coord/operation/operation.h"

enum {
    MS = 1000,
    REREAD_US = 10 * MS, /* an undecided write is given this long before it is finished */
    INSERT_PATIENCE_US = 2000 * MS,
    CORRUPT_READS_MAX = 3,
    OVERTAKEN_READS_MAX = 3,
    BACKOFF_SHIFT_MAX = 6,
    PAUSE_BEAT_MS = 16,
    PAUSE_MS_MAX = 128,
    MAP_PATIENCE_US = 50 * MS,
    QUICK_BYTES_MAX = 64 << 10, /* a larger value is too much to be sent again without a pause */
};

/* What one step carries along. */
struct sherd_turn {
    struct sherd_operation *op;
    const struct sherd_env *env;
    struct sherd_effects *out;
};

/* Whether readers find no bytes under this now. */
static inline bool sherd_op_is_empty(const struct sherd_turn *t, const struct sherd_meta *meta)
{
    return sherd_meta_is_empty(meta, t->env->wall_ms);
}

/* Whether the key is in a namespace that makes room, and forgets (PROTOCOL 7.8 and 8). */
bool sherd_op_is_cached(const struct sherd_operation *op);

/* How many voters must hold an own write before it is acknowledged. Decision records and what
 * servers write to clean up are exempt, so that reads go on. */
uint8_t sherd_op_min_shards(const struct sherd_operation *op);

void sherd_op_bind(struct sherd_turn *t);
/* That of the next own attempt; what finishes others has a ballot of its own. */
struct sherd_ballot sherd_op_own_ballot(struct sherd_turn *t);
void sherd_op_answer(struct sherd_turn *t, enum sherd_outcome outcome);
void sherd_op_finish(struct sherd_turn *t, enum sherd_outcome outcome);
void sherd_op_wait(struct sherd_turn *t, enum sherd_phase resume, uint64_t wait_us);
uint64_t sherd_op_backoff_us(struct sherd_turn *t);
uint64_t sherd_op_backoff_max_us(const struct sherd_operation *op); /* of the next one */
void sherd_op_pause(struct sherd_turn *t, enum sherd_phase resume);
void sherd_op_refresh(struct sherd_turn *t, enum sherd_phase resume, uint32_t who_knows);
bool sherd_op_meets_loss(struct sherd_turn *t, enum sherd_phase resume);
/* True if the operation still waits for an epoch in which it can pass a ballot of the future. */
bool sherd_op_is_frozen(const struct sherd_turn *t);
bool sherd_op_raise_above(struct sherd_turn *t, struct sherd_ballot max);
struct sherd_ballot sherd_op_next_ballot(struct sherd_turn *t);
void sherd_op_read(struct sherd_turn *t);
void sherd_op_update(struct sherd_turn *t); /* begins one: reads, or does without */
void sherd_op_note_current(struct sherd_operation *op, const struct sherd_seen *seen,
                           uint64_t wall_ms);
void sherd_op_deliver(struct sherd_turn *t);
void sherd_op_send_commit(struct sherd_turn *t, struct sherd_ballot ballot, uint32_t slots,
                          uint32_t held);
/* To the slots in op->inserting, which answer. */
void sherd_op_send_to_inserting(struct sherd_turn *t, enum sherd_message_kind message);
void sherd_op_send_inserts(struct sherd_turn *t);
void sherd_op_encode_old(struct sherd_turn *t, const struct sherd_meta *as);
void sherd_op_on_read(struct sherd_turn *t);
void sherd_op_on_insert(struct sherd_turn *t, uint32_t done, uint32_t failed);
/* How many members an attempt needs that must reach `min_shards` nodes. */
uint8_t sherd_op_least_voters(const struct sherd_operation *op, uint8_t min_shards);
/* The members of the next attempt, by op->writer.from_reserve: all voters, but for those that would
 * hold it up and are not needed. `heard`: slots that have just answered. */
uint32_t sherd_op_choose_members(const struct sherd_turn *t, uint32_t heard, uint8_t least);
/* Puts them into the meta, with the code that they allow. */
void sherd_op_name_members(const struct sherd_operation *op, uint32_t members,
                           struct sherd_meta *meta);
/* After an attempt has failed: spares the client's other writes the same refusals. */
void sherd_op_note_refusals(struct sherd_turn *t);
/* With op->writer.meta. */
void sherd_op_begin_writer(struct sherd_turn *t, struct sherd_ballot ballot,
                           struct sherd_ballot version);
void sherd_op_write_at(struct sherd_turn *t, struct sherd_ballot ballot);
void sherd_op_write(struct sherd_turn *t);
/* Gives the ABORT that a writer has just asked for a round of its own: its answers prove
 * other things than the answers to the PREPARE that may still come. */
void sherd_op_part_rounds(struct sherd_operation *op);
void sherd_op_on_write(struct sherd_turn *t);
void sherd_op_on_promise_full(struct sherd_turn *t); /* that of an own write */
void sherd_op_promise(struct sherd_turn *t);
void sherd_op_propose(struct sherd_turn *t);
void sherd_op_on_promise(struct sherd_turn *t);
/* The transaction with this ballot may have written the newest value. */
void sherd_op_on_blocked(struct sherd_turn *t, struct sherd_ballot by, enum sherd_phase resume);
void sherd_op_on_resolved(struct sherd_turn *t, enum sherd_outcome outcome);
void sherd_op_apply(struct sherd_turn *t);
void sherd_op_on_propose(struct sherd_turn *t);

/* The own attempt is proved never to take effect, and a new one follows. */
void sherd_op_on_buried(struct sherd_turn *t);
/* Asks what became of the own attempt, above which the last Finish found another version. */
void sherd_op_recall(struct sherd_turn *t);
void sherd_op_on_recalled(struct sherd_turn *t, uint8_t slot, const struct sherd_answer *a);
void sherd_op_recall_without(struct sherd_turn *t, uint32_t slots);

/* Returns true if the operation now waits for its turn, and false if it is to go on at once. */
bool sherd_op_join_queue(struct sherd_turn *t, enum sherd_phase resume);
void sherd_op_leave_queue(struct sherd_turn *t);
/* The operation then waits for no time, and goes on where it was. */
void sherd_op_end_queueing(struct sherd_turn *t, bool has_turn);
void sherd_op_on_queue_timer(struct sherd_turn *t);
/* At the first sign of other writers, the operation starts again in its turn. Returns false if it
 * has met them before or cannot queue, and must help itself. */
bool sherd_op_tries_queue(struct sherd_turn *t, enum sherd_phase resume);
/* Tries again after another client has spoilt a round. */
void sherd_op_retry_contended(struct sherd_turn *t, enum sherd_phase resume);

/* A node has refused a request of this operation for lack of rights. */
void sherd_op_note_denial(struct sherd_turn *t);
/* True if that has happened to this client lately. It then does not try what few users may do. */
bool sherd_op_is_limited(const struct sherd_turn *t);
/* True for the read of such a client, which sends nothing that changes a record. */
bool sherd_op_leaves_key_to_server(const struct sherd_turn *t);
/* Asks a holder to finish the key. The second form also waits a while for that. */
void sherd_op_ask_server(struct sherd_turn *t);
void sherd_op_await_server(struct sherd_turn *t, enum sherd_phase resume, uint64_t least_us);

/* With which an attempt of a SET or an UPDATE begins. */
static inline enum sherd_phase sherd_op_first_phase(const struct sherd_operation *op)
{
    return op->goal == SHERD_GOAL_UPDATE ? SHERD_PHASE_READING : SHERD_PHASE_WRITING;
}

/* A server's upkeep, but no SHUT: others wait for the end of a transaction or an upload. */
static inline bool sherd_op_is_patient(const struct sherd_operation *op)
{
    return op->is_unnoticed && sherd_goal_is_upkeep(op->goal) && op->shut_clock == 0;
}

/* After a value came out with a wrong checksum: one shard may be wrong though it fits its CRC, and
 * with more than k at hand the owner can leave it out. */
static inline bool sherd_op_wants_all_shards(const struct sherd_operation *op)
{
    return op->corrupt_reads > 0;
}

#endif
