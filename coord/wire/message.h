/* message.h - requests to a node and its answers, decoded. Their bytes: wire.h. */
#ifndef SHERD_COORD_WIRE_MESSAGE_H
#define SHERD_COORD_WIRE_MESSAGE_H

#include <sherd/base.h>

#include "coord/base/record.h"

/* The numbers are wire format: append only. */
enum sherd_message_kind {
    /* to one key */
    SHERD_PREPARE = 1,
    SHERD_PROMISE = 2,
    SHERD_READ = 3,
    SHERD_COMMIT = 4,
    SHERD_ABORT = 5,
    SHERD_LEASE = 6,    /* body: a lease on the chunks of a large value, or a question (lease.h) */
    SHERD_UPLOADED = 7, /* body: an upload that has ended (upload_news.h); answer ACK */
    SHERD_INSERT = 9,   /* put a rebuilt shard beneath whatever newer undecided writes are here */
    SHERD_SHED = 11,    /* a parity shard of a cache may go, if there is little room (PROTOCOL 8) */
    SHERD_DISCARD = 12, /* a learner drops its entry `ballot` of an older epoch, or all such entries
                           if that is zero (retained.h) */
    SHERD_SETTLE = 13,  /* the node is to finish the key, which the sender may not (PROTOCOL 5.4) */
    SHERD_RECALL = 15,  /* which proposals of the version `ballot` were accepted (PROTOCOL 3.6) */
    /* to one partition */
    SHERD_LIST = 10, /* a page of keys; answer SHERD_PAGE */
    SHERD_CONFIRM =
        14, /* store the tombstones in `body`; answer SHERD_PAGE (coord/replica/collect.h) */
    SHERD_FORGET = 8, /* drop them, since every voter has confirmed them; answer ACK */
    /* to a node */
    SHERD_PING = 16,      /* answer PONG */
    SHERD_GET_MAP = 17,   /* answer MAP with the newest map */
    SHERD_SEAL = 18,      /* body: a map; answer SEALED */
    SHERD_LIVE = 19,      /* map_version is live; answer SEALED */
    SHERD_STATS = 20,     /* answer STATS_ARE: a JSON text */
    SHERD_RECOVER = 21,   /* look through all partitions now; answer ACK */
    SHERD_RESERVE = 22,   /* credit for a large message; it comes in an envelope, later */
    SHERD_GET_USERS = 23, /* answer USERS, with a roster unless its digest is `since` */
    /* to the keeper */
    SHERD_HEARTBEAT = 24, /* body: struct sherd_report; answer HEARD or NACK; maps are pushed */
    SHERD_ACCEPT_LOSS = 25,
    SHERD_NAMESPACE = 26, /* body: struct sherd_namespace_change; answer SEALED or NACK */
    SHERD_STARTING = 27,  /* a node opens its store; no answer (docs/formats.md) */
    SHERD_SET_USER = 28,  /* body: a roster of one user; answer USERS, with its record, or NACK */
    /* to a node */
    SHERD_USAGE = 29,       /* body: what a client has done (usage.h); it wants no answer */
    SHERD_FIND_KEEPER = 30, /* answer RESULT: where the keeper is, or an empty body */
    /* Wait up to `since` ms for a turn on the key, or leave its queue if that is 0 (PROTOCOL 3.5).
     * `ballot` names the operation. The answer is an ACK when the turn has come, or a NACK. */
    SHERD_QUEUE = 31,
    SHERD_RAFT = 48, /* body: an operation on a key that etcd holds; answer RESULT */
    /* to the keeper */
    SHERD_CONFIGURE = 49, /* body: a change of a setting; answer SEALED or NACK */
    SHERD_MIGRATE = 50,   /* move the keeper's state to etcd; answer RESULT: why not, or nothing */
    SHERD_NODE = 51,      /* body: a change of the membership; answer RESULT or NACK */
    SHERD_REBALANCE = 52, /* body: pause or resume the planned moves; answer SEALED or NACK */
    /* to a node */
    SHERD_MIRROR = 53,       /* body: a step of the copy of a slot that moves; answer RESULT */
    SHERD_PAUSE = 54,        /* body: a step of a backup (pause.h); answer RESULT, ACK or NACK */
    SHERD_LIST_ORDERED = 55, /* body: ordered.h; answer RESULT */
    SHERD_ORIGIN = 56,       /* body: an operation that needs the key's origin; answer RESULT */
    SHERD_CONTEXT = 57,      /* body: which samples of its host's load; answer RESULT */
    /* to the keeper */
    SHERD_POOL = 58, /* body: a change of a pool; answer RESULT or NACK */
    /* to a node */
    SHERD_METER = 59, /* body: budgets for the tenants; answer RESULT, with the node's readings */
    /* to the keeper */
    SHERD_ACCOUNT = 60, /* body: a command or question for the accountant; answer RESULT */
    /* to the own node */
    SHERD_RELEASE =
        160, /* drop what is retained of the partition `since` (retained.h); answer ACK */
    /* answers */
    SHERD_ACK = 32,
    SHERD_NACK = 33,
    SHERD_PROMISED = 34,
    SHERD_STATE = 35,
    SHERD_ABORTED = 36,
    SHERD_STALE = 37,
    SHERD_PAGE = 38,
    SHERD_PONG = 39, /* with the wall clock of a node (cluster_time.h) */
    SHERD_MAP = 40,
    SHERD_SEALED = 41,
    SHERD_STATS_ARE = 42,
    SHERD_HEARD = 43, /* with the highest serial heard of the store (PROTOCOL 7.13) */
    SHERD_USERS = 44,
    SHERD_RESULT = 45, /* with a body whose form depends on the request */
    /* The proposals, as entries without metadata; END if none is missing. Nothing below `max` is
     * accepted any more. */
    SHERD_RECALLED = 46,
};

