/* decision.h - the record that decides a transaction (PROTOCOL 6).
 *
 * A transaction is known by the clock and the client of its ballots; they also name its decision
 * record, a key of `default`, so whoever meets one of its writes finds it. What stands there says:
 *   a value: COMMITTED; it names the keys written
 *   a tombstone: ABORTED; or COMMITTED, and every holder of every key has heard of it
 *   nothing: not decided
 *
 * So whoever still meets an undecided write and finds a tombstone may conclude ABORTED; the
 * transaction's own client may not. */
#ifndef SHERD_COORD_MAP_DECISION_H
#define SHERD_COORD_MAP_DECISION_H

#include <sherd/base.h>
#include <stdbool.h>

#include "coord/base/ballot.h"
#include "coord/base/bytes.h"

enum {
    SHERD_DECISION_KEY_BYTES = 2 + 8 + 8,
    SHERD_DECIDE_WITHIN_MS = 2000,    /* then whoever meets the transaction ends it */
    SHERD_ABANDONED_AFTER_MS = 20000, /* ... and a sweep, where nobody does: a large one may need
                                         that long over a slow network */
};

/* How somebody asks what became of a transaction. */
enum sherd_asking {
    SHERD_ASK_ONLY,
    SHERD_ASK_END_OR_GIVE_WAY, /* if it is not decided, abort it; stop if a rival outbids that */
    SHERD_ASK_END,             /* its own client: abort it then, and outbid rivals in turn */
};

/* The key of the decision record of the transaction with such ballots. */
struct sherd_bytes sherd_decision_key(struct sherd_ballot b, uint8_t out[SHERD_DECISION_KEY_BYTES]);

/* Whether `key` is one of a decision record; then *out has the clock and the client. */
bool sherd_decision_parse(struct sherd_bytes key, struct sherd_ballot *out);

/* What a Finish of the decision record shuts out, so that it can no more be written: the ballots
 * below this clock. A whole millisecond, as for uploads (chunk.h). */
static inline uint64_t sherd_decision_shut_clock(struct sherd_ballot id)
{
    return (id.clock | UINT16_MAX) + 1;
}

/* True if `key` is the decision record of a transaction that began while the clocks were ahead, and
 * a ballot with this `clock` shuts it out. No epoch is known to be above that transaction, so nodes
 * accept such ballots although they are ahead. They block no key but this record. */
bool sherd_decision_is_shut_in_future(struct sherd_bytes key, uint64_t clock, uint64_t wall_ms);

/* What became of the transaction, from the outcome of a look at its record and the version found.
 * TIMEOUT: not decided. Only a tombstone says ABORTED. Where nothing is, the record may still come,
 * even after an attempt to end it: if that met a loss it wrote nothing, and the partition may have
 * begun anew. */
static inline enum sherd_outcome sherd_decision_seen(enum sherd_outcome look,
                                                     struct sherd_ballot version)
{
    return look == SHERD_NOT_FOUND && sherd_ballot_is_zero(version) ? SHERD_TIMEOUT : look;
}

/* Its value: each key, as nodes know it, after its size. */
static inline size_t sherd_decision_item_bytes(struct sherd_bytes key) { return 2 + key.size; }
static inline uint8_t *sherd_decision_put(uint8_t *at, struct sherd_bytes key)
{
    return sherd_bytes_put(sherd_bytes_put_u16(at, (uint16_t)key.size), key);
}

/* The next key; false: there is none, or this is no such value (then `in` is broken). */
bool sherd_decision_next(struct sherd_bytes_reader *in, struct sherd_bytes *key);

#endif
