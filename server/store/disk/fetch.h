/* fetch.h - reads for an owner that must not wait for the disk.
 *
 * A read that memory cannot answer starts a fetch in a worker, sets `ticket`, and returns
 * -EINPROGRESS. The owner repeats it once that ticket has ended. A fetch from the index only fills
 * RocksDB's cache, so the repeated read sees the present state. A shard never changes, so its bytes
 * wait here for a moment. */
#ifndef SHERD_SERVER_STORE_DISK_FETCH_H
#define SHERD_SERVER_STORE_DISK_FETCH_H

#include <zmq.h>

#include "server/store/disk/index.h"
#include "server/store/disk/log.h"

enum { SHERD_DISK_FETCHES = 256 };

struct sherd_disk_fetch {
    struct sherd_disk_job job;
    struct sherd_disk_fetcher *owner;
    enum sherd_disk_fetch_kind : uint8_t {
        SHERD_DISK_FETCH_NONE,
        SHERD_DISK_FETCH_KEY,
        SHERD_DISK_FETCH_RANGE,
        SHERD_DISK_FETCH_SHARD,
    } kind;
    uint64_t id; /* the hash of a key, or the address of a shard */
    uint64_t ticket, ended_us;
    int result;
    struct sherd_disk_buffer key;
    struct sherd_disk_item item;
    uint64_t segment;
    int fd;
    zmq_msg_t frame;
    bool is_whole, was_taken;
};

/* Set the pointers and the limit, and zero the rest. */
struct sherd_disk_fetcher {
    struct sherd_disk_log *log;
    struct sherd_disk_reader *reader; /* the owner's; it also says whether the owner may wait */
    uint64_t bytes_max;               /* of shards, though one record's always fit */

    uint64_t ticket; /* of the last -EINPROGRESS */
    uint64_t bytes, started;
    unsigned shards, used; /* `used`: the places from here on are free */
    bool is_in_memory;     /* the file system never waits for a disk */
    struct sherd_disk_fetch places[SHERD_DISK_FETCHES];
};

/* No fetch may be running. */
void sherd_disk_fetcher_fini(struct sherd_disk_fetcher *f);

/* As the functions of a reader. */
int sherd_disk_fetcher_get(struct sherd_disk_fetcher *f, struct sherd_bytes key,
                           struct sherd_bytes *value);
int sherd_disk_fetcher_seek(struct sherd_disk_fetcher *f, struct sherd_bytes from,
                            struct sherd_bytes *key, struct sherd_bytes *value);

/* Initializes *out with the body of a shard. Returns -ENOENT if it is missing or has lost its
 * header, -EIO if the disk does not give it, and -ENOMEM. Unless it `is_whole`, the item is a part
 * of a shard, and what precedes that is no header. */
int sherd_disk_fetcher_shard(struct sherd_disk_fetcher *f, const struct sherd_disk_item *item,
                             bool is_whole, zmq_msg_t *out);

bool sherd_disk_fetcher_has_ended(const struct sherd_disk_fetcher *f, uint64_t ticket);

/* Frees the results that nobody has come for. */
void sherd_disk_fetcher_tidy(struct sherd_disk_fetcher *f, uint64_t now_us);

#endif
