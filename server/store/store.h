/* store.h - where a node keeps its records: a table of functions, one implementation a file.
 *
 * A store knows keys, records and partitions; it knows nothing of ballots' meaning or of the
 * network. It belongs to the service's thread. What load(), next() and fetch() give are views:
 * valid until the next load(), next(), fetch() or sync(), or until the same key is changed (marking
 * an entry committed or shown leaves them valid). Large shards stay in a ZeroMQ frame, and leave in
 * a shared copy of it, so that nobody copies their bytes.
 *
 * Keys of one partition have an order, the same on every node: by the hash of the key as a number,
 * then by the key's bytes (memcmp, then the shorter first). LIST pages depend on it.
 *
 * A store on disk makes its changes durable in numbered groups, each whole or not at all. Whatever
 * it cannot keep (no space, an I/O error) it refuses from then on, fault() says why, and goes on
 * answering load() and next() if it can; it tries again by itself. Its owner may let it wait for the
 * disk, and call sync(); or set `is_impatient`, and call step(). */
#ifndef SHERD_SERVER_STORE_STORE_H
#define SHERD_SERVER_STORE_STORE_H

#include <string.h>
#include <zmq.h>

#include <sherd/ecc.h>

#include "coord/base/limits.h"
#include "coord/base/record.h"
#include "coord/replica/participant.h"
#include "server/store/heat.h"
#include "server/store/summary.h"

/* What a node remembers beside its records, each note one piece of bytes (node_state.h). */
enum sherd_store_note {
    SHERD_NOTE_NODE,
    SHERD_NOTE_MAP,
    SHERD_NOTE_ORDER, /* what its ordered keys are complete for (server/node/index/indexer.h) */
    SHERD_NOTE_SCRUB, /* the store's own */
    SHERD_NOTES,
};

/* A position among the expiries of a store on disk. All zero is before the first. */
struct sherd_store_expiry {
    uint64_t expires_ms, hash;
    uint32_t generation;
    uint16_t partition;
};

enum sherd_store_finding : uint8_t {
    SHERD_STORE_INTACT,
    SHERD_STORE_SUSPECT, /* load the records of this partition and hash with their shards */
    SHERD_STORE_LATER,   /* it cannot go on now */
    SHERD_STORE_DONE,    /* a round has ended, or there is nothing to search */
};

struct sherd_store_shards {
    uint64_t count, bytes;
};

struct sherd_store_stats {
    uint64_t bytes;     /* held, everything counted: records, index, shards, allocator's rounding */
    uint64_t bytes_max; /* upper bound of `bytes`; on disk an estimate: they and the room left */
    uint64_t bytes_soft_max; /* ... for ordinary values; the rest is the reserve */
    uint64_t hole_bytes;     /* in memory: beside `bytes`, freed but not yet given to malloc */
    uint64_t keys;           /* keys with a record */
    uint64_t shards;         /* entries that hold a shard */
    uint64_t shard_bytes;    /* of those, payload alone */
    uint64_t undecided;      /* entries not committed */
    uint64_t tombstones;     /* committed tombstones, and entries that were given to expire() */
    uint64_t lost;           /* committed markers of a lost value */
    uint64_t bounds_keys;    /* keys that have only bounds; a store on disk does not count them */
    uint64_t bounds_bytes;   /* of those, with their share of the index */
};

struct sherd_store_key {
    uint16_t partition;
    uint64_t hash; /* sherd_hash_key() */
    struct sherd_bytes key;
};

/* The order of keys that have one hash. */
static inline int sherd_store_compare_keys(struct sherd_bytes a, struct sherd_bytes b)
{
    size_t shared = a.size < b.size ? a.size : b.size;
    int order = shared == 0 ? 0 : memcmp(a.data, b.data, shared); /* memcmp may not be given NULL */

    return order != 0 ? order : (a.size > b.size) - (a.size < b.size);
}

struct sherd_store_ops;

