/* writer.h - one attempt to write one key: the coordinator's side of two-phase commit.
 *
 * Pure. The parent (operation.h) fills the attempt in, starts it, reports what happened, and looks
 * at the verdict; machines never call each other. Effects go to the shared list. PROTOCOL 3.
 *
 *     PREPARING --all members ACK--> SETTLING --all others too, or late--> COMPLETE
 *         |                                                   (+ COMMIT to all)
 *         '--a member refuses, or is late-------------> ABORTING --too few hold it--> DEAD
 *                                          (+ ABORT to all)  |--exposed---------> EXPOSED
 *                                                            '--no proof--------> EXPOSED
 */
#ifndef SHERD_COORD_OPERATION_WRITER_H
#define SHERD_COORD_OPERATION_WRITER_H

#include "coord/base/quorum.h"
#include "coord/operation/effects.h"

enum sherd_writer_state {
    SHERD_WRITER_PREPARING,
    SHERD_WRITER_SETTLING, /* complete; the ACKs of learners, or of a LENIENT write, may still come
                            */
    SHERD_WRITER_ABORTING,
    SHERD_WRITER_DONE,
};

enum sherd_writer_verdict {
    SHERD_WRITER_RUNNING,
    SHERD_WRITER_COMPLETE, /* readers may return it; COMMIT was sent. Provisional: enough hold it
                              for its transaction to be decided */
    SHERD_WRITER_DEAD, /* nobody can ever rebuild it: a new attempt is safe. Provisional: some may
                          still hold it, but it can never count */
    SHERD_WRITER_EXPOSED, /* somebody may be finishing it, or it cannot be proved dead: Finish */
};

struct sherd_writer {
    /* The attempt: filled in by the parent. */
    struct sherd_ballot ballot, version, expect;
    struct sherd_meta meta; /* it names the members */
    bool conditional;       /* PREPARE with expect */
    bool finishes;       /* the proposal of a Finish; `expect` is the ballot that it chose */
    bool from_reserve;   /* a delete or a Finish */
    bool is_provisional; /* of a transaction: PREPARE is all */
    uint8_t least;       /* members that any attempt needs */
    uint8_t min_shards;  /* of `counted` that must ACK */
    struct sherd_quorum quorum;
    uint32_t voters, holders, counted; /* of the epoch */
    uint64_t abort_at_us; /* 3/4 of the operation's deadline; of a Finish: soon, since it can be
                             repeated. Voters that are only behind put a Finish's off */

    enum sherd_writer_state state;
    enum sherd_writer_verdict verdict;
    uint32_t members;
    uint8_t need;            /* of the members, for it to be complete */
    uint32_t acked;          /* hold it */
    uint32_t refusing;       /* cannot ACK any more: NACK, STALE, left out, not sent, gone */
    uint32_t dead;           /* proved never to hold it, or to hold it no more */
    uint32_t abort_stale;    /* answered STALE to the ABORT: proves nothing */
    uint32_t contested;      /* refused for another writer, or for a newer epoch */
    /* Why others have not taken it. Those that are left out keep their bit from earlier attempts.
     */
    uint32_t stale;          /* answered STALE to the PREPARE */
    uint32_t full, ahead;    /* refused for want of room, for their clock */
    uint32_t busy, unpaid;   /* of `full`: they are making room; they want credit instead */
    uint32_t failing;        /* of `full`: their disks have failed */
    uint32_t damaged;        /* refused a shard that came damaged */
    uint32_t denied;         /* refused for lack of rights */
    uint32_t crowded;        /* refused an own attempt for too many undecided entries */
    uint32_t silent;         /* were gone, or did not answer in time */
    uint8_t setbacks; /* attempts in a row before this that met `stale`, `damaged` or `busy` */
    bool awaits_stragglers;  /* `due_us` is the end of that wait */
    bool outvoted;           /* ABORTING: it never was complete, because members refused it */
    bool is_home_lost;       /* some node said so */
    uint8_t reason;          /* of the most telling NACK: enum sherd_reason */
    struct sherd_ballot max; /* highest ballot that a NACK named */
    uint64_t due_us;
};

/* After the parent filled the attempt in: PREPARE to its members and to the learners. It reads who
 * refused the last attempt: zero it before the first. */
void sherd_writer_start(struct sherd_writer *w, const struct sherd_env *env,
                        struct sherd_effects *out);

/* An answer to what was sent last: the PREPARE or the ABORT. */
void sherd_writer_answer(struct sherd_writer *w, uint8_t slot, const struct sherd_answer *a,
                         const struct sherd_env *env, struct sherd_effects *out);

/* An answer to the PREPARE that comes only after the ABORT was sent. */
void sherd_writer_late(struct sherd_writer *w, uint8_t slot, const struct sherd_answer *a);

/* `slots` will not answer the current round. `unsent`: the request never left this process. */
void sherd_writer_gone(struct sherd_writer *w, uint32_t slots, bool unsent,
                       const struct sherd_env *env, struct sherd_effects *out);

void sherd_writer_timer(struct sherd_writer *w, const struct sherd_env *env,
                        struct sherd_effects *out);

/* Forgets why voters have refused, because their slots have other holders now. */
void sherd_writer_forget_refusals(struct sherd_writer *w, uint32_t slots);

/* Whether nobody can have found it complete: enough members never held it, or held it unseen. */
bool sherd_writer_is_outvoted(const struct sherd_writer *w);

/* Whether those that are still silent at `due_us` have missed the straggler deadline. */
static inline bool sherd_writer_awaits_stragglers(const struct sherd_writer *w)
{
    return w->state == SHERD_WRITER_SETTLING ||
           (w->state == SHERD_WRITER_PREPARING && w->awaits_stragglers);
}

/* The slots that have answered this attempt with STALE. */
static inline uint32_t sherd_writer_met_stale(const struct sherd_writer *w)
{
    return (w->stale & ~w->meta.left_out) | w->abort_stale;
}

/* Whether the value is complete already, though the machine still waits for the last ACKs. */
static inline bool sherd_writer_is_complete(const struct sherd_writer *w)
{
    return w->state == SHERD_WRITER_SETTLING || w->verdict == SHERD_WRITER_COMPLETE;
}

#endif
