/* survey.h - asks etcd once a second how its members are, and whether Raft namespaces work.
 *
 * Only the configured URLs are asked, since the members may advertise others that are not meant for
 * this server. A member that none of them leads to is listed as "unknown". */
#ifndef SHERD_SERVER_RAFT_SURVEY_H
#define SHERD_SERVER_RAFT_SURVEY_H

#include "server/raft/keyspace.h"
#include "server/raft/space.h"

enum { SHERD_SURVEY_PROBLEM_SIZE = 256 };

struct sherd_raft_survey {
    struct sherd_etcd *etcd;
    struct sherd_raft_space *space;
    unsigned pending; /* requests */
    bool has_begun, tries_write;
    uint64_t due_us;
    json_t *list; /* etcd's last list of its members, or nullptr */
    char write_problem[SHERD_SURVEY_PROBLEM_SIZE];
    struct sherd_surveyed_url {
        struct sherd_raft_survey *survey;
        struct sherd_etcd_status_call call;
        struct sherd_etcd_status status; /* of its last answer */
        char problem[SHERD_SURVEY_PROBLEM_SIZE];
    } urls[SHERD_ETCD_MEMBERS_MAX];
};

/* It must stay where it is until `etcd` is closed, after which it is freed. */
void sherd_raft_survey_init(struct sherd_raft_survey *s, struct sherd_etcd *etcd,
                            struct sherd_raft_space *space);
void sherd_raft_survey_fini(struct sherd_raft_survey *s);

static inline bool sherd_raft_survey_is_due(const struct sherd_raft_survey *s, uint64_t now_us)
{
    return !s->has_begun && now_us >= s->due_us;
}

/* Begins a round, which must be due. It `tries_write` if there are Raft namespaces. */
void sherd_raft_survey_begin(struct sherd_raft_survey *s, uint64_t cluster, bool tries_write);

/* Returns the result of a round that has ended, once, and otherwise nullptr. It is the member
 * "etcd" of a node's statistics, and the caller's. */
json_t *sherd_raft_survey_take(struct sherd_raft_survey *s);

#endif
