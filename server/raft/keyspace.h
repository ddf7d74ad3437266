/* keyspace.h - how the values of Raft namespaces lie in etcd (docs/formats.md).
 *
 * A value has two keys, which every transaction writes or deletes together:
 *
 *     PREFIX/raft/CLUSTER-ID/NAMESPACE/m/HASH/KEY   its expiry, size and base (versions.h)
 *     PREFIX/raft/CLUSTER-ID/NAMESPACE/v/HASH/KEY   its bytes, then its attributes
 *
 * Listings and the search for expired values therefore read no values. The expiry comes first and
 * is big-endian, so etcd itself can compare it with the time inside a transaction.
 *
 * The builders follow the rules of server/etcd/kv.h. */
#ifndef SHERD_SERVER_RAFT_KEYSPACE_H
#define SHERD_SERVER_RAFT_KEYSPACE_H

#include <sherd/sherd.h>

#include "server/etcd/etcd.h"
#include "server/etcd/kv.h"

enum { SHERD_RAFT_NAME_BYTES_MAX = SHERD_ETCD_PREFIX_SIZE + 64 + SHERD_KEY_MAX };

struct sherd_raft_keyspace {
    const char *prefix; /* sherd_etcd_prefix() */
    uint64_t cluster;
    uint16_t ns;
};

/* The two keys of one value. They have the same size. */
struct sherd_raft_names {
    size_t size;
    char meta[SHERD_RAFT_NAME_BYTES_MAX], value[SHERD_RAFT_NAME_BYTES_MAX];
};

struct sherd_raft_meta {
    uint64_t revision;
    uint64_t base;       /* of its version; 0: the value is of a format without one */
    uint64_t expires_ms; /* 0: never */
    uint32_t size;
};

/* One key of a page. */
struct sherd_raft_entry {
    struct sherd_raft_meta meta;
    size_t key_size;
    uint8_t key[SHERD_KEY_MAX];
};

static inline bool sherd_raft_has_expired(const struct sherd_raft_meta *meta, uint64_t now_ms)
{
    return meta->expires_ms != 0 && meta->expires_ms <= now_ms;
}

/* `key` is as it is within its namespace, and has at most SHERD_KEY_MAX bytes. */
void sherd_raft_names_init(struct sherd_raft_names *names, const struct sherd_raft_keyspace *space,
                           struct sherd_bytes key);

/* Conditions of a transaction. Each is false if there is no value. */
json_t *sherd_raft_if_valid(const struct sherd_raft_names *names, uint64_t now_ms);
json_t *sherd_raft_if_expired(const struct sherd_raft_names *names, uint64_t now_ms);
json_t *sherd_raft_if_revision(const struct sherd_raft_names *names, uint64_t revision);

/* Arrays of two steps, first for the metadata and then for the bytes. */
json_t *sherd_raft_read_steps(const struct sherd_raft_names *names);
json_t *sherd_raft_delete_steps(const struct sherd_raft_names *names);
json_t *sherd_raft_put_steps(const struct sherd_raft_names *names, uint64_t expires_ms,
                             uint64_t base, struct sherd_bytes value,
                             struct sherd_bytes attributes);

/* The "kv/range" for the metadata of up to `limit` keys: those behind the key `after`, or if that
 * is empty, those from `from_hash` on. */
json_t *sherd_raft_page(const struct sherd_raft_keyspace *space, struct sherd_bytes after,
                        uint64_t from_hash, unsigned limit);

/* The step that deletes all namespaces from `space->ns` up to, but without, the number `end`. */
json_t *sherd_raft_clear_step(const struct sherd_raft_keyspace *space, uint16_t end);

/* Both read a key-value pair of metadata. They return 0, -EPROTO or -ENOMEM. */
int sherd_raft_meta_read(const json_t *pair, struct sherd_raft_meta *out);
int sherd_raft_entry_read(const struct sherd_raft_keyspace *space, const json_t *pair,
                          struct sherd_raft_entry *out);

#endif