struct sherd_store {
    const struct sherd_store_ops *ops;
    /* That of sherd_store_key.hash, for a store that does not keep hashes. Its owner sets it before
     * the first record comes. */
    uint64_t hash_seed;
    /* Of the last load() or next() with shards: bit i: the shard of entries[i] does not fit its
     * CRC; the entry is shown without a shard. */
    uint16_t damaged;
    uint16_t unreadable; /* of these: the disk did not give it, and may the next time */
    /* Set when it was opened: bit p: what it had of partition p was damaged, and cannot be read,
     * until drop_partition(). */
    uint8_t forgotten[SHERD_PARTITIONS / 8];

    /* The rest is of a store on disk, and zero in memory. */

    /* The owner's. A read that needs the disk then starts a fetch, sets `ticket`, and returns
     * -EINPROGRESS. It is to be repeated once has_fetched() says so. */
    bool is_impatient;
    bool skips_crc; /* the owner's too: load() then takes for intact what the disk gives */
    uint64_t ticket;
    /* Each read and change raises this to the last group that it depends on. The owner resets it. */
    uint64_t seen;
    int fd; /* readable when step() has something to do */

    /* As of the last step() or sync(). */
    uint64_t open;        /* the group that takes changes now */
    uint64_t durable;     /* all groups up to this one are durable, or were undone */
    uint64_t commit_us;   /* what the last group took, or the one in flight has taken if that is more */
    uint64_t scrubbed_ms; /* wall clock: when a round of scrub() last ended; 0: never */
    bool is_behind;       /* much waits to be written */
    bool has_work;        /* step() should be called again soon */
    bool is_deleted;      /* somebody has deleted its files: nothing outlives the process */
    bool has_lost_order;  /* some ordered keys were damaged; the owner resets this */
};

/* For load() and next() with shards: sets `damaged`, and takes those shards out of the record. */
static inline void sherd_store_check_shards(struct sherd_store *s, struct sherd_record *record)
{
    s->damaged = 0;
    for (uint8_t i = 0; i < record->count; i++) {
        struct sherd_entry *e = &record->entries[i];
        if (!e->has_shard) continue;
        if (e->shard.data &&
            (s->skips_crc || sherd_crc32c(e->shard.data, e->shard.size) == e->crc))
            continue;
        s->damaged |= (uint16_t)(1u << i);
        e->has_shard = false;
        e->shard = (struct sherd_bytes){NULL, 0};
    }
}

struct sherd_store_ops {
    bool has_shards_at_hand; /* load() and next() give shards, unchecked, without `with_shards` */

    /* Fills *out (all zero when there is no record). Entries carry handles for frame(). With
     * `with_shards` each shard is checked against its CRC: see `damaged`. Without, an entry that
     * has a shard may have shard.data NULL (shard.size is right). 0; -EUCLEAN: what the store has
     * of this partition is damaged, until drop_partition(); -ENOMEM: there is no memory for the
     * shards of this record, and nothing else is wrong; other negative errno: it cannot be read any
     * more, the service must end. */
    int (*load)(struct sherd_store *s, const struct sherd_store_key *key, bool with_shards,
                struct sherd_record *out);

    /* Applies what a participant decided to the key that was just loaded. `record` is the record
     * after the step; `change` says what differs; entries' handles are those of load(). A new entry
     * (change->put) is the one in record->entries without a handle; its shard's bytes are copied,
     * or, when `frame` is not NULL, *frame is moved from (it holds exactly the shard).
     * Bounds are kept while they are not zero. 0, or negative errno (-ENOMEM, or the fault that a
     * durable store has): nothing changed, and *frame is still the caller's. */
    int (*apply)(struct sherd_store *s, const struct sherd_store_key *key,
                 const struct sherd_record *record, const struct sherd_change *change,
                 zmq_msg_t *frame);

    /* The frame that holds an entry's shard, for zmq_msg_copy; NULL: its bytes are inline,
     * and no more than SHERD_SHARD_SMALL_MAX. */
    zmq_msg_t *(*frame)(struct sherd_store *s, void *handle);

    /* Whether a shard of this size fits below bytes_max, or below the part of it that is not
     * reserved for deletes, ABORTs and Finish. A delete (no shard, from the reserve) may pass
     * bytes_max by an eighth. On disk, a part of the reserve is for deletes alone, and the room
     * that the next map needs is never given away. */
    bool (*has_room)(const struct sherd_store *s, size_t key_size, size_t shard_size,
                     bool use_reserve);

