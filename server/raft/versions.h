/* versions.h - the versions of Raft values, which never repeat, even if etcd's revisions do.
 *
 * Revisions go back when etcd is restored from a snapshot or loses its data, and nothing in etcd
 * shows that. So a version is made of the time: a record in etcd names a second, and a write gets
 * that second, shifted left by 20 bits, plus the revisions since the record was written. Each write
 * has the record as a condition, and a server first moves the record on if its second has passed.
 * No restore is over within that second, so the first write after one is in a later second. */
#ifndef SHERD_SERVER_RAFT_VERSIONS_H
#define SHERD_SERVER_RAFT_VERSIONS_H

#include "server/raft/keyspace.h"

struct sherd_raft_second {
    uint64_t second;
    int64_t revision; /* of the record; 0: there is none */
};

/* What a server knows of the record. All zero is a valid start. */
struct sherd_raft_versions {
    struct sherd_raft_second record;
    uint64_t highest; /* version that it has seen; it outlasts a restore */
};

/* What is added to the revision of a write under this record to give its version. */
uint64_t sherd_raft_second_base(struct sherd_raft_second record);

/* Whether the record must be moved on before a write. */
bool sherd_raft_versions_are_stale(const struct sherd_raft_versions *v, uint64_t now_ms);

/* The second that it is moved on to. */
uint64_t sherd_raft_versions_next(const struct sherd_raft_versions *v, uint64_t now_ms);

/* Notes that etcd had this record at that revision. */
void sherd_raft_versions_note(struct sherd_raft_versions *v, struct sherd_raft_second record,
                              int64_t revision);

/* A transaction that takes the step if etcd still has this record, and otherwise reads the record.
 */
json_t *sherd_raft_second_guard(const struct sherd_raft_keyspace *space,
                                struct sherd_raft_second record, json_t *step);

json_t *sherd_raft_second_put_step(const struct sherd_raft_keyspace *space, uint64_t second);

/* Reads the reply to a guard that has failed. 0, -EPROTO or -ENOMEM. */
[[nodiscard]] int sherd_raft_second_read(const json_t *reply, struct sherd_raft_second *out);

#endif