/* Further requests take numbers from these two ranges. All of a range have the same fields, so a
 * node that does not know one can still read it, and answer that it does not. */
enum {
    SHERD_KEY_KINDS = 64,   /* with an epoch, a key, a ballot, `since` and a body */
    SHERD_NODE_KINDS = 160, /* to a node or the keeper: with an epoch, `since` and a body */
};

/* Requests to a key or a partition. */
static inline bool sherd_message_is_for_keys(unsigned kind)
{
    return kind < SHERD_PING || (kind >= SHERD_KEY_KINDS && kind < SHERD_NODE_KINDS);
}

enum sherd_request_flags {
    SHERD_WITH_SHARD = 1, /* READ, PROMISE, LIST: send the shards too */
    SHERD_WITH_EXPECT =
        2, /* PREPARE: `expect` is set; with ONE_SHOT, to the highest ballot not passed over */
    SHERD_FROM_RESERVE = 4, /* a delete, a Finish, a repair: sherd_request_may_use_reserve() */
    SHERD_COMMITTED = 8,    /* INSERT: the entry is known to be complete */
    SHERD_ONE_SHOT = 16,    /* PREPARE of a Finish: exempt from the undecided limit */
    SHERD_OUTVOTED = 32,    /* ABORT: so many voters refused it that it never was complete */
    SHERD_UNNOTICED =
        64,             /* READ: no user asks, so the value gets no warmer (server/cache/evict.h) */
    SHERD_UNREAD = 128, /* PREPARE with `expect`: the sender knows that version and did not read it
                           now: it must be the newest here, and a value. Zero: there is no entry */
    /* PREPARE with `expect`, and the PROMISE before an own write: the key was read as without a
     * value. The bit is an ABORT's. */
    SHERD_READ_ABSENT = SHERD_OUTVOTED,
    /* READ: the node checks its shards against their CRCs first; on a disk not with UNNOTICED. The
     * bit is an INSERT's. */
    SHERD_CHECK = SHERD_COMMITTED,
    /* READ: the sender got the value only without this node's shard, which fits its CRC. The node
     * keeps the shard until it has a verified one: the fault may be the sender's. A PREPARE's bit.
     */
    SHERD_SUSPECT = SHERD_ONE_SHOT,
    /* LIST, DISCARD: for a salvage, so it is served even if the partition is lost (retained.h).
     * READ: of what the node has retained without a slot. INSERT: only as a remnant. */
    SHERD_SALVAGING = SHERD_UNREAD,
    /* LIST of keys, without a key: begins at the hash in `since`, and filters by no clock. */
    SHERD_FROM_HASH = SHERD_UNNOTICED,
    /* QUEUE: the sender is a plain set, which can share its turn with a few others. */
    SHERD_SHARES_TURN = SHERD_UNNOTICED,
    /* READ: a hedge or a further round of a read that other requests pay for. */
    SHERD_FURTHER = SHERD_OUTVOTED,
    /* PREPARE of a chunk: nobody knows yet whether its value fits, so a cache evicts little. */
    SHERD_UNSIZED = SHERD_UNNOTICED,
    /* PREPARE of a Finish: it only changes the code of a value, and can wait for a backup. */
    SHERD_RECODES = 256,
    /* READ with shards: only the bytes that `since` names, unchecked, and only of a settled key. */
    SHERD_SLICED = 512,
    SHERD_LOCATED = 1024, /* with SLICED: where those bytes lie, in place of them (location.h) */
    /* READ with shards: the sender verifies the whole value, so a disk need not check its shard. */
    SHERD_UNCHECKED = 2048,
};

