/* history.h - the proposals of Finishes that one node has lately accepted (PROTOCOL 3.6). Pure.
 *
 * An attempt that its own PREPAREs did not complete takes effect only if a Finish proposes it
 * again, and all its members accept that. A record forgets such a proposal with the next COMMIT, so
 * the node also notes it here, where the overtaken writer can ask for it with RECALL.
 *
 * The history is a ring in memory, shared by all keys. A write that nobody has to finish leaves
 * nothing in it. It covers only the life of the process, and the asker must allow for that. */
#ifndef SHERD_COORD_REPLICA_HISTORY_H
#define SHERD_COORD_REPLICA_HISTORY_H

#include "coord/replica/participant.h"

struct sherd_proposal {
    uint64_t key_hash;
    struct sherd_ballot ballot, version; /* both are zero if it was aborted */
    uint32_t left_out;
};

/* Set `ring` and `capacity`, and zero the rest. The ring need not be initialized. */
struct sherd_history {
    struct sherd_proposal *ring;
    size_t capacity;
    size_t count, next;
    uint64_t forgotten_clock; /* no version with a higher clock has lost a proposal from the ring */
};

/* Call it after each step of the participant whose change the store has taken. */
void sherd_history_note(struct sherd_history *h, const struct sherd_request *r,
                        const struct sherd_change *change);

/* Forgets everything. The owner must call it if the store has taken changes back. */
void sherd_history_clear(struct sherd_history *h);

/* Answers a RECALL. The owner fills in the same members as after sherd_participant_step(). */
void sherd_history_recall(const struct sherd_history *h, const struct sherd_request *r,
                          const struct sherd_record *record, struct sherd_ballot floor,
                          struct sherd_answer *answer);

#endif
