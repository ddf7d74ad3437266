/* met.h - what a client remembers of the undecided transactions that it has met (PROTOCOL 6).
 *
 * It outlasts operations: one with little time goes on where the one before it gave up. A
 * transaction is known by the clock and the client of its ballots. Times are monotonic.
 *
 * The client also remembers here that a node has refused it for lack of rights (PROTOCOL 5.4),
 * on which keys other clients take turns (3.5), and which nodes do not take its writes (3.1). */
#ifndef SHERD_COORD_OPERATION_MET_H
#define SHERD_COORD_OPERATION_MET_H

#include <stdbool.h>

#include "coord/base/ballot.h"

enum { SHERD_MET_MAX = 16, SHERD_MET_QUEUES = 64, SHERD_MET_REFUSALS = 16 };

/* A node has not taken a write. That says something of the writes that have the same first group of
 * members. */
struct sherd_shunned {
    uint16_t node, ns;
    bool is_of_reserve; /* the write might use the reserve */

    bool is_full;
    uint64_t until_us;
};

/* Zero it before first use. Where a function is given NULL, nothing is remembered. */
struct sherd_met {
    struct sherd_meeting {
        uint64_t clock, client, since_us;
        uint64_t away_until_us;
        uint32_t away_ms;  /* the limit that the last time away was drawn from; 0: there was none */
    } list[SHERD_MET_MAX]; /* the oldest makes room */
    uint8_t next;
    uint64_t denied_until_us;
    struct sherd_met_queue {
        uint64_t key_hash, until_us;
    } queues[SHERD_MET_QUEUES]; /* by hash; a key displaces another */
    struct sherd_shunned refusals[SHERD_MET_REFUSALS];
    uint64_t refusals_until_us; /* the latest of them */
};

/* When the client first met it; now, if it does not remember. */
uint64_t sherd_met_since(struct sherd_met *met, struct sherd_ballot id, uint64_t now_us);

/* The client was outbid in ending it, and leaves that to others for a while.
 *
 * All who wait for a transaction try to end it, and each PROMISE undoes the attempts of the others:
 * one gets through only while the rest keep still. Nobody knows how many they are, so the while is
 * longer each time (exponential backoff: Metcalfe and Boggs 1976). */
void sherd_met_stay_away(struct sherd_met *met, struct sherd_ballot id, uint64_t now_us,
                         uint64_t random);
bool sherd_met_is_away(struct sherd_met *met, struct sherd_ballot id, uint64_t now_us);

/* A refusal is remembered for half a minute, because the user's rights may change. */
void sherd_met_note_denial(struct sherd_met *met, uint64_t now_us);
bool sherd_met_was_denied(const struct sherd_met *met, uint64_t now_us);

/* A node has said that others are in the queue of this key. That is remembered for a moment. */
void sherd_met_note_queue(struct sherd_met *met, uint64_t key_hash, uint64_t now_us);
bool sherd_met_has_queue(const struct sherd_met *met, uint64_t key_hash, uint64_t now_us);

/* A refusal is remembered for a second. The second function returns nullptr if there is none. */
void sherd_met_note_refusal(struct sherd_met *met, struct sherd_shunned refusal, uint64_t now_us);
struct sherd_shunned *sherd_met_find_refusal(struct sherd_met *met, struct sherd_shunned like,
                                             uint64_t now_us);

static inline bool sherd_met_has_refusals(const struct sherd_met *met, uint64_t now_us)
{
    return met && now_us < met->refusals_until_us;
}

#endif
