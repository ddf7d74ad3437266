/* space.h - keeps users' values from filling the etcd on which the keeper depends.
 *
 * An etcd that reaches its quota refuses all writes until an operator steps in, and the keeper's
 * among them. So a value is written only while etcd has lately reported that less than a quarter of
 * its quota is in use. That includes the revisions which it has not compacted yet. An etcd that
 * does not report its quota is taken to have the default of 2 GiB. Deletes are always allowed.
 *
 * A member whose disk is full exits, and etcd does not report its free space. The members that
 * sherd sets up keep their data beside the servers' state_dir, so a server looks at those itself.
 */
#ifndef SHERD_SERVER_RAFT_SPACE_H
#define SHERD_SERVER_RAFT_SPACE_H

#include "server/etcd/status.h"

enum sherd_raft_space_verdict {
    SHERD_SPACE_FREE,
    SHERD_SPACE_FULL,
    SHERD_SPACE_PENDING, /* etcd has been asked; a later sherd_etcd_run() brings the answer */
    SHERD_SPACE_UNKNOWN, /* etcd has just failed to answer */
};

struct sherd_raft_space {
    struct sherd_etcd_status_call call;
    char neighbourhood[SHERD_CONF_PATH_BYTES_MAX + sizeof("/..")]; /* "": there is no state_dir */
    uint64_t asked_us, known_us, failed_us, refresh_us;
    bool is_asking, is_failing;
    const char *shortage; /* why there is no space, or nullptr */
};

/* It must stay where it is until `etcd` is closed. */
void sherd_raft_space_init(struct sherd_raft_space *space, struct sherd_etcd *etcd,
                           const char *state_dir);

/* Whether a value may be written now. It asks etcd as often as that takes, and not while idle. */
enum sherd_raft_space_verdict sherd_raft_space_check(struct sherd_raft_space *space,
                                                     uint64_t now_us);

/* Why no value could be written when etcd was last asked, or nullptr. */
const char *sherd_raft_space_problem(const struct sherd_raft_space *space);

bool sherd_raft_space_is_exhausted(const struct sherd_etcd_status *status);

#endif
