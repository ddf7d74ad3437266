/* operation.h - one operation on one key, from the caller's wish to its outcome.
 *
 * Pure: the parent of writer, reader and finisher; decides which runs next, retries what is proved
 * dead, waits, and says at the deadline what is known. The client's engine owns operations in real
 * life, the simulator in tests; both carry out the same effects. PROTOCOL 3, 4, 5.
 *
 *   GET, LOOK     READING --> [PROMISING --> PROPOSING] --> answer
 *   SET           WRITING --> answer;  proved dead: WRITING again;  exposed: PROMISING ...
 *   UPDATE        READING --> COMPUTING --> WRITING with expect --> answer;  refused: READING again
 *                 (of a known version: COMPUTING first)
 *   FINISH        READING --> [PROMISING --> PROPOSING] --> done
 *   REPAIR        as FINISH, then INSERTING into every holder that lacks the value. A dense one is
 *                 proposed again under the namespace's code, once all its voters are there
 *                 (DAMAGED: all were heard, and their shards do not give its checksum)
 *   SHED          READING --> INSERTING, which sends SHED to the holders of parity --> done
 *   APPLY         sends ABORT to all holders, or COMMIT, which they answer (INSERTING) --> done
 *
 * On a contended key an operation goes through QUEUEING before it reads, writes or promises. A
 * writer whose Finish finds a newer value goes to RECALLING, and from there to its answer or a new
 * attempt.
 *
 * Whoever meets a transaction's write that may count goes to RESOLVING, and then to where it was
 * (PROTOCOL 6).
 *
 * A list of effects never has messages of two rounds that want answers: between two attempts the
 * operation waits (at least until the next timer).
 *
 * What a write may say: OK only when all members of an attempt accepted it; NO_QUORUM, FULL,
 * CONFLICT or DENIED only when every attempt is proved dead; else UNCERTAIN. After a Finish that
 * chose a ballot below the attempt's and buried it, the attempt is dead too: had anybody finished
 * it before, what was chosen would be higher; after the proposal is complete nobody can any more.
 * The same is proved when what stands is of an older version than the attempt, under a higher
 * ballot: then another Finish, above the attempt, has passed it over. */
#ifndef SHERD_COORD_OPERATION_OPERATION_H
#define SHERD_COORD_OPERATION_OPERATION_H

#include "coord/operation/finisher.h"
#include "coord/operation/reader.h"
#include "coord/operation/writer.h"

enum sherd_goal {
    SHERD_GOAL_GET,    /* the value */
    SHERD_GOAL_LOOK,   /* what is known of it beside its bytes */
    SHERD_GOAL_SET,    /* a new value, or a tombstone, whatever was there */
    SHERD_GOAL_UPDATE, /* a new value that depends on the current one: compare-and-set and the rest
                        */
    SHERD_GOAL_FINISH, /* decide what is undecided */
    SHERD_GOAL_REPAIR, /* ... and give every holder its shard. FULL: enough voters have theirs,
                          committed, and the others have no room; or it is still dense */
    SHERD_GOAL_SHED,   /* let go the parity shards of what all hold (PROTOCOL 8); else CONFLICT */
    SHERD_GOAL_APPLY,  /* tell all holders what became of a transaction (PROTOCOL 6) */
};

/* What servers do of themselves: no user waits for it, and all holders are heard. */
static inline bool sherd_goal_is_upkeep(uint8_t goal)
{
    return goal == SHERD_GOAL_FINISH || goal == SHERD_GOAL_REPAIR || goal == SHERD_GOAL_SHED;
}

enum sherd_phase {
    SHERD_PHASE_IDLE,
    SHERD_PHASE_WAITING, /* until due_us, then `resume` */
    SHERD_PHASE_READING,
    SHERD_PHASE_DECODING,
    SHERD_PHASE_COMPUTING,
    SHERD_PHASE_WRITING,
    SHERD_PHASE_PROMISING,
    SHERD_PHASE_ENCODING, /* of the old value, for PROPOSING or INSERTING */
    SHERD_PHASE_PROPOSING,
    SHERD_PHASE_INSERTING,
    SHERD_PHASE_RESOLVING,
    SHERD_PHASE_QUEUEING, /* until its turn comes, then `resume` */
    SHERD_PHASE_RECALLING,
    SHERD_PHASE_DONE,
};

