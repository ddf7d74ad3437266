/* transaction.h - writes to many keys that take effect together or not at all, if nothing that was
 * read has changed (PROTOCOL 6).
 *
 * Pure: says which operations make a transaction. In each phase the owner runs the task of every
 * key that has one, all at once, tells what became of each, and goes on when all have ended:
 *
 *   PREPARING --> VALIDATING --> DECIDING --> APPLYING --> CLEARING --> DONE
 *       |              |            '-- not known --> RESOLVING --> APPLYING, or DONE
 *       '--------------'-- one failed --> APPLYING (ABORT) --> DONE
 *
 * PREPARING writes to each key what only the decision record can make count; nobody else can write
 * there from then on. VALIDATING asks whether the keys that were only read are as they were: so all
 * that was read was there at one moment, and whoever reads a written key waits for the decision
 * (optimistic validation: Kung and Robinson 1981; Silo, SOSP 2013). */
#ifndef SHERD_COORD_OPERATION_TRANSACTION_H
#define SHERD_COORD_OPERATION_TRANSACTION_H

#include "coord/operation/operation.h"

enum sherd_transaction_phase {
    SHERD_TRANSACTION_PREPARING,
    SHERD_TRANSACTION_VALIDATING,
    SHERD_TRANSACTION_DECIDING,
    SHERD_TRANSACTION_RESOLVING, /* nobody knows whether the decision was written: ask, and end it
                                  */
    SHERD_TRANSACTION_APPLYING,  /* from here on the outcome is known */
    SHERD_TRANSACTION_CLEARING,  /* all know it: the decision record goes */
    SHERD_TRANSACTION_DONE,
};

/* The first six are the owner's to fill in. */
struct sherd_transaction_key {
    bool reads, writes;
    bool deletes;             /* what it writes is a tombstone */
    bool is_cached;           /* its namespace makes room by itself */
    bool existed;             /* there was a value when it was read */
    struct sherd_ballot read; /* ... the version then, a tombstone's too; zero: there was nothing */

    struct sherd_ballot ballot;  /* of its write, which some node may hold; zero: there is none */
    uint32_t held;               /* slots that are known to hold it */
    struct sherd_ballot absence; /* what its last validation reported, if no node had an entry */
};

/* Zero it before the first begin. */
struct sherd_transaction {
    struct sherd_transaction_key *keys; /* the owner's, borrowed until DONE */
    uint16_t count;
    struct sherd_ballot id; /* clock and client of its ballots, which name the decision record, and
                               the epoch that this is written in */
    /* Of the decision record's partition, when this try began. */
    struct sherd_home home;
    bool had_older_epochs; /* open ones */

    uint8_t phase;
    uint8_t tries;
    uint16_t conflicts;         /* writes of this try that met a rival */
    uint16_t waiting;           /* tasks that have not ended */
    enum sherd_outcome outcome; /* once the phase is APPLYING or later */
    uint16_t failed_index;      /* the key that it failed for; count: none of them */
    bool again;                 /* it failed, but what it read may still be so: worth another try */
    bool failed, committed;
    uint8_t validations;  /* of this try */
    bool validates_again; /* an absent key may have had a value when this validation began */
    bool unresolved;      /* RESOLVING did not find out */
    bool untold;          /* some holder has not heard of the COMMIT */

    bool is_hurried; /* as begin was told */
    /* What the try before ended with. */
    enum sherd_outcome earlier_outcome;
    uint16_t earlier_failed_index;
};

/* What an operation is to do: the fields of struct sherd_operation of these names. Task `count` is
 * that of the decision record. */
struct sherd_transaction_task {
    const struct sherd_transaction_key *key; /* NULL: the decision record */
    uint8_t goal;
    bool is_provisional, promises_first, committed, frees_room;
    uint64_t own_clock, asker_clock;
    uint32_t own_epoch;
    struct sherd_home home;
    struct sherd_ballot expected;
    uint32_t held;

    struct sherd_ballot ballot; /* for the owner, to keep what it is to tell at the end */
};

/* Whether an operation may have ended so on a healthy cluster, only because its time was short. */
static inline bool sherd_transaction_may_lack_time(enum sherd_outcome outcome)
{
    return outcome == SHERD_NO_QUORUM || outcome == SHERD_TIMEOUT;
}

/* Begins, or tries again. `id`: the client, and a clock above all that was seen and used before.
 * `map`: the newest now, before anybody can have heard of the transaction; not kept. `home_index`:
 * the decision record's partition in it. `is_hurried`: little time is left for this try. */
void sherd_transaction_begin(struct sherd_transaction *t, struct sherd_ballot id,
                             const struct sherd_map *map, uint16_t home_index, bool is_hurried);

/* Whether there is a task in this phase. RESOLVING: the decision record's is to ask for what became
 * of it, with SHERD_ASK_END (decision.h). */
bool sherd_transaction_get_task(const struct sherd_transaction *t, uint16_t index,
                                struct sherd_transaction_task *out);

/* Before START. */
void sherd_transaction_fill_operation(const struct sherd_transaction_task *task,
                                      struct sherd_operation *op);

/* UPDATE, at COMPUTE: whether what is there now is what was read; else REFUSED, NOT_FOUND. */
static inline bool sherd_transaction_key_is_as_read(const struct sherd_transaction_key *key,
                                                    bool exists, struct sherd_ballot version)
{
    return exists == key->existed && (!exists || sherd_ballot_equal(version, key->read));
}

/* A task has ended. `ballot`: of a write, its attempt, if there was one; of a look, the version
 * found. */
void sherd_transaction_told(struct sherd_transaction *t, uint16_t index, enum sherd_outcome outcome,
                            struct sherd_ballot ballot, uint32_t held);

/* All tasks have ended: on to the next phase that has some, or DONE. */
void sherd_transaction_next(struct sherd_transaction *t);

/* Instead of the task of DECIDING, whose record cannot or must not be written: on to the next
 * phase, or DONE. This try ends as NO_QUORUM, and is worth another with another id. */
void sherd_transaction_leave_home(struct sherd_transaction *t);

/* The longest wait after so many tries: each time longer. Many `conflicts` tell of a crowd, which
 * only thins out if all wait longer; what they add keeps within a quarter of the time left. */
uint32_t sherd_transaction_backoff_max_us(unsigned tries, uint16_t conflicts, uint32_t left_ms);

#endif