/* A part of a shard. */
struct sherd_slice_range {
    uint32_t first, size;
};

static inline uint64_t sherd_slice_range_encode(struct sherd_slice_range range)
{
    return (uint64_t)range.first << 32 | range.size;
}

static inline struct sherd_slice_range sherd_slice_range_decode(uint64_t since)
{
    return (struct sherd_slice_range){(uint32_t)(since >> 32), (uint32_t)since};
}

/* Why a NACK or a STALE. Append only. */
enum sherd_reason {
    SHERD_REASON_NONE,
    SHERD_REASON_BALLOT,    /* a higher ballot was promised, held or refused: `max` */
    SHERD_REASON_VERSION,   /* the newest entry is not `expect` */
    SHERD_REASON_FULL,      /* no memory for it; READ, PROMISE: no room in this reply */
    SHERD_REASON_CLOCK,     /* the ballot is more than 60 s off the node's clock */
    SHERD_REASON_UNDECIDED, /* eight undecided entries already */
    SHERD_REASON_DIFFERENT, /* the same ballot with another value: a broken client */
    SHERD_REASON_EPOCH,     /* STALE: the partition is in another epoch: `epoch`, `map_version`;
                               NACK to a HEARTBEAT: send the keeper your map, in a SEAL */
    SHERD_REASON_SEALING, /* STALE: the epoch is not live yet (7.3), or the map is older than `home`
                             asks: try again soon; NACK to a HEARTBEAT: likewise */
    SHERD_REASON_STRANGER,   /* STALE: the node has no map, lacks this slot, was replaced, or knows
                                no such home; NACK of a keeper: it may be another cluster's */
    SHERD_REASON_SESSION,    /* STALE: unknown session, or the node was started anew */
    SHERD_REASON_BAD,        /* NACK: the request breaks a limit */
    SHERD_REASON_LOST,       /* STALE: the partition is lost until the loss is accepted */
    SHERD_REASON_EXISTS,     /* NACK of NAMESPACE: there is one of this name */
    SHERD_REASON_MISSING,    /* ... there is none */
    SHERD_REASON_NODES,      /* ... too few nodes are here for the code */
    SHERD_REASON_LOCKED,     /* a transaction that is not decided has written to the key */
    SHERD_REASON_HOME_LOST,  /* STALE: as LOST, of the partition where its transaction is decided */
    SHERD_REASON_DAMAGED,    /* NACK: the shard of a PREPARE or INSERT does not fit its CRC */
    SHERD_REASON_STORE_FULL, /* NACK of PROMISE: no room in the store to keep it */
    SHERD_REASON_DENIED,  /* NACK of any request: its sender has no right to it; nothing was done */
    SHERD_REASON_NO_ETCD, /* NACK of NAMESPACE: the strategy RAFT needs a cluster on etcd */
    SHERD_REASON_DISABLED,   /* NACK of a PREPARE of a transaction: they are turned off */
    SHERD_REASON_BAD_ORIGIN, /* NACK of NAMESPACE: the servers may not use this origin */
    SHERD_REASON_NO_CREDIT,  /* NACK of a PREPARE: the budget of its tenant does not cover it */
};

