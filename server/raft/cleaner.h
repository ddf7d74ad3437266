/* cleaner.h - removes from etcd the values that have expired, and those of dropped namespaces.
 *
 * It goes through the metadata of each Raft namespace page by page, with one request at a time, and
 * rests between pages in proportion to the time that etcd took. Every deletion is safe to repeat
 * and to race with writers, so it does no harm if two servers clean for a while. */
#ifndef SHERD_SERVER_RAFT_CLEANER_H
#define SHERD_SERVER_RAFT_CLEANER_H

#include "coord/map/namespace.h"
#include "server/raft/keyspace.h"

/* What the node's map says. */
struct sherd_raft_view {
    uint64_t cluster, version; /* 0: there is no map */
    bool is_live;              /* so what it lacks is dropped for good */
    struct sherd_namespaces namespaces;
};

/* Set `etcd`, and zero the rest. It must stay where it is until that is closed. */
struct sherd_raft_cleaner {
    struct sherd_etcd *etcd;
    bool is_busy;
    uint64_t began_us, due_us;
    uint64_t now_ms;                      /* the cluster's time, as of this page */
    struct sherd_raft_keyspace space;     /* `ns` is where the pass stands; 0: at its start */
    struct sherd_raft_entry last;         /* of the page before; an empty key: `ns` is done */
    uint64_t cleared_version, cleared_us; /* when dropped namespaces were last removed */
};

static inline bool sherd_raft_cleaner_is_due(const struct sherd_raft_cleaner *c, uint64_t now_us)
{
    return !c->is_busy && now_us >= c->due_us;
}

/* Begins the next piece of work, which must be due. `now_ms` is the cluster's time. */
void sherd_raft_cleaner_step(struct sherd_raft_cleaner *c, const struct sherd_raft_view *view,
                             uint64_t now_ms);

#endif
