/* index.h - which keys of one partition have their newest value in the journal, and
 * where: an array in memory, ascending by hash. It is made of the journal, and never written. */
#ifndef SHERD_SERVER_STORE_DISK_UPGRADE_INDEX_H
#define SHERD_SERVER_STORE_DISK_UPGRADE_INDEX_H

#include <stdint.h>

struct sherd_lmdb_index_item {
    uint64_t hash;
    uint64_t number; /* of the journal's entry; never 0 */
};

/* All zero is an empty one. */
struct sherd_lmdb_index {
    struct sherd_lmdb_index_item *items;
    uint32_t count, capacity;
};

/* The place of the first item with this hash or a higher one; `count`: there is none. */
uint32_t sherd_lmdb_index_seek(const struct sherd_lmdb_index *index, uint64_t hash);

/* The number that goes with a hash; 0: none. */
uint64_t sherd_lmdb_index_find(const struct sherd_lmdb_index *index, uint64_t hash);

/* Makes sure that one more item fits. 0, or -ENOMEM. */
int sherd_lmdb_index_reserve(struct sherd_lmdb_index *index);

/* Adds an item, or changes its number; after sherd_lmdb_index_reserve(). */
void sherd_lmdb_index_set(struct sherd_lmdb_index *index, uint64_t hash, uint64_t number);

/* It is empty afterwards. */
void sherd_lmdb_index_fini(struct sherd_lmdb_index *index);

#endif
