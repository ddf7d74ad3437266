/* raft.h - the bodies of a RAFT request and of its RESULT (docs/formats.md).
 *
 * A namespace with the strategy RAFT keeps its values in etcd, and any node carries out these
 * operations for a client. The request's key is the nodes' name for it (sherd_key_in()); that of a
 * LIST is the nodes' name for the prefix. Every operation on one key is linearizable, and a value
 * that has expired by the cluster's time counts as absent. A node tries a write at most once.
 *
 * The outcomes of a RESULT:
 *
 *   OK, NOT_FOUND, CONFLICT   as the operation and its condition say
 *   UNCERTAIN                 a write that may or may not take effect; it must not be sent again
 *   NO_QUORUM                 nothing changed: this node cannot reach etcd, or has too much to do.
 *                             Another node may be asked
 *   NO_NAMESPACE              this node's map has no such Raft namespace, perhaps not yet
 *   FULL, TOO_BIG             nothing changed: etcd has no space for users, or the namespace's
 *                             limit on a value is lower
 *   CLOCK                     nothing changed: a write that could replace any value has come so
 *                             late that its caller may have made a newer one. The client reads,
 *                             and sends it again on the condition that it names
 *   BAD_ARGUMENT, DAMAGED     the request, or what etcd holds under the key, is malformed
 *
 * A sender without the right gets a NACK with SHERD_REASON_DENIED instead. */
#ifndef SHERD_COORD_WIRE_RAFT_H
#define SHERD_COORD_WIRE_RAFT_H

#include "coord/wire/wire.h"

enum {
    SHERD_RAFT_VALUE_BYTES_MAX = 256 << 10, /* without its attributes */
    SHERD_RAFT_PAGE_KEYS_MAX = 256,
    SHERD_RAFT_ITEM_BYTES_MAX = 2 + SHERD_KEY_BYTES_MAX + 4,
    /* A version begins with the second of its write. No etcd makes a million revisions in a second.
     * If it did, versions would run ahead of the time, and still grow. */
    SHERD_RAFT_SECOND_SHIFT = 20,
};

/* The numbers of both enumerations are wire format. */
enum sherd_raft_operation {
    SHERD_RAFT_GET,
    SHERD_RAFT_STAT, /* a GET that leaves the value out, but not its attributes */
    SHERD_RAFT_LIST, /* a page of the keys with a prefix, in the order of the stores: by the hash of
                        the nodes' name for the key, then by its bytes */
    SHERD_RAFT_PUT,
    SHERD_RAFT_DELETE,
};

enum sherd_raft_condition {
    SHERD_RAFT_ALWAYS,
    SHERD_RAFT_IF_ABSENT,   /* only of a PUT; otherwise CONFLICT */
    SHERD_RAFT_IF_PRESENT,  /* otherwise NOT_FOUND */
    SHERD_RAFT_IF_REVISION, /* otherwise CONFLICT, or NOT_FOUND if there is no value */
};

/* Members that the operation does not use must be zero. */
struct sherd_raft_request {
    uint8_t operation, condition;
    uint32_t timeout_ms; /* the node does not begin it any later than this after its arrival */
    uint64_t sent_ms;    /* by the cluster's time */
    uint64_t revision;   /* IF_REVISION: from 1 to INT64_MAX */
    uint64_t expires_ms; /* PUT: by the cluster's time; 0: never */
    struct sherd_bytes attributes, value; /* PUT */
    struct sherd_bytes after;             /* LIST: it begins behind this key of the namespace ... */
    uint64_t from_hash;                   /* ... or, without one, at this hash */
};

struct sherd_raft_result {
    enum sherd_outcome outcome;
    /* Of the value that was read or written, or that a CONFLICT met. A DELETE has its revision. */
    uint64_t revision, expires_ms;
    uint32_t size;
    struct sherd_bytes attributes, value; /* GET, STAT; also after a CONFLICT of IF_REVISION */
    struct sherd_bytes items;             /* LIST; a page may be empty without being the last */
    struct sherd_bytes after; /* LIST: the last key that was looked at; empty at the end */
};

static inline bool sherd_raft_is_write(uint8_t operation) { return operation >= SHERD_RAFT_PUT; }

/* Whether the body of a request, which need not be well-formed, asks for a write. */
static inline bool sherd_raft_body_is_write(struct sherd_bytes body)
{
    return body.size > 0 && sherd_raft_is_write(*(const uint8_t *)body.data);
}

/* A value's version is the revision that wrote it (server/raft/job.h). */
static inline struct sherd_ballot sherd_raft_version(uint64_t revision)
{
    return (struct sherd_ballot){.clock = revision};
}

/* Returns 0 for a version that no Raft value can have. */
static inline uint64_t sherd_raft_revision(struct sherd_ballot version)
{
    bool is_revision = version.epoch == 0 && version.client == 0 && version.clock <= INT64_MAX;

    return is_revision ? version.clock : 0;
}

/* The encoders write exactly as many bytes as the `_bytes` functions say. The decoders return 0 or
 * -EBADMSG, and their results borrow from the body. */
size_t sherd_raft_request_bytes(const struct sherd_raft_request *r);
void sherd_raft_request_encode(const struct sherd_raft_request *r, uint8_t *out);
int sherd_raft_request_decode(struct sherd_bytes body, struct sherd_raft_request *out);

size_t sherd_raft_result_bytes(const struct sherd_raft_result *r);
void sherd_raft_result_encode(const struct sherd_raft_result *r, uint8_t *out);
int sherd_raft_result_decode(struct sherd_bytes body, struct sherd_raft_result *out);

/* An item is a key as it is within its namespace, and the size of its value. Returns 0 or -ENOBUFS.
 */
int sherd_raft_put_item(struct sherd_writer_buffer *out, struct sherd_bytes key, uint32_t size);

/* Takes the first item off *items. Returns false at the end. The items of a decoded result are
 * well-formed. */
bool sherd_raft_next_item(struct sherd_bytes *items, struct sherd_bytes *key, uint32_t *size);

#endif
