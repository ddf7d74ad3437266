/* table.h - the keys that have changed since a checkpoint, with their values, in memory.
 *
 * A table hides what the index has under the same keys. An empty value says that the key was
 * deleted. Its memory only grows, and is freed all at once. */
#ifndef SHERD_SERVER_STORE_DISK_TABLE_H
#define SHERD_SERVER_STORE_DISK_TABLE_H

#include <bsd/sys/tree.h>

#include "server/store/disk/keys.h"

struct sherd_disk_row {
    union {
        RB_ENTRY(sherd_disk_row) tree; /* of other kinds */
        struct {                       /* of records */
            struct sherd_disk_row *next;
            struct sherd_disk_name name;
        };
    };
    uint64_t commit; /* that has its last change */
    uint8_t *value;
    uint32_t value_size, value_capacity;
    uint16_t key_size;
    uint8_t key[];
};

static inline struct sherd_bytes sherd_disk_row_key(const struct sherd_disk_row *row)
{
    return (struct sherd_bytes){row->key, row->key_size};
}

static inline struct sherd_bytes sherd_disk_row_value(const struct sherd_disk_row *row)
{
    return (struct sherd_bytes){row->value, row->value_size};
}

struct sherd_disk_table;

/* Returns null if there is no memory. */
struct sherd_disk_table *sherd_disk_table_new(void);
void sherd_disk_table_free(struct sherd_disk_table *t);

/* The memory of its rows; 0 if it has none. */
uint64_t sherd_disk_table_bytes(const struct sherd_disk_table *t);

/* Makes sure that rows with so many bytes of keys and values can be put. Returns 0 or -ENOMEM. */
[[nodiscard]] int sherd_disk_table_reserve(struct sherd_disk_table *t, unsigned rows, size_t bytes);

/* `value` must not lie in the row that it replaces. */
void sherd_disk_table_put(struct sherd_disk_table *t, struct sherd_bytes key,
                          struct sherd_bytes value, uint64_t commit);

/* These return null if there is no such row, or no table. A seek finds the first row of the key's
 * range (keys.h) that is not below the key. */
const struct sherd_disk_row *sherd_disk_table_get(const struct sherd_disk_table *t,
                                                  struct sherd_bytes key);
const struct sherd_disk_row *sherd_disk_table_seek(const struct sherd_disk_table *t,
                                                   struct sherd_bytes key);

/* Calls `each` for all rows in the order of their keys. It changes nothing. */
void sherd_disk_table_each(struct sherd_disk_table *t,
                           void (*each)(void *context, const struct sherd_disk_row *row),
                           void *context);

#endif
