/* finisher.h - one PROMISE round for one key: what any reader, writer or server does about an
 * undecided write (PROTOCOL 5; the relatives are CASPaxos and RS-Paxos).
 *
 * Pure. Gathers q promises, chooses over them, and says what must be proposed again. The parent
 * runs that proposal with a writer at the promised ballot. */
#ifndef SHERD_COORD_OPERATION_FINISHER_H
#define SHERD_COORD_OPERATION_FINISHER_H

#include "coord/operation/choose.h"
#include "coord/operation/effects.h"

enum sherd_finisher_verdict {
    SHERD_FINISHER_RUNNING,
    SHERD_FINISHER_CLEAN,   /* choice.seen (NULL: no value) is complete, nothing stands above it */
    SHERD_FINISHER_PROPOSE, /* propose choice.seen (NULL: a tombstone) again at `ballot` */
    SHERD_FINISHER_LOST,    /* every holder promised, nothing came damaged: it cannot be rebuilt */
    SHERD_FINISHER_AGAIN,   /* a higher ballot is needed, or answers are missing */
    SHERD_FINISHER_STALE,
};

struct sherd_finisher {
    const struct sherd_partition *partition;
    struct sherd_ballot ballot; /* above everything seen */
    bool ask_all;               /* hear every holder that answers, not only q */
    bool is_only_try; /* its transaction holds locks, and may go elsewhere: it waits for no queue */

    enum sherd_finisher_verdict verdict;
    uint32_t answered, failed;
    uint32_t full;                 /* those of `failed` that had no room for the promise */
    uint32_t denied;               /* those of `failed` that refused for lack of rights */
    bool met_damage;               /* a shard may come the next time (SHERD_ANSWER_DAMAGED) */
    struct sherd_ballot max;       /* highest ballot that a NACK named */
    struct sherd_ballot forgotten; /* highest epoch, and highest clock, of what may be forgotten */
    uint64_t map_version;          /* the newest map of a node that promised */
    struct sherd_answers answers;
    struct sherd_choice choice;
    uint64_t begun_us, due_us;
    uint64_t took_us; /* until q had promised, and it could choose */
};

/* A reader may forget ballots, and leave the key to a Finish; a Finish has nobody to leave it to.
 * So it needs room for all that the nodes of its key can hold: 9 KiB at 4+2, 48 KiB at most. */
static inline size_t sherd_finisher_room_bytes(const struct sherd_partition *p)
{
    return (size_t)sherd_code_width(p->k, p->m) * SHERD_ENTRIES_MAX * sizeof(struct sherd_seen);
}

/* Most operations never use that room: the owner lends it before it sends the first PROMISE, and
 * until DONE. A key never changes its code. */
static inline void sherd_finisher_lend(struct sherd_finisher *f, struct sherd_seen *room,
                                       size_t bytes)
{
    f->answers = sherd_answers_in(room, (uint16_t)(bytes / sizeof(*room)));
}

void sherd_finisher_start(struct sherd_finisher *f, const struct sherd_env *env,
                          struct sherd_effects *out);
void sherd_finisher_answer(struct sherd_finisher *f, uint8_t slot, const struct sherd_answer *a,
                           const struct sherd_env *env);
void sherd_finisher_gone(struct sherd_finisher *f, uint32_t slots, const struct sherd_env *env);
void sherd_finisher_timer(struct sherd_finisher *f, const struct sherd_env *env);

/* After CLEAN, PROPOSE or LOST: the highest ballot that was not passed over, zero if all were. What
 * lies between it and `ballot` never was and never will be complete. */
struct sherd_ballot sherd_finisher_kept(const struct sherd_finisher *f);

#endif