enum sherd_event_kind {
    SHERD_EVENT_START,
    SHERD_EVENT_ANSWER, /* from `slot` */
    SHERD_EVENT_UNSENT, /* requests to `slots` never left this process */
    SHERD_EVENT_GONE,   /* the connections to `slots` are lost: no answer will come */
    SHERD_EVENT_TIMER,  /* due_us has come */
    SHERD_EVENT_ENCODED,
    SHERD_EVENT_DECODED,
    SHERD_EVENT_CORRUPT,  /* the pieces do not give a value with the right checksum */
    SHERD_EVENT_COMPUTED, /* operation.meta describes the new value */
    SHERD_EVENT_REFUSED,  /* no new value: the outcome is `outcome` */
    SHERD_EVENT_MAP,      /* env.map is newer than before */
    SHERD_EVENT_RESOLVED, /* of the transaction: `outcome` OK: COMMITTED, NOT_FOUND: ABORTED, LOST:
                             nobody will ever know; other: not decided yet */
};

struct sherd_event {
    uint8_t kind;
    uint8_t slot;
    enum sherd_outcome outcome;
    uint32_t slots;
    const struct sherd_answer *answer;
};

enum sherd_op_place_state {
    SHERD_PLACE_NONE,
    SHERD_PLACE_WAITING,
    SHERD_PLACE_HAS_TURN,
    SHERD_PLACE_GIVEN_UP, /* the queue has failed this operation, which does not join it again */
};

/* An operation's place in the queue of its key (queue.c). */
struct sherd_op_place {
    uint8_t state;
    uint8_t slot;   /* whose node keeps the queue ... */
    uint32_t epoch; /* ... in this epoch */
    bool shares;
    uint64_t client;
    uint64_t wait_ms, until_us;
};

/* What the nodes' histories say of an overtaken attempt (recall.c). */
struct sherd_recall {
    struct sherd_answers proposals; /* in the finisher's room */
    uint32_t awaited;
    uint32_t whole; /* slots that have named all the proposals which they ever accept */
};

struct sherd_operation {
    /* Filled in by the owner before START. */
    uint8_t goal;
    bool want_value;   /* UPDATE: the current bytes are needed to compute the new ones */
    bool keeps_chunks; /* ... of a LARGE value its attributes will do; else it is TOO_BIG */
    bool ask_all;      /* LOOK: hear every holder that answers (explain) */
    bool only_voters;  /* REPAIR: learners get nothing, but what a Finish proposes */
    bool is_unnoticed; /* a server asks: its reads do not keep a value in a cache */
    bool is_unsized;   /* SET of a chunk: with SHERD_UNSIZED */
    bool is_asked;   /* FINISH: a client waits for it, so a transaction has no more time than with a
                        read */
    bool verifies_whole; /* GET: its first round checks no single shard */
    bool ack_quorum; /* a set may be LENIENT, and is answered as soon as it is complete */
    uint64_t tag;    /* request ids are tag | round; the low 16 bits of it are 0, the rest is not */
    struct sherd_bytes key; /* borrowed until DONE */
    uint64_t key_hash;
    uint64_t deadline_us;
    struct sherd_meta meta; /* SET: of the new value; UPDATE: at COMPUTED */
    /* For values in chunks (PROTOCOL 8); clocks of ballots, 0: not asked for. */
    uint64_t before_clock; /* SET, UPDATE: no attempt has a ballot from here on */
    uint64_t shut_clock;   /* FINISH: afterwards, no attempt below this takes effect any more */
    /* SHED; UPDATE without want_value: the version that is meant, which must be a value. Zero: read
     * first. One of the present epoch is not read before an UPDATE: a round less. */
    struct sherd_ballot expected;
    /* For transactions (transaction.h); 0 or false elsewhere. */
    uint64_t own_clock;   /* SET, UPDATE: of the only attempt. If that fails: CONFLICT, for lack of
                             nodes NO_QUORUM, of its `home` LOST; and `attempt` is not zero */
    uint32_t own_epoch;   /* SET: ... which is made in this epoch or never */
    bool guesses_absent;  /* UPDATE without `expected`: the first attempt needs no read */
    bool promises_first;  /* with own_clock: ... after a PROMISE that finds what is expected */
    uint64_t asker_clock; /* of the transaction that asks: it does not wait for an older one */
    bool is_provisional;  /* SET, UPDATE: PREPARE only: its transaction is decided elsewhere */
    struct sherd_home home; /* ... there */
    bool frees_room;        /* SET of a decision record: its transaction only deletes */
    bool gives_way; /* FINISH of a decision record, with shut_clock, by one of many who wait:
                       OK if anything is complete there, CONFLICT if it is outbid, but
                       NO_QUORUM if it had heard no write quorum either */
    bool committed; /* APPLY: what became of the write with the ballot `expected`, which the
                       slots in `held` are known to hold */

