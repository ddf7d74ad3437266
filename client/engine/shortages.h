/* shortages.h - remembers for which limit nodes have lately refused the writes of each namespace.
 *
 * FULL reaches the caller through uploads, transactions and shared writes, which carry only an
 * outcome. Its cause is a state of the namespace and not of one write, so it is kept here. */
#ifndef SHERD_CLIENT_ENGINE_SHORTAGES_H
#define SHERD_CLIENT_ENGINE_SHORTAGES_H

#include "coord/base/limits.h"
#include "coord/wire/message.h"

/* When a write was last refused for each limit, by the monotonic clock. 0: never. */
struct sherd_refused_writes {
    uint64_t by_quota_us, by_store_us;
};

/* Zero it first. Namespaces are at their places in the map. */
struct sherd_shortages {
    struct sherd_refused_writes namespaces[SHERD_NAMESPACES_MAX];
};

struct sherd_engine;
const struct sherd_shortages *sherd_engine_shortages(const struct sherd_engine *e);

static inline bool sherd_answer_lacks_space(const struct sherd_answer *a, bool is_to_prepare)
{
    /* To other requests, FULL says that the reply has no space. */
    return a->kind == SHERD_NACK && (a->reason == SHERD_REASON_STORE_FULL ||
                                     (a->reason == SHERD_REASON_FULL && is_to_prepare));
}

#endif
