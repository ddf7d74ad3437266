/* merge.h - the keys of an ordered namespace in the order of their bytes, each with what the voters
 * of its partition hold.
 *
 * It asks all nodes at once and merges their pages. It passes a range of keys only if, for each
 * partition that is not lost, enough voters have answered to tell that no key is missing there. A
 * merge belongs to one map. It never waits; its owner polls, and opens another if it fails. */
#ifndef SHERD_CLIENT_API_LIST_MERGE_H
#define SHERD_CLIENT_API_LIST_MERGE_H

#include "client/api/list/position.h"
#include "client/engine/listing.h"

struct sherd_merge;

struct sherd_merge_options {
    struct sherd_bytes prefix, delimiter;  /* borrowed */
    const struct sherd_position *position; /* borrowed; the owner moves it past each key */
    size_t count;                          /* items that the owner expects to take */
    uint16_t value_max;  /* as in a query; it is ignored if most shards would come in vain */
    uint32_t timeout_ms; /* of one page of one node */
    bool passes_slow;    /* does without slow nodes if the others suffice; else it fails */
};

enum sherd_merge_state {
    SHERD_MERGE_WAIT,
    SHERD_MERGE_KEY,
    SHERD_MERGE_END,
    SHERD_MERGE_STALE,    /* the engine has another map */
    SHERD_MERGE_FAILED,   /* too few voters have answered */
    SHERD_MERGE_DENIED,   /* ... and some have denied the request */
    SHERD_MERGE_BUILDING, /* ... and some are still building their index */
};

/* `ns` is of the engine's map. Returns 0 or -ENOMEM. */
int sherd_merge_open(struct sherd_engine *e, const struct sherd_namespace *ns,
                     const struct sherd_merge_options *options, struct sherd_merge **out);

/* NULL is allowed. */
void sherd_merge_close(struct sherd_merge *m);

/* After KEY, *out has the first key behind the position, with its hash and answers, until the next
 * call. There are no answers if none counts. Shards have not been checked, and count only for the
 * slots that are `pieces` of an answer. */
enum sherd_merge_state sherd_merge_next(struct sherd_merge *m, struct sherd_listed *out);

#endif