enum { SHERD_LIST_RECORDS_MOST = UINT16_MAX }; /* as many as a node ever looks at for a page */

/* What a LIST asks for. */
enum sherd_list_what {
    SHERD_LIST_KEYS,      /* every key of a partition, in the order of (hash, key) */
    SHERD_LIST_UNDECIDED, /* of all partitions: keys with an undecided entry due for the sweep */
    SHERD_LIST_REPAIR,    /* of all partitions: keys known to lack a shard somewhere */
    SHERD_LIST_DEAD,      /* of all partitions: tombstones due for FORGET */
    SHERD_LIST_DIGEST,    /* of a partition: what it holds in a range of hashes, in few bytes */
    SHERD_LIST_LEFTOVERS, /* of all partitions: chunks whose value may be no more, and decision
                             records that should be gone */
    SHERD_LIST_EVICT,     /* of all partitions: what is to go from caches, with its version */
    SHERD_LIST_SHED,      /* ... whose parity is to go, with its version */
    SHERD_LIST_CHANGES,   /* of all partitions: what has changed (server/service/changes.h) */
    SHERD_LIST_LOCKED,    /* as KEYS, but only those that wait for the decision of a transaction */
    SHERD_LIST_ASKED,     /* of all partitions: keys that a SETTLE has named */
    SHERD_LIST_UPLOADS,   /* of all partitions: news of uploads (upload_news.h) */
};

/* Where a transaction is decided, as its client knows (PROTOCOL 6.1). */
struct sherd_home {
    uint32_t map_version; /* from this one on, maps have all losses there that the client knows */
    uint16_t partition;   /* of its decision record */
};

/* One request. Only what its kind names is on the wire. */
struct sherd_request {
    uint64_t id; /* echoed in the answer; 0: no answer wanted (COMMIT, FORGET) */
    uint8_t kind;
    uint16_t flags;
    uint8_t slot;           /* the slot that the sender takes the receiver for */
    uint8_t what;           /* LIST: enum sherd_list_what */
    uint32_t epoch;         /* of the key's partition, or of `partition` */
    uint16_t partition;     /* LIST, CONFIRM, FORGET; for others the receiver sets it */
    uint16_t records;       /* LIST of KEYS, LOCKED: to look at, at most; 0: the node decides */
    uint32_t acked;         /* COMMIT: slots known to hold the entry; 0: not known */
    uint32_t limit;         /* LIST: bytes of a page */
    uint64_t since;         /* LIST: only keys with an entry whose clock is at least this; 0: all.
                       LIST_REPAIR: how many pages arrived. LIST_DIGEST: the first hash. LIST_CHANGES:
                       the position. LIVE: the map version that is live. RESERVE: the credit.
                       NAMESPACE, ACCEPT_LOSS: the cluster. CONFIRM, FORGET: the round's number.
                       INSERT: the last round that its sources had confirmed */
    uint64_t key_hash;      /* not on the wire: the receiver computes it */
    struct sherd_bytes key; /* LIST: the cursor, the last key of the page before; empty: start */
    struct sherd_ballot ballot, version, expect;
    struct sherd_meta meta;
    struct sherd_home home; /* PREPARE of what is provisional */
    uint32_t crc;
    struct sherd_bytes shard;
    int shard_frame;         /* decoded: the frame that `shard` is all of, or -1: inline */
    struct sherd_bytes body; /* SEAL, HEARTBEAT: encoded map or report; LIST: key prefix to match */
};