    /* For the owner to read. */
    uint64_t due_us;            /* step with TIMER then */
    enum sherd_outcome outcome; /* at ANSWER */
    struct sherd_ballot
        version;                 /* GET, LOOK, COMPUTE: of the current value (zero: none);
                                    after a write: of the new one; ENCODE_OLD, DECODE: of the pieces */
    struct sherd_meta found;     /* GET, LOOK, COMPUTE, ENCODE_OLD, DECODE: of that version */
    bool exists;                 /* COMPUTE: there is a current value */
    uint64_t attempt_us;         /* when the last own attempt began */
    uint32_t held;               /* after a write: slots that are known to hold it */
    struct sherd_ballot blocker; /* RESOLVE: the transaction that is in the way ... */
    uint8_t asking;              /* ... enum sherd_asking: it is ended if it has had its time */
    uint8_t cut_k;               /* ENCODE_NEW, ENCODE_OLD: the data shards to be made */
    bool shards_are_old;         /* PREPARE and INSERT carry what ENCODE_OLD made */
    const struct sherd_map *map; /* bound to; NULL before START */
    const struct sherd_partition *partition;

    /* The machine's own. */
    uint8_t phase, resume;
    uint8_t k, m;                  /* the code under which it began; 0: it has met none */
    uint16_t round, prepare_round; /* they differ once a writer's ABORT is out */
    uint16_t pause_ms;             /* the last one under this map; 0: none */
    bool is_room_coming;           /* a node that refused for lack of space is making some */
    uint8_t attempts, damaged_attempts, quick_retries, possible_reads, overtaken_reads,
        corrupt_reads, retries_in_turn;
    bool alive;   /* an own attempt may still take effect */
    bool unread;  /* what is to be replaced is `expected`, and was not read */
    uint8_t encoded_k; /* with which ENCODE_NEW was done for this meta; 0: it was not */
    bool answered;
    bool was_outvoted;   /* the own attempt never was complete under its own ballot */
    bool is_contended;   /* other clients compete for the key, so it takes turns with them */
    bool promise_write;  /* the PROMISE is for an own write, which is made if it finds `expect` */
    bool must_finish;    /* a conditional PREPARE met something that a read does not show */
    bool heard_quorum;   /* some read round heard r voters */
    bool missed_shards;  /* the pieces' round did not hear a holder, or met damage */
    bool asked_map;      /* whether a newer one takes the loss of the partition back */
    bool was_denied;     /* some node has refused one of its requests for lack of rights */
    bool crowded;        /* some node has no room left for what is proposed to finish */
    bool recodes;        /* REPAIR: a Finish was begun, as the value is dense or no longer lost */
    bool revives;        /* ... and proposes the value that was lost */
    bool is_recoding;    /* ... and the present proposal has no other reason */
    uint64_t blocked_us; /* since when `blocker` is */
    struct sherd_ballot lost_transaction; /* whose decision is lost: so is what it wrote */
    uint64_t resolve_version;             /* of the map when `blocker` was last asked about */
    uint32_t expect_epoch;                /* in which `expect` was read */
    struct sherd_ballot expect, attempt, bury, above;
    struct sherd_ballot shown; /* highest entry that a read showed, or `shut_clock`: to be buried */
    struct sherd_ballot chosen; /* ballot that the last Finish chose */
    struct sherd_ballot commit_ballot;
    uint32_t commit_mask;
    uint32_t blank; /* with `must_finish`: slots where the last read did not find what it chose */
    uint32_t inserting, insert_failed;
    uint32_t insert_full; /* of those that failed: for want of room */
    uint64_t abort_at_us, phase_due_us;
    struct sherd_op_place place;
    struct sherd_recall recall;
    struct sherd_reader reader;
    struct sherd_finisher finisher;
    struct sherd_writer writer;
};

/* As good as zeroing it, which takes several times as long. */
void sherd_operation_clear(struct sherd_operation *op);

/* Effects are valid until the next step. After DONE the operation may be reused from scratch. */
void sherd_operation_step(struct sherd_operation *op, const struct sherd_env *env,
                          const struct sherd_event *event, struct sherd_effects *out);

/* The request of a SEND effect, which is then addressed to one slot after the other. PREPARE and
 * INSERT of a value that is not empty still lack crc and shard: the owner's, of its new or old
 * shards (`shards_are_old`). */
void sherd_operation_request(const struct sherd_operation *op, const struct sherd_effect *effect,
                             struct sherd_request *out);

static inline void sherd_operation_address(const struct sherd_effect *effect, uint8_t slot,
                                           struct sherd_request *r)
{
    r->slot = slot;
    r->flags &= (uint16_t)~SHERD_WITH_SHARD;
    if (sherd_slots_has(effect->with_shard, slot)) r->flags |= SHERD_WITH_SHARD;
}

/* Whether requests of this kind carry a shard now (not for tombstones). */
bool sherd_operation_has_shard(const struct sherd_operation *op, enum sherd_message_kind message);

#endif
