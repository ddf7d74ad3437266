/* hot.h - copies in memory of the records on disk that are read most.
 *
 * The disk always has the record too, so a copy can be dropped at any time. Only a record with one
 * committed entry is copied, since no READ changes that. A copy is never stale: whoever changes a
 * record drops its copy first, and a partition's copies go when the store's generation() changes.
 *
 * Each namespace has a share of its own. While that has space, every record that is offered is
 * promoted. After that, a record takes the place of those that were read least recently only if it
 * is read more often than they are (TinyLFU: Einziger et al., 2017), so a scan displaces little.
 */
#ifndef SHERD_SERVER_STORE_HOT_H
#define SHERD_SERVER_STORE_HOT_H

#include "coord/map/namespace.h"
#include "server/store/store.h"

struct sherd_hot;

/* Of one namespace. */
struct sherd_hot_stats {
    uint64_t shards, bytes, bytes_max; /* bytes: with keys, index and allocator's overhead */
    uint64_t hits, misses;             /* of reads that ask for the shard */
    uint64_t promotions, demotions;    /* a copy that is dropped for any reason is demoted */
};

/* `disk` must outlive it. Returns NULL if there is no memory. */
struct sherd_hot *sherd_hot_new(const struct sherd_store *disk);
void sherd_hot_free(struct sherd_hot *hot);

/* To be called whenever the map may have changed. */
void sherd_hot_follow(struct sherd_hot *hot, const struct sherd_namespaces *all);

/* Gives each namespace its percentage of `capacity`. If that adds up to more than `available`, all
 * get less in proportion. It demotes only so many copies in one call, so call it regularly. */
void sherd_hot_limit(struct sherd_hot *hot, uint64_t capacity, uint64_t available);

/* Whether any namespace has a share, or still has copies. `hot` may be NULL in the next three. */
bool sherd_hot_is_used(const struct sherd_hot *hot);

/* Of all namespaces. */
uint64_t sherd_hot_bytes(const struct sherd_hot *hot);

/* Returns NULL unless the namespace of this partition has a share, or still has copies. The
 * functions that take a key may only be called for such partitions. */
const struct sherd_hot_stats *sherd_hot_stats(const struct sherd_hot *hot, uint16_t partition);

/* Returns false if there is no copy. Otherwise it fills *record, whose entry has no handle, and
 * sets *frame as frame() of store.h does. Both are valid until the next call on this module.
 * `with_shard`: the reader wants the shard, so a copy counts as a hit. */
bool sherd_hot_read(struct sherd_hot *hot, const struct sherd_store_key *key, bool with_shard,
                    struct sherd_record *record, zmq_msg_t **frame);

/* Whether there is a copy. It does not count as a read. */
bool sherd_hot_has(struct sherd_hot *hot, const struct sherd_store_key *key);

/* The same, but a copy that does not fit its CRC is dropped first. */
bool sherd_hot_check(struct sherd_hot *hot, const struct sherd_store_key *key);

/* Counts a miss, and may promote the record, which was just loaded with its shard. A read that
 * waits for the disk is served several times, and only the last of them gets here. `frame` is that
 * of the first entry, which is shared instead of copied, or NULL. */
void sherd_hot_offer(struct sherd_hot *hot, const struct sherd_store_key *key,
                     const struct sherd_record *record, zmq_msg_t *frame);

/* The key's record is about to change. */
void sherd_hot_drop(struct sherd_hot *hot, const struct sherd_store_key *key);

#endif
