/* ordered.h - LIST_ORDERED, which asks a node for the next records of a namespace in the order of
 * their keys' bytes, and the body of its RESULT (docs/formats.md).
 *
 * Keys and prefixes are as nodes know them. The prefix names the namespace and the key space, and a
 * page has only keys of that space. A page first names the partitions for which it speaks, which
 * are those that the node would serve a LIST of now. For these it has every record that has entries
 * and a key from the start of the query up to `next`, tombstones included, except for what follows
 * an item that `skips`.
 *
 * The other answers are STALE (STRANGER: the node serves nothing or knows no such namespace), NACK
 * with BAD for a malformed query, and NACK with FULL if the page cannot be made now. */
#ifndef SHERD_COORD_WIRE_ORDERED_H
#define SHERD_COORD_WIRE_ORDERED_H

#include "coord/wire/wire.h"

enum {
    SHERD_ORDERED_DELIMITER_MAX = 255,
    SHERD_ORDERED_QUERY_BYTES_MAX = 10 + 2 * SHERD_KEY_BYTES_MAX + SHERD_ORDERED_DELIMITER_MAX,
    SHERD_ORDERED_ROOM_BYTES = SHERD_KEY_PREFIX_BYTES + SHERD_ORDERED_QUERY_BYTES_MAX,
    SHERD_ORDERED_HEAD_BYTES = 5,
    SHERD_ORDERED_HOLDING_BYTES = 15, /* at most */
};

/* Where a page starts, relative to `from`. The numbers are wire format. */
enum sherd_ordered_start {
    SHERD_ORDERED_AT,    /* at that key; an empty one comes before all */
    SHERD_ORDERED_AFTER, /* behind that key */
    SHERD_ORDERED_PAST,  /* behind all keys that begin with it */
};

struct sherd_ordered_query {
    struct sherd_bytes prefix, from;
    struct sherd_bytes delimiter; /* empty: nothing is skipped */
    uint8_t start;                /* enum sherd_ordered_start */
    /* From 1. The page ends after so many records that hold a decided value, or earlier if the node
     * has done enough work for one request. */
    uint16_t count;
    /* A node may add its shard of a value that has at most so many coded bytes. 0: of none. */
    uint16_t value_max;
};

/* Makes the request, whose key and body lie in `buffer`. The sizes must be within their limits. */
struct sherd_request sherd_ordered_request(const struct sherd_ordered_query *q,
                                           uint8_t buffer[SHERD_ORDERED_ROOM_BYTES]);

/* Gives views into the request. Returns 0 or -EBADMSG. */
int sherd_ordered_query_decode(const struct sherd_request *r, struct sherd_ordered_query *out);

/* The size of the common prefix into which a key that has the query's prefix is rolled up, or 0. */
size_t sherd_ordered_common_prefix(const struct sherd_ordered_query *q, struct sherd_bytes key);

/* The numbers are wire format. A page in one of the last two states has nothing else. */
enum sherd_ordered_state {
    SHERD_ORDERED_MORE,      /* go on AT `next`, which lies behind all items and the start */
    SHERD_ORDERED_END,       /* no key with the prefix follows */
    SHERD_ORDERED_NOT_READY, /* the node is still building its index: ask again soon */
    SHERD_ORDERED_OFF,       /* the namespace is not ordered in the node's map */
};

/* A partition for which a page speaks. It counts only if epoch and slot are those of the reader's
 * map. */
struct sherd_ordered_holding {
    uint16_t partition;
    uint8_t slot;
    uint32_t epoch;
    struct sherd_fence fence;
};

struct sherd_ordered_item {
    struct sherd_bytes key;
    /* The node holds a decided value here, and so has left out the later keys with the same common
     * prefix. The page says nothing about those. */
    bool skips;
    uint8_t count; /* from 1; at most the last entry comes with its shard */
    struct sherd_entry entries[SHERD_ENTRIES_MAX];
};

struct sherd_ordered_page {
    uint8_t state; /* enum sherd_ordered_state */
    uint16_t holding_count;
    struct sherd_bytes holdings, items; /* encoded; the items ascend */
    struct sherd_bytes next;            /* empty unless the state is MORE */
};

/* Gives views into the body, of which the items are checked only as they are read. Returns 0 or
 * -EBADMSG. */
int sherd_ordered_page_decode(struct sherd_bytes body, struct sherd_ordered_page *out);

/* `at` starts at 0, and *holding must stay as the last call left it. Returns false at the end. */
bool sherd_ordered_page_next_holding(const struct sherd_ordered_page *page, size_t *at,
                                     struct sherd_ordered_holding *holding);

/* `at` starts at 0, and only a good item moves it. Returns 0, -ENODATA or -EBADMSG. */
int sherd_ordered_page_next(const struct sherd_ordered_page *page, size_t *at,
                            struct sherd_ordered_item *out);

/* A page is written into an empty buffer in this order: begin, holdings, items, end. Each returns
 * 0, or -ENOBUFS if it has written nothing. */
int sherd_ordered_page_begin(struct sherd_writer_buffer *out);
/* `previous` is the last holding that was put. It is not read for the first. */
int sherd_ordered_page_put_holding(struct sherd_writer_buffer *out,
                                   const struct sherd_ordered_holding *previous,
                                   const struct sherd_ordered_holding *holding);
int sherd_ordered_page_put_item(struct sherd_writer_buffer *out, struct sherd_bytes key, bool skips,
                                const struct sherd_entry *entries, uint8_t count);
int sherd_ordered_page_end(struct sherd_writer_buffer *out, enum sherd_ordered_state state,
                           struct sherd_bytes next);

#endif