static inline bool sherd_request_has_home(const struct sherd_request *r)
{
    return r->kind == SHERD_PREPARE && (r->meta.flags & SHERD_META_PROVISIONAL) != 0;
}

static inline bool sherd_request_is_sliced(const struct sherd_request *r)
{
    return r->kind == SHERD_READ && (r->flags & SHERD_SLICED) != 0;
}

/* Of a PREPARE or INSERT. */
static inline bool sherd_request_brings_shard(const struct sherd_request *r)
{
    /* Who repairs a value that has expired by his clock makes no shards of it, nor who rebuilds
     * one that was freed, or parity that others have shed. */
    if (r->kind == SHERD_INSERT && sherd_meta_coded_size(&r->meta) != 0 && r->shard.size == 0)
        return false;
    return !sherd_meta_is_bare(&r->meta);
}

enum sherd_answer_flags {
    SHERD_ANSWER_VOTE = 1, /* the node votes in this epoch; a learner's answer is never counted */
    SHERD_ANSWER_EXPOSED = 2, /* ABORTED: somebody may be finishing it */
    SHERD_ANSWER_END = 4,     /* PAGE: the last one */
    SHERD_ANSWER_FRAMED = 8,  /* STATE, PROMISED: all shards but small ones are frames (wire.h) */
    /* NACK for lack of space: the node is making some, so the request is worth repeating.
     * PAGE of KEYS, LOCKED: the node has just had reads or writes.
     * PONG: its disk is slow, so writes take longer than this answer did. */
    SHERD_ANSWER_BUSY = 16,
    SHERD_ANSWER_HURRY = 32, /* ... it needs room, and only a clean epoch forgets tombstones */
    /* STATE, PROMISED: a shard is left out that may come the next time. The node's disk did not
     * give it; or the receiver took it out, as it does not fit its CRC. */
    SHERD_ANSWER_DAMAGED = 64,
    /* To a PREPARE or QUEUE: other clients are in the key's queue. The bit is a PAGE's. */
    SHERD_ANSWER_QUEUE = 32,
    /* STATE, to a READ with CHECK: the node has a copy of its shard in memory, beside the one on
     * its disk. The bit is a PAGE's. */
    SHERD_ANSWER_HOT = SHERD_ANSWER_END,
    /* NACK for lack of space: the limit is the namespace's quota. The bit is a PAGE's. */
    SHERD_ANSWER_QUOTA = SHERD_ANSWER_END,
    /* NACK for lack of space: the disk has failed, so the node is as good as down for writes. */
    SHERD_ANSWER_FAILING = SHERD_ANSWER_DAMAGED,
};

struct sherd_answer {
    uint64_t id;
    uint8_t kind;
    uint8_t flags;
    uint8_t slot; /* as the request said */
    uint8_t reason;
    uint32_t epoch;           /* the node's epoch of the partition; to a HEARTBEAT: a map version,
                                 or 0 (sherd_newcomer_replaced_in); PONG: busy_percent (strain.h) */
    uint64_t map_version;     /* STALE, PROMISED, PONG, SEALED: the newest map the node has */
    struct sherd_ballot max;  /* NACK: the highest ballot promised, held or refused; PROMISED: up to
                                 its epoch, and its clock, tombstones may have been forgotten */
    struct sherd_fence fence; /* STATE, PROMISED, PAGE of a partition */
    uint8_t entry_count;      /* STATE, PROMISED */
    struct sherd_entry entries[SHERD_ENTRIES_MAX];
    struct sherd_bytes body; /* PAGE: items (wire.h); MAP: a map; STATS_ARE: text; HEARD: a `u64` */
};

#endif