    /* The first record of a partition after *cursor (an empty key comes before all of its hash;
     * with hash 0 that is the start). Fills
     * *key (views) and *out. 1; 0: no more; negative errno: as for load(). Changing the store
     * between calls is allowed: the cursor is a position in the order, not a pointer (whoever
     * changes the store copies the key that the cursor borrows; it may be the key of the view that
     * next() gave last). */
    int (*next)(struct sherd_store *s, uint16_t partition, const struct sherd_store_key *cursor,
                bool with_shards, struct sherd_store_key *key, struct sherd_record *out);

    /* Frees the shard of one entry but keeps the entry (an expired value is a tombstone). Its
     * handle ends, and a key that next() gave; the handles of other entries stay. 0, or negative
     * errno: nothing changed. */
    int (*strip)(struct sherd_store *s, const struct sherd_store_key *key, void *handle);

    /* Whatever fails of this fails in sync(). */
    void (*drop_partition)(struct sherd_store *s, uint16_t partition);

    /* Keeps a note instead of the one before, or gives it back (size 0: there is none). save():
     * 0, or negative errno: the note before stays, and what was changed since the last sync() will
     * be undone by the next. A store in memory keeps none. */
    int (*save)(struct sherd_store *s, enum sherd_store_note note, struct sherd_bytes bytes);
    struct sherd_bytes (*fetch)(struct sherd_store *s, enum sherd_store_note note);

    /* Makes all changes durable, and does some upkeep. Negative errno: all that were not yet
     * durable are undone, notes too, and no answer that tells of them may
     * leave; -ENOTRECOVERABLE: nothing can be read any more, either. On disk, what was undone may
     * be back after the next open, unless a later sync() has succeeded with changes. In memory:
     * closes gaps. */
    int (*sync)(struct sherd_store *s);

    /* 0, or the negative errno for which changes are refused at present. */
    int (*fault)(const struct sherd_store *s);

    /* These keys will be loaded: the processor fetches what they lead to for all of them at once. */
    void (*expect)(struct sherd_store *s, const struct sherd_store_key *keys, size_t count);

    /* False: no entry whose ballot has this clock is undecided. */
    bool (*has_undecided)(const struct sherd_store *s, uint64_t clock);

    /* The part of stats.shards and stats.shard_bytes that is of this partition. */
    struct sherd_store_shards (*shards)(const struct sherd_store *s, uint16_t partition);

    /* The next ones are for stores on disk; NULL: this one has none of them. */

    /* As sync(), but it waits for nothing; call it once a turn. It begins to write the open group
     * if that is `awaited`, or has grown old or large. */
    int (*step)(struct sherd_store *s, uint64_t awaited);

    /* Initializes *out with a part of an entry's shard, unchecked, after a load(). Returns -ENOENT
     * or -EIO if the disk lacks it or does not give it, and -ENOMEM. */
    int (*load_slice)(struct sherd_store *s, void *handle, struct sherd_slice_range range,
                      zmq_msg_t *out);

    /* Likewise with the location of that byte (coord/wire/location.h). Returns -ENOENT if the shard
     * is not in its file yet. */
    int (*locate)(struct sherd_store *s, void *handle, uint32_t first, zmq_msg_t *out);

    bool (*has_fetched)(const struct sherd_store *s, uint64_t ticket);

    /* Whether a load of the key would show nothing that may be undone. */
    bool (*is_durable)(struct sherd_store *s, const struct sherd_store_key *key);

    /* As next() without shards, but only among the keys that have the cursor's hash. */
    int (*next_of_hash)(struct sherd_store *s, const struct sherd_store_key *cursor,
                        struct sherd_store_key *key, struct sherd_record *out);

    /* A set of keys in the order of their bytes, which changes in the same groups as the records.
     * An undo may leave a key in it. A seek finds the first key that is not below `from`, as a view
     * that lasts until the next call, and returns 1, 0 if there is none, or an error as load(). */
    int (*order)(struct sherd_store *s, struct sherd_bytes key, bool is_there);
    int (*seek_ordered)(struct sherd_store *s, struct sherd_bytes from, struct sherd_bytes *out);

