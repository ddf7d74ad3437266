/* limits.h - every fixed limit of the protocol, in one place. */
#ifndef SHERD_COORD_BASE_LIMITS_H
#define SHERD_COORD_BASE_LIMITS_H

#include <stdint.h>

enum {
    SHERD_SLOTS_MAX = 32,    /* k + m; a slot set is one uint32_t */
    SHERD_UNDECIDED_MAX = 8, /* undecided entries of one key on one node */
    SHERD_ENTRIES_MAX = 16,  /* entries of one key on one node, the committed one included */
    SHERD_SEEN_MAX = 32,     /* distinct ballots that one reader follows */
    SHERD_FINISHER_SEEN_MAX = SHERD_SLOTS_MAX * SHERD_ENTRIES_MAX, /* ... a Finish, at most */
    SHERD_DEFAULT_PARTITIONS = 256,  /* of the namespace `default`; sherd_hash_key() mod 256 */
    SHERD_NAMESPACE_PARTITIONS = 64, /* of any other */
    SHERD_NAMESPACES_MAX = 128,      /* at a time, `default` included */
    SHERD_PARTITIONS =
        SHERD_DEFAULT_PARTITIONS + (SHERD_NAMESPACES_MAX - 1) * SHERD_NAMESPACE_PARTITIONS,
    SHERD_NAMESPACE_BYTES_MAX = 32, /* of its name, with the closing zero */
    SHERD_ORIGIN_BYTES_MAX = 256,   /* of its origin's URL, with the closing zero */
    SHERD_KEY_PREFIX_BYTES = 4,     /* of a key that is not in `default` */
    SHERD_NODES_MAX = 256,          /* of a cluster */
    SHERD_OPEN_EPOCHS_MAX = 16,     /* epochs of one partition since its last clean one */
    SHERD_KEY_BYTES_MAX = 1064,     /* 1024 of a caller's, and what names a chunk and a namespace */
    SHERD_VALUE_BYTES_MAX = 4 << 20, /* of what is written at once; larger ones are in chunks */
    SHERD_CHUNK_BYTES = 2 << 20,     /* of the value, in one of those */
    SHERD_GIB = 1 << 30,
    SHERD_ATTRIBUTES_BYTES_MAX = 8192, /* beside a value */
    SHERD_CODED_BYTES_MAX =
        SHERD_VALUE_BYTES_MAX + SHERD_ATTRIBUTES_BYTES_MAX, /* cut into shards */
    SHERD_SHARD_SMALL_MAX = 16 << 10,   /* a node keeps larger shards in frames, to be shared */
    SHERD_SHARD_INLINE_MAX = 48 << 10,  /* larger shards travel as frames of their own */
    SHERD_REPLY_FULL_BYTES = 6 << 20,   /* of a reply: then a node refuses to add shards to it */
    SHERD_ANSWERS_BYTES_MAX = 8 << 20,  /* of frame 0: then a node drops its further answers */
    SHERD_MESSAGE_FREE_MAX = 16 << 10,  /* larger messages to a node need credit */
    SHERD_MESSAGE_BYTES_MAX = 64 << 20, /* ZMQ_MAXMSGSIZE of every bound socket, one frame */
    SHERD_RECORDS_MAX = 4096,           /* records of one message */
    SHERD_ENDPOINT_BYTES_MAX = 128,     /* with the closing zero */
    SHERD_ZONE_BYTES_MAX = 32,          /* with the closing zero */
    SHERD_CLOCK_AHEAD_MAX_MS = 60000,   /* a ballot further ahead is refused */
    SHERD_CLOCK_BEHIND_MAX_MS = 60000,  /* a write further behind is refused */
    /* A reader whose clock is behind takes an expired value for valid, and without its shards for
     * lost. Further behind than this he cannot write that down. 10 s more: nodes' clocks differ. */
    SHERD_EXPIRED_GRACE_MS = SHERD_CLOCK_BEHIND_MAX_MS + 10000,
    /* Then it is garbage-collected, and a cache that is short of space frees its shard at once. */
    SHERD_EXPIRED_CACHE_GRACE_MS = 1000,
    SHERD_COLLECT_PAUSE_MS = 500,   /* between the two steps of a garbage collection, at least */
    SHERD_FLOOR_BEHIND_MS = 120000, /* so long decision records, and bounds beside a value, stay */
    SHERD_SWEEP_AFTER_MS = 2000,    /* an undecided entry this old is finished by its holder */
    SHERD_SWEEP_PER_SLOT_MS = 200,  /* ... plus this for each slot */
    SHERD_SWEEP_TIMEOUT_MS = 10000, /* of one sweep: each round may wait for a slow disk */
    /* A node that has not heard half of the cluster for so long answers no reads that the keeper
     * could not stop otherwise (PROTOCOL 7.3). The keeper waits longer, since clocks run unevenly.
     */
    SHERD_READ_LEASE_MS = 2000,
    SHERD_READ_LEASE_WAIT_MS = 2500,
    SHERD_FINISH_PATIENCE_US = 500000, /* for a round of a Finish: a message may be lost */
};

#define SHERD_LARGE_BYTES_MAX (UINT64_C(1) << 40) /* of a value in chunks */

#endif
