/* item.h - what a segment is made of (docs/formats.md). Pure.
 *
 * An item is a header and a body. The body is a shard, or a commit: the changes of the index that
 * go with the shards between the commit before and this one. */
#ifndef SHERD_SERVER_STORE_DISK_ITEM_H
#define SHERD_SERVER_STORE_DISK_ITEM_H

#include "server/store/disk/buffer.h"
#include "server/store/disk/keys.h"

enum {
    SHERD_DISK_HEADER_BYTES = 18,
    SHERD_DISK_COMMIT_MARK = UINT16_MAX, /* in the place of a partition */
    SHERD_DISK_BODY_BYTES_MAX = 256 << 20,
    SHERD_DISK_CHANGE_HEAD_BYTES = 2 + 4 + 4,
};

struct sherd_disk_item {
    uint64_t address; /* of its header */
    uint32_t size;    /* of its body */
    uint16_t partition;
    uint64_t hash; /* of a shard's key, or of a commit's body */
};

static inline uint64_t sherd_disk_item_end(const struct sherd_disk_item *item)
{
    return item->address + SHERD_DISK_HEADER_BYTES + item->size;
}

/* The header's check covers its address and the store's identity. So neither bytes of a user's
 * value nor a header from another place or store are taken for a header. */
void sherd_disk_item_put_header(const struct sherd_disk_item *item, uint64_t identity,
                                uint8_t out[SHERD_DISK_HEADER_BYTES]);
bool sherd_disk_item_has_header(const struct sherd_disk_item *item, uint64_t identity,
                                const uint8_t header[SHERD_DISK_HEADER_BYTES]);

/* Returns false if these bytes are no header at this address. */
bool sherd_disk_item_parse(const uint8_t header[SHERD_DISK_HEADER_BYTES], uint64_t address,
                           uint64_t identity, struct sherd_disk_item *out);

/* A change has both values, so it can be undone, and counted, without reading the index. */
struct sherd_disk_change {
    struct sherd_bytes key, before, after; /* an empty value is none */
};

static inline size_t sherd_disk_change_bytes(const struct sherd_disk_change *c)
{
    return SHERD_DISK_CHANGE_HEAD_BYTES + c->key.size + c->before.size + c->after.size;
}

uint8_t *sherd_disk_change_put(uint8_t *at, const struct sherd_disk_change *c);

/* Returns 1, 0 at the end, or -EUCLEAN. */
int sherd_disk_change_take(struct sherd_bytes_reader *in, struct sherd_disk_change *out);

/* What a group has changed. The next group has it too, so that the loss of one commit costs only
 * these partitions. */
struct sherd_disk_trace {
    uint8_t start[8]; /* of the group */
    uint8_t has_ordered;
    uint8_t partitions[SHERD_PARTITIONS / 8];
};

void sherd_disk_trace_make(struct sherd_disk_trace *trace, uint64_t start,
                           struct sherd_bytes changes);
struct sherd_disk_change sherd_disk_trace_change(const struct sherd_disk_trace *trace);

/* Finds the trace among the changes of a group. Returns false unless it is of the one at `start`.
 */
bool sherd_disk_trace_find(struct sherd_bytes changes, uint64_t start,
                           struct sherd_disk_trace *out);

struct sherd_disk_commit {
    uint64_t start; /* the address of its first shard, or else its own */
    uint32_t crc;   /* of the bytes from there up to its own header */
};

/* The most that a commit with so many bytes of changes takes, with its header. */
size_t sherd_disk_commit_bytes_max(size_t changes);

/* Appends a commit to `items`, which begin at `start` and have space for it. It lacks its checks
 * until it is sealed, which another thread may do. `at` is the size that `items` had before. */
void sherd_disk_commit_append(struct sherd_disk_buffer *items, struct sherd_bytes changes);
void sherd_disk_commit_seal(struct sherd_disk_buffer *items, size_t at, uint64_t start,
                            uint64_t identity);

/* Replaces the content of `changes`. Returns 0, -ENOMEM or -EUCLEAN. */
int sherd_disk_commit_unpack(const struct sherd_disk_item *item, struct sherd_bytes body,
                             struct sherd_disk_commit *out, struct sherd_disk_buffer *changes);

#endif
