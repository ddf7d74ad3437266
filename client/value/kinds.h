/* kinds.h - the kinds of operation that only the library and the servers use.
 *
 * They continue enum sherd_op_kind of sherd.h. The engine takes them, and sherd_submit() refuses
 * them. */
#ifndef SHERD_CLIENT_VALUE_KINDS_H
#define SHERD_CLIENT_VALUE_KINDS_H

#include <sherd/sherd.h>

#define SHERD_OP_INTERNAL(index) ((enum sherd_op_kind)(SHERD_OP_TAKE + 1 + (index)))

/* Decides what is undecided under the key. */
#define SHERD_OP_FINISH SHERD_OP_INTERNAL(0)
/* As FINISH, and gives every reachable holder its shard. FULL means that a write quorum has theirs,
 * and the others have no free space. */
#define SHERD_OP_REPAIR SHERD_OP_INTERNAL(1)
/* As REPAIR, but learners are left to their rebuild. */
#define SHERD_OP_REPAIR_VOTERS SHERD_OP_INTERNAL(2)

/* The `number` bytes in the chunks of the upload `large` become the value, as by SET, CAS or
 * REPLACE. `delta` is the client that has uploaded them, or 0 for this one. */
#define SHERD_OP_JOIN         SHERD_OP_INTERNAL(3)
#define SHERD_OP_JOIN_CAS     SHERD_OP_INTERNAL(4)
#define SHERD_OP_JOIN_REPLACE SHERD_OP_INTERNAL(5)
/* After this, no write with a ballot below the clock `large` takes effect. */
#define SHERD_OP_SHUT SHERD_OP_INTERNAL(6)

/* Lets a cache's nodes drop the parity of the version `expect`. */
#define SHERD_OP_SHED SHERD_OP_INTERNAL(7)
/* Deletes the version `expect` from a cache, even if it has expired. `number` is its size. */
#define SHERD_OP_EVICT SHERD_OP_INTERNAL(8)

/* The steps of a transaction. `context` points to a struct sherd_transaction_task. */
#define SHERD_OP_TXN_SET    SHERD_OP_INTERNAL(9)
#define SHERD_OP_TXN_DELETE SHERD_OP_INTERNAL(10)
/* A SHUT of a decision record by one who waits for it. It gives way to others who do the same. */
#define SHERD_OP_TXN_END SHERD_OP_INTERNAL(11)
/* A FINISH that a client has asked this server for. It ends a transaction as soon as a read would.
 */
#define SHERD_OP_SETTLE SHERD_OP_INTERNAL(12)

/* The steps of a fetch from an origin (server/origin/fetch.h). MARK writes a tombstone that is kept
 * until `expires_ms`. It ends with CONFLICT if there is a value, or such a tombstone already. */
#define SHERD_OP_MARK SHERD_OP_INTERNAL(13)
/* As CAS and JOIN_CAS, but `expect` may also be the version of a tombstone. */
#define SHERD_OP_FILL      SHERD_OP_INTERNAL(14)
#define SHERD_OP_JOIN_FILL SHERD_OP_INTERNAL(15)
/* Has the agent fetch the key from the origin again. It takes its turn among the key's writes. */
#define SHERD_OP_REFRESH SHERD_OP_INTERNAL(16)

/* The SET of a chunk whose value may turn out not to fit its cache (SHERD_UNSIZED). */
#define SHERD_OP_SET_UNSIZED SHERD_OP_INTERNAL(17)

static inline bool sherd_op_kind_is_public(enum sherd_op_kind kind)
{
    return (unsigned)kind < SHERD_OP_INTERNAL(0);
}

#endif
