/* records.h - reads and changes the records in the stores, and deals with the damage that it meets.
 *
 * A shard that does not fit its CRC is absent, and repaired from others. One that the disk does not
 * give is repaired too, but kept until then: the fault may pass, and the others may share it. A
 * record that is damaged, or may be missing, is worse: this node no longer knows what it promised.
 * It forgets the whole partition then, answers no more for it, and is rebuilt there like a node
 * that came back empty.
 *
 * Every change of a record goes through here, so that a planned move and the ordered index miss
 * none. */
#ifndef SHERD_SERVER_NODE_RECORDS_H
#define SHERD_SERVER_NODE_RECORDS_H

#include "coord/replica/partition.h"
#include "server/node/counters.h"
#include "server/node/index/index.h"
#include "server/node/local_clock.h"
#include "server/node/metadata.h"
#include "server/node/move/dirty.h"
#include "server/node/parity.h"
#include "server/node/stores.h"
#include "server/node/suspects.h"
#include "server/node/unreadable.h"
#include "server/node/work_queues.h"

enum { SHERD_LAST_KEYS = 16 }; /* named in STATS */

/* The last keys that something happened to, each once. */
struct sherd_last_keys {
    unsigned next;                  /* place of the next one */
    uint16_t size[SHERD_LAST_KEYS]; /* 0: the place is free */
    uint8_t key[SHERD_LAST_KEYS][SHERD_KEY_BYTES_MAX];
};

/* Shards that did not fit their CRC when they were read, and partitions that were forgotten. */
struct sherd_damage {
    uint64_t shards, partitions;
    struct sherd_last_keys keys;
    uint8_t key_now[SHERD_KEY_BYTES_MAX]; /* being looked at */
    struct sherd_unreadable unreadable;
};

/* READs that said SHERD_SUSPECT. */
struct sherd_suspicion {
    uint64_t reports;
    struct sherd_suspects suspects;
    struct sherd_last_keys keys;
};

/* The summary of a partition in memory, as far as it was made. Any change of a record voids it. */
struct sherd_summing {
    struct sherd_summary summary;
    uint64_t next; /* the first hash that it lacks, unless it is whole */
    bool is_valid, is_whole;
};

/* Set the pointers, and zero the rest. */
struct sherd_records {
    const struct sherd_local_clock *clock;
    const struct sherd_partitions *partitions;
    const struct sherd_stores *stores;
    const struct sherd_parity *parity;
    struct sherd_metadata *metadata;
    struct sherd_work_queues *queues;
    struct sherd_counters *counters;

    int broken;      /* negative errno: the store cannot be read any more */
    bool is_waiting; /* a read has returned -EINPROGRESS (store.h); its caller resets this */
    bool must_end;   /* the request in hand has been parked too often */
    struct sherd_damage damage;
    struct sherd_suspicion suspicion;
    struct sherd_dirty dirty[SHERD_PARTITIONS]; /* server/service/mirror begins and ends them */
    struct sherd_summing summings[SHERD_PARTITIONS]; /* server/service/range_digest.c makes them */
    struct sherd_index index;
};

/* The key with its hash and its partition, which may be SHERD_NO_PARTITION. */
struct sherd_store_key sherd_records_key(const struct sherd_records *records,
                                         struct sherd_bytes key);

/* As load() and next() of store.h, the latter in the cursor's partition. Negative errno: nothing
 * was read, and nothing is to be answered. */
int sherd_records_load(struct sherd_records *records, const struct sherd_store_key *key,
                       bool with_shards, struct sherd_record *record);
int sherd_records_next(struct sherd_records *records, const struct sherd_store_key *cursor,
                       bool with_shards, struct sherd_store_key *key, struct sherd_record *record);

/* As next() without shards, but only among the keys with the cursor's hash. */
int sherd_records_next_of_hash(struct sherd_records *records, const struct sherd_store_key *cursor,
                               struct sherd_store_key *key, struct sherd_record *record);

/* For a request that cannot be repeated once it has changed something. It first asks for all of its
 * hashes. If they are in memory, or it must end, it is served between the other two calls, where
 * reads wait for the disk if they have to. Beginning returns false if it is to be parked. */
void sherd_records_ask_for(struct sherd_records *records, uint16_t partition, uint64_t hash);
bool sherd_records_begin_batch(struct sherd_records *records, bool *was_impatient);
void sherd_records_end_batch(struct sherd_records *records, bool was_impatient);

/* As apply(), strip() and expire() of store.h. -EBUSY: the partition is frozen for a hand-over. */
int sherd_records_apply(struct sherd_records *records, const struct sherd_store_key *key,
                        const struct sherd_record *record, const struct sherd_change *change,
                        zmq_msg_t *frame);
int sherd_records_strip(struct sherd_records *records, const struct sherd_store_key *key,
                        void *handle);
int sherd_records_expire(struct sherd_records *records, const struct sherd_store_key *key,
                         void *handle);

/* A reader had to leave out this node's shard of the key; later, that shard has been replaced. */
void sherd_records_note_suspect(struct sherd_records *records, const struct sherd_store_key *key);
void sherd_records_clear_suspect(struct sherd_records *records, const struct sherd_store_key *key);

/* Gives up a partition whose records are damaged, and logs and counts that. */
void sherd_records_forget(struct sherd_records *records, uint16_t partition);

#endif
