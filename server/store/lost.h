/* lost.h - which entries a store counts in sherd_store_stats.lost. */
#ifndef SHERD_SERVER_STORE_LOST_H
#define SHERD_SERVER_STORE_LOST_H

#include "coord/base/record.h"
#include "coord/map/decision.h"

/* Whether a committed entry with these flags marks a lost value, or a lost chunk of one.
 *
 * The marker of a transaction's decision record does not count. It must stay for good, because a
 * tombstone in its place would say that the transaction was aborted. The keys that waited for the
 * decision get markers of their own, and those count. */
static inline bool sherd_store_counts_as_lost(struct sherd_bytes key, unsigned meta_flags)
{
    struct sherd_ballot transaction;

    return (meta_flags & SHERD_META_LOST) != 0 && !sherd_decision_parse(key, &transaction);
}

#endif