    /* Moves *at to the next hash that has a value which expires by `until_ms`. Returns as a seek. */
    int (*next_expiry)(struct sherd_store *s, uint64_t until_ms, struct sherd_store_expiry *at);

    /* Checks the next shard in the order of the disk, and adds what it has passed to *bytes. */
    enum sherd_store_finding (*scrub)(struct sherd_store *s, uint64_t *bytes,
                                      struct sherd_store_key *out);

    /* Looks at one more hash, while the store knows of missing bytes and not whose they are. */
    enum sherd_store_finding (*search)(struct sherd_store *s, struct sherd_store_key *out);

    /* These change max_bytes and memory_bytes of its configuration. What is there stays. If the
     * memory `is_shared` with values, the store takes about half as much. */
    void (*limit_files)(struct sherd_store *s, uint64_t max_bytes);
    void (*limit_memory)(struct sherd_store *s, uint64_t memory_bytes, bool is_shared);

    /* A number that changes whenever records of the partition change other than by apply() and
     * strip(): when it is dropped, or changes are undone. */
    uint64_t (*generation)(const struct sherd_store *s, uint16_t partition);

    /* Gives the summary of a partition without reading its records. Returns false if the partition
     * is damaged. In memory, writes would pay too much for it. */
    bool (*summary)(const struct sherd_store *s, uint16_t partition, struct sherd_summary *out);

    /* The next five are for stores in memory; NULL: this one has none of them. */

    /* Changes bytes_max; for ordinary values it counts as `withheld` less. What is there stays. */
    void (*limit)(struct sherd_store *s, uint64_t bytes_max, uint64_t withheld);

    /* Counts so many bytes more, or fewer, that others hold for its records. */
    void (*charge)(struct sherd_store *s, int64_t bytes);

    /* A committed value has expired: strip(), if it has a shard; and from now on it counts among
     * stats.tombstones. May be repeated. 0 or -ENOMEM. */
    int (*expire)(struct sherd_store *s, const struct sherd_store_key *key, void *handle);

    /* Two bits that go with an entry, for evict.h. A new one has NONE. */
    enum sherd_heat (*heat)(const void *handle);
    void (*set_heat)(void *handle, enum sherd_heat heat);

    void (*stats)(const struct sherd_store *s, struct sherd_store_stats *out);
    void (*close)(struct sherd_store *s);
};

/* Everything in memory. bytes_max counts records and index as allocators round them; an eighth of
 * it (at most 64 MiB) is the reserve. 0 or -ENOMEM. */
int sherd_store_memory_open(uint64_t bytes_max, struct sherd_store **out);

struct sherd_store_disk_config {
    const char *directory; /* made if it is not there, with those above it */
    uint32_t sync_ms;      /* 0: each group reaches the disk. Else at least that often, and what a
                              process that ends without close() leaves behind is damaged */
    uint64_t max_bytes;    /* for all of its files together; 0: only the file system limits them */
    uint64_t memory_bytes; /* of the whole process, of which it takes up to a third; 0: 1 GiB */
    /* If it is set, it is shown the notes of an existing store before any file is changed. A
     * negative errno refuses the store, and becomes the result of opening it. */
    int (*admit)(void *context, const struct sherd_bytes notes[SHERD_NOTES]);
    void *context;
};

/* On disk (server/store/disk/engine.h). Opening replays the end of the log, or upgrades an earlier
 * format. 0, -EBUSY: another process has it, -EUCLEAN: it is damaged, and nothing of it can be
 * saved, -EOWNERDEAD: it was open with a `sync_ms`, and not closed: what it lacks nobody knows,
 * -EPROTONOSUPPORT: it is of another format, -EIDRM: its file `identity` is missing or cut short,
 * or negative errno of the file system, which never says -EOWNERDEAD. */
int sherd_store_disk_open(const struct sherd_store_disk_config *config, struct sherd_store **out);

/* Removes a store that is not open. 0, or negative errno. */
int sherd_store_disk_remove(const char *directory);

#endif
