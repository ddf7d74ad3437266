/* space.h - keeps users' values from filling the etcd on which the keeper depends.
 *
 * An etcd that reaches its quota refuses all writes until an operator steps in, and the keeper's
 * among them. So a value is written only while etcd has lately reported that less than a quarter of
 * its quota is in use. That includes the revisions which it has not compacted yet. An etcd that
 * does not report its quota is taken to have the default of 2 GiB. Deletes are always allowed. */
#ifndef SHERD_SERVER_RAFT_SPACE_H
#define SHERD_SERVER_RAFT_SPACE_H

#include "server/etcd/etcd.h"

enum sherd_raft_space_verdict {
    SHERD_SPACE_FREE,
    SHERD_SPACE_FULL,
    SHERD_SPACE_PENDING, /* etcd has been asked; a later sherd_etcd_run() brings the answer */
    SHERD_SPACE_UNKNOWN, /* etcd has just failed to answer */
};

/* Set `etcd`, and zero the rest. It must stay where it is until that is closed. */
struct sherd_raft_space {
    struct sherd_etcd *etcd;
    uint64_t asked_us, known_us, failed_us;
    bool is_asking, is_full, is_failing;
};

/* Whether a value may be written now. It asks etcd as often as that takes, and not while idle. */
enum sherd_raft_space_verdict sherd_raft_space_check(struct sherd_raft_space *space,
                                                     uint64_t now_us);

/* Whether a reply to "maintenance/status" leaves no space for users. */
bool sherd_raft_space_is_exhausted(const json_t *status);

#endif
